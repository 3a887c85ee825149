package groupactor

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// A partition may briefly have no leader, or a leader that is not ready. A share-state operation is therefore
// retried after stateOpBackoff until stateOpTimeout has passed.
const (
	stateOpTimeout = 5 * time.Second
	stateOpBackoff = 100 * time.Millisecond
)

// Leader returns the broker that leads a partition, below 0 if there is none at the moment; false if there is
// no such partition.
type Leader func(topic records.TopicID, index int32) (node int32, exists bool)

// stateOps tracks the share-state operations of a share group that are in progress. Each is sent to the
// partition leaders as InitializeShareGroupState or DeleteShareGroupState requests (KIP-932).
type stateOps struct {
	open map[uint64]*pendingOp  // by operation number
	asks map[uint64]inflightRPC // by token
	last uint64
}

// pendingOp is a share-state operation with its results so far.
type pendingOp struct {
	share.StateOp
	outcomes share.Outcomes
	left     []share.TopicPartition // partitions that still need a request
	answers  int                    // number of requests in flight
	until    time.Time
	retry    kit.Reminder
}

// inflightRPC records the operation and the partitions that a request in flight covers.
type inflightRPC struct {
	op         uint64
	partitions []share.TopicPartition
}

// stateRPC is a request that is ready to be sent to a broker.
type stateRPC struct {
	node    int32
	token   uint64
	request kmsg.Request
}

func (e *stateOps) begin(now time.Time, one share.StateOp) {
	if e.open == nil {
		e.open, e.asks = map[uint64]*pendingOp{}, map[uint64]inflightRPC{}
	}
	e.open[one.Number] = &pendingOp{
		StateOp: one, outcomes: share.Outcomes{}, left: one.Partitions, until: now.Add(stateOpTimeout),
	}
}

// nextRPCs returns one request per leader for the remaining partitions of an operation.
func (e *stateOps) nextRPCs(group string, number uint64, leader Leader) []stateRPC {
	one := e.open[number]
	if one == nil {
		return nil
	}
	byNode, left := map[int32][]share.TopicPartition{}, one.left
	one.left = nil
	for _, at := range left {
		node, exists := leader(at.Topic, at.Partition)
		switch {
		case !exists && one.Drop: // The state was deleted with the partition.
			one.outcomes[share.At(at.Topic, at.Partition)] = protocol.None
		case !exists || node < 0:
			one.left = append(one.left, at)
		default:
			byNode[node] = append(byNode[node], at)
		}
	}
	var list []stateRPC
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		e.last++
		one.answers++
		e.asks[e.last] = inflightRPC{number, byNode[node]}
		list = append(list, stateRPC{node, e.last, requestOf(group, &one.StateOp, byNode[node])})
	}
	return list
}

// answered records a response and returns the number of its operation, or 0 if the token is unknown.
func (e *stateOps) answered(m interbroker.Answered) uint64 {
	asked, open := e.asks[m.Token]
	if !open {
		return 0
	}
	delete(e.asks, m.Token)
	one, codes := e.open[asked.op], codesIn(m.Response)
	one.answers--
	for _, at := range asked.partitions {
		key := share.At(at.Topic, at.Partition)
		code, known := codes[key]
		if !known || missedLeader(code) {
			one.left = append(one.left, at)
		} else {
			one.outcomes[key] = code
		}
	}
	return asked.op
}

// ended reports whether an operation is over, and if so removes it and returns its outcomes. Otherwise again
// reports whether some partitions need a retry.
func (e *stateOps) ended(now time.Time, number uint64) (outcomes share.Outcomes, over, again bool) {
	one := e.open[number]
	if one == nil || one.answers > 0 {
		return nil, false, false
	}
	if len(one.left) > 0 && now.Before(one.until) {
		return nil, false, true
	}
	for _, at := range one.left {
		one.outcomes[share.At(at.Topic, at.Partition)] = protocol.CoordinatorNotAvailable
	}
	one.retry.Stop()
	delete(e.open, number)
	return one.outcomes, true, false
}

// missedLeader reports whether code says that no ready leader has answered. Only then is a request repeated.
// Other errors, even retriable ones such as a storage error, are the outcome of the operation.
func missedLeader(code protocol.Code) bool {
	switch code {
	case protocol.NotLeaderOrFollower, protocol.UnknownTopicOrPartition, protocol.UnknownTopicID,
		protocol.NotCoordinator, protocol.CoordinatorNotAvailable, protocol.CoordinatorLoadInProgress,
		protocol.RequestTimedOut, protocol.LeaderNotAvailable:
		return true
	}
	return false
}

