package schedule

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/protocol"
)

// spoiledAPI is a Kafka API with the errors that a healthy cluster can return for it at any time.
type spoiledAPI struct {
	key    kmsg.Key
	weight int
	codes  []protocol.Code
}

var (
	leaderCodes      = []protocol.Code{protocol.NotLeaderOrFollower}
	coordinatorCodes = []protocol.Code{protocol.NotCoordinator, protocol.CoordinatorLoadInProgress}

	spoiledAPIs = []spoiledAPI{
		{kmsg.Produce, 8, []protocol.Code{protocol.NotLeaderOrFollower, protocol.NotEnoughReplicas}},
		{kmsg.Fetch, 2, leaderCodes},
		{kmsg.Metadata, 1, nil},
		{kmsg.OffsetCommit, 4, coordinatorCodes},
		{kmsg.Heartbeat, 2, coordinatorCodes},
		{kmsg.ConsumerGroupHeartbeat, 2, coordinatorCodes},
		{kmsg.AddPartitionsToTxn, 2, coordinatorCodes},
		{kmsg.AddOffsetsToTxn, 2, coordinatorCodes},
		{kmsg.TxnOffsetCommit, 4, coordinatorCodes},
		{kmsg.EndTxn, 4, coordinatorCodes},
		{kmsg.ShareGroupHeartbeat, 2, coordinatorCodes},
		{kmsg.ShareFetch, 4, nil},
		{kmsg.ShareAcknowledge, 4, nil},
	}
)

// SpoilRequest chooses a fault on an API that the program uses: its next requests or their responses are
// dropped, delayed, or get an error that clients retry.
func SpoilRequest(c Chooser, traffic *Traffic, maxDelay time.Duration) (requestfault.Fault, error) {
	used := slices.DeleteFunc(slices.Clone(spoiledAPIs), func(a spoiledAPI) bool { return !traffic.Uses(a.key) })
	if len(used) == 0 {
		return requestfault.Fault{}, ErrNoTarget
	}
	api := Rank(c, used, func(a spoiledAPI) (string, int) { return a.key.Name(), a.weight })[0]
	rule := requestfault.Fault{Key: api.key, Action: requestfault.DropResponse, Times: c.Number("times", 1, 3)}
	delay := c.Duration("delay", 100*time.Millisecond, maxDelay)
	switch action := c.Number("action", 1, 10); {
	case action <= 2 && api.codes != nil:
		rule.Action, rule.Code = requestfault.Fail, api.codes[c.Number("code", 0, len(api.codes)-1)]
	case action == 3 && api.key == kmsg.Produce:
		rule.Action, rule.Code = requestfault.FailAfter, protocol.RequestTimedOut
	case action == 4:
		rule.Action, rule.Times, rule.Delay = requestfault.Delay, 1, delay
	case action == 5:
		rule.Action, rule.Times, rule.Delay = requestfault.DelayResponse, 1, delay
	case action == 6:
		rule.Action = requestfault.DropRequest
	}
	return rule, nil
}

// RefuseProduce returns a fault that answers the next produce request with an error that most clients report
// to the program.
func RefuseProduce(traffic *Traffic) (requestfault.Fault, error) {
	if !traffic.Uses(kmsg.Produce) {
		return requestfault.Fault{}, ErrNoTarget
	}
	return requestfault.Fault{
		Key: kmsg.Produce, Action: requestfault.Fail, Code: protocol.UnknownServerError, Times: 1,
	}, nil
}

// DescribeRequestFault says what a fault does. filter follows the word "requests".
func DescribeRequestFault(rule requestfault.Fault, filter string) string {
	requests := fmt.Sprintf("%d %s requests", rule.Times, rule.Key.Name())
	switch rule.Times {
	case -1:
		requests = fmt.Sprintf("all %s requests", rule.Key.Name())
	case 1:
		requests = fmt.Sprintf("1 %s request", rule.Key.Name())
	}
	requests += filter
	switch rule.Action {
	case requestfault.Fail:
		return fmt.Sprintf("fail %s with %v", requests, rule.Code)
	case requestfault.FailAfter:
		return fmt.Sprintf("execute %s and respond with %v", requests, rule.Code)
	case requestfault.Delay:
		return fmt.Sprintf("delay %s by %v", requests, rule.Delay)
	case requestfault.DelayResponse:
		return fmt.Sprintf("delay the response to %s by %v", requests, rule.Delay)
	case requestfault.DropRequest:
		return "drop " + requests
	}
	return "drop the response to " + requests
}
