package api

import (
	"math"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinatorkit"
	"github.com/chronik-go/chronik/actors/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// describeMany has so many groups described, half of which the client may not see, and returns how long it
// took at best to take in the answers.
func describeMany(t *testing.T, count int) time.Duration {
	t.Helper()
	best := time.Duration(math.MaxInt64)
	for range 10 {
		var tokens []uint64
		task := &asks{
			tell: func(_ *question, _ kit.Address, token uint64) { tokens = append(tokens, token) },
			respond: func(items []question) kmsg.Response {
				for i, one := range items {
					if one.code != protocol.Code(i%2) {
						t.Fatalf("got %s for group %d of %d", one.code, i, count)
					}
				}
				return nil
			},
		}
		for i := range count {
			one := question{body: groupactor.Describe{}}
			one.refuse(protocol.Code(i % 2))
			task.items = append(task.items, one)
		}
		questions := &call.Questions{}
		task.Start(questions)
		task.Send(kit.Address{})
		answers := make([]any, 0, len(tokens))
		for _, token := range tokens {
			answers = append(answers, coordinatorkit.Answered{Token: token})
		}
		begun := time.Now()
		for _, one := range answers {
			task.Answer(questions, one)
		}
		best = min(best, time.Since(begun))
		task.Response()
	}
	return best
}

// DescribeGroups and its like take a request of 100 MiB, which names millions of groups: each answer has to
// find its question at once. Sixteen times the groups take 256 times as long where it looks for it.
func TestAnswersOfManyGroupsTakeTimeByTheirNumber(t *testing.T) {
	const few, times = 2000, 16
	small, large := describeMany(t, few), describeMany(t, few*times)
	if large > small*times*6 {
		t.Errorf("got %s for %d groups and %s for %d times as many, want time by their number",
			small, few, large, times)
	}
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