// requestOf returns the request for the leader of some partitions.
func requestOf(group string, op *share.StateOp, partitions []share.TopicPartition) kmsg.Request {
	if op.Drop {
		r := kmsg.NewPtrDeleteShareGroupStateRequest()
		r.GroupID = group
		for _, at := range partitions {
			if n := len(r.Topics); n == 0 || r.Topics[n-1].TopicID != at.Topic {
				r.Topics = append(r.Topics, kmsg.DeleteShareGroupStateRequestTopic{TopicID: at.Topic})
			}
			topic := &r.Topics[len(r.Topics)-1]
			topic.Partitions = append(topic.Partitions, kmsg.DeleteShareGroupStateRequestTopicPartition{
				Partition: at.Partition,
			})
		}
		return r
	}
	r := kmsg.NewPtrInitializeShareGroupStateRequest()
	r.GroupID = group
	for _, at := range partitions {
		if n := len(r.Topics); n == 0 || r.Topics[n-1].TopicID != at.Topic {
			r.Topics = append(r.Topics, kmsg.InitializeShareGroupStateRequestTopic{TopicID: at.Topic})
		}
		topic := &r.Topics[len(r.Topics)-1]
		p := kmsg.InitializeShareGroupStateRequestTopicPartition{
			Partition: at.Partition, StateEpoch: op.Epoch, StartOffset: at.Start,
		}
		admintag.FinishedTag.Set(&p.UnknownTags, op.Finished[share.At(at.Topic, at.Partition)])
		topic.Partitions = append(topic.Partitions, p)
	}
	return r
}

// codesIn returns the error codes of a response by partition. The result is empty for a nil response.
func codesIn(response kmsg.Response) share.Outcomes {
	codes := share.Outcomes{}
	switch r := response.(type) {
	case *kmsg.InitializeShareGroupStateResponse:
		for _, topic := range r.Topics {
			for _, p := range topic.Partitions {
				codes[share.At(topic.TopicID, p.Partition)] = protocol.Code(p.ErrorCode)
			}
		}
	case *kmsg.DeleteShareGroupStateResponse:
		for _, topic := range r.Topics {
			for _, p := range topic.Partitions {
				codes[share.At(topic.TopicID, p.Partition)] = protocol.Code(p.ErrorCode)
			}
		}
	}
	return codes
}

// startStateOps starts the share-state operations that the share group has queued.
func (a *Actor) startStateOps(c *kit.Context) {
	for _, one := range a.core.stateOps() {
		a.stateOps.begin(c.Now(), one)
		a.sendStateRPCs(c, one.Number)
	}
}

// sendStateRPCs sends or resends the requests of an operation to the partition leaders.
func (a *Actor) sendStateRPCs(c *kit.Context, number uint64) {
	settings, op := a.options.Settings, a.stateOps.open[number]
	if op == nil {
		return
	}
	for _, token := range slices.Sorted(maps.Keys(a.stateOps.asks)) {
		if a.stateOps.asks[token].op == number { // The previous attempt got no response.
			a.stateOps.answered(interbroker.Answered{Token: token})
		}
	}
	if !c.Now().Before(op.until) {
		a.checkStateOp(c, number)
		return
	}
	op.retry.Set(c, stateOpTimeout, askAgain{number}) // A slow disk may need all of that time.
	for _, one := range a.stateOps.nextRPCs(a.options.Group, number, settings.Leader) {
		interbroker.Call(settings.Brokers, interbroker.Ask{
			Node: one.node, Request: one.request, Timeout: stateOpTimeout, ReplyTo: c.Self(), Token: one.token,
		})
	}
	a.checkStateOp(c, number)
}

// checkStateOp finishes an operation that is over, or schedules its retry.
func (a *Actor) checkStateOp(c *kit.Context, number uint64) {
	outcomes, over, again := a.stateOps.ended(c.Now(), number)
	switch {
	case over:
		a.core.finish(c.Now(), number, outcomes)
		a.proceed(c)
	case again:
		a.stateOps.open[number].retry.Set(c, stateOpBackoff, askAgain{number})
	}
}
