package api

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeGroups and its like take a request of 100 MiB, which names millions of groups: each answer has to
// find its question without a search. The client may not see half of the groups.
func TestAnswersOfManyGroupsTakeTimeByTheirNumber(t *testing.T) {
	wantLinear(t, func(count int) {
		var tokens []uint64
		task := &common.CoordinatorTask{
			Items: make([]common.CoordinatorCall, count),
			Tell:  func(_ *common.CoordinatorCall, _ kit.Address, token uint64) { tokens = append(tokens, token) },
			Respond: func(items []common.CoordinatorCall) kmsg.Response {
				for i, one := range items {
					if one.Code != protocol.Code(i%2) {
						t.Fatalf("got %s for group %d of %d", one.Code, i, count)
					}
				}
				return nil
			},
		}
		for i := range task.Items {
			task.Items[i].Body = groupactor.Describe{}
			task.Items[i].Reject(protocol.Code(i % 2))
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
