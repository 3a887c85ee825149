package api

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinatorkit"
	"github.com/chronik-go/chronik/actors/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeGroups and its like take a request of 100 MiB, which names millions of groups: each answer has to
// find its question without a search. The client may not see half of the groups.
func TestAnswersOfManyGroupsTakeTimeByTheirNumber(t *testing.T) {
	wantLinear(t, func(count int) {
		var tokens []uint64
		task := &asks{
			items: make([]question, count),
			tell:  func(_ *question, _ kit.Address, token uint64) { tokens = append(tokens, token) },
			respond: func(items []question) kmsg.Response {
				for i, one := range items {
					if one.code != protocol.Code(i%2) {
						t.Fatalf("got %s for group %d of %d", one.code, i, count)
					}
				}
				return nil
			},
		}
		for i := range task.items {
			task.items[i].body = groupactor.Describe{}
			task.items[i].refuse(protocol.Code(i % 2))
		}
		questions := &call.Questions{}
		task.Start(questions)
		task.Send(kit.Address{})
		for _, token := range tokens {
			task.Answer(questions, coordinatorkit.Answered{Token: token})
		}
		task.Response()
	})
}

// Kafka's tools print these words, and the code is the same for both.
func TestAGroupOfAnotherTypeIsToldFromNone(t *testing.T) {
	for want, result := range map[string]any{
		"Group g not found.":            nil,
		"Group g is not a share group.": groupactor.OtherType{},
	} {
		one := question{key: "g", code: protocol.GroupIDNotFound, result: result}
		if got := *shareMessage(&one); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
