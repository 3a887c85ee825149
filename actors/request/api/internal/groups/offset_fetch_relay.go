package groups

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

const (
	// relayTime bounds the wait for a coordinator. The responses to later heartbeats wait as long, so it is
	// below the shortest usual session timeout.
	relayTime    = 5 * time.Second
	relayBackoff = 50 * time.Millisecond
	relayVersion = 9 // the last one with topic names
)

// offsetFetchRelay is the task of an OffsetFetch of librdkafka, which names one group. If this node cannot
// answer, it gets the offsets from the coordinator, because every failure harms that client:
//
//	NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE  a consumer never asks again; an admin client crashes
//	COORDINATOR_LOAD_IN_PROGRESS                it retries at the same node, unless its assignment has changed
//	a closed connection                         it retries at the coordinator, with the same exception
//
// If no coordinator is found, the connection is closed all the same; see api.Disconnects.
type offsetFetchRelay struct {
	*common.CoordinatorTask
	env   *request.Env
	fetch groupactor.Fetch // has only topics that the client may describe
	until time.Time
}

// Answer implements call.Task.
func (r *offsetFetchRelay) Answer(q *call.Questions, reply any) {
	switch m := reply.(type) {
	case call.Elapsed:
		r.relay(q)
		return
	case interbroker.Answered:
		r.Items[0].Result, r.Items[0].Code = r.relayed(m.Response)
	default:
		r.CoordinatorTask.Answer(q, reply)
	}
	r.maybeRetry(q)
}

func (r *offsetFetchRelay) maybeRetry(q *call.Questions) {
	switch r.Items[0].Code {
	case protocol.NotCoordinator, protocol.CoordinatorNotAvailable, protocol.CoordinatorLoadInProgress:
		if r.env.Now().Before(r.until) && !r.env.IsStalled() {
			q.After(relayBackoff)
		}
	}
}

// relay asks the coordinator, which may be this node by now. A broker's request is not relayed again.
func (r *offsetFetchRelay) relay(q *call.Questions) {
	node := r.env.Coordinator(image.OffsetsTopic, r.Items[0].Key)
	if node == partition.NoLeader {
		r.Items[0].Code = protocol.CoordinatorNotAvailable
		r.maybeRetry(q)
		return
	}
	timeout := min(max(r.until.Sub(r.env.Now()), relayBackoff), interbroker.AttemptTimeout)
	q.Ask(r.env.Brokers, func(replyTo kit.Address, token uint64) kit.Request {
		return interbroker.Ask{Node: node, Request: r.request(), Timeout: timeout, ReplyTo: replyTo, Token: token}
	})
}

func (r *offsetFetchRelay) request() *kmsg.OffsetFetchRequest {
	group := kmsg.NewOffsetFetchRequestGroup()
	group.Group, group.MemberID, group.MemberEpoch = r.Items[0].Key, r.fetch.MemberID, r.fetch.MemberEpoch
	if !r.fetch.All {
		group.Topics = []kmsg.OffsetFetchRequestGroupTopic{}
	}
	for i, tp := range r.fetch.Partitions {
		if i == 0 || tp.Topic != r.fetch.Partitions[i-1].Topic {
			group.Topics = append(group.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: tp.Topic})
		}
		topic := &group.Topics[len(group.Topics)-1]
		topic.Partitions = append(topic.Partitions, tp.Partition)
	}
	return &kmsg.OffsetFetchRequest{
		Version: relayVersion, RequireStable: r.fetch.Stable, Groups: []kmsg.OffsetFetchRequestGroup{group},
	}
}

// relayed converts the coordinator's response, which may be nil, to the reply of a group on this node.
func (r *offsetFetchRelay) relayed(body kmsg.Response) ([]groupactor.Fetched, protocol.Code) {
	response, is := body.(*kmsg.OffsetFetchResponse)
	if !is || len(response.Groups) != 1 {
		return nil, protocol.CoordinatorNotAvailable
	}
	if code := protocol.Code(response.Groups[0].ErrorCode); code != protocol.None {
		return nil, code
	}
	var found []groupactor.Fetched
	for _, topic := range response.Groups[0].Topics {
		for _, p := range topic.Partitions {
			offset := records.Offset{Offset: p.Offset, LeaderEpoch: p.LeaderEpoch}
			offset.Metadata = records.OrEmpty(p.Metadata)
			found = append(found, groupactor.Fetched{
				TopicPartition: offsets.TopicPartition{Topic: topic.Topic, Partition: p.Partition},
				Offset:         offset, Code: protocol.Code(p.ErrorCode),
			})
		}
	}
	if !r.fetch.All && len(found) != len(r.fetch.Partitions) {
		return nil, protocol.CoordinatorNotAvailable
	}
	return found, protocol.None
}
