package cluster

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
)

// ElectLeaders, versions 0-2
//
//	0    preferred replicas become leaders (KIP-183)
//	1    the client says which kind of election it wants (KIP-460); a top-level error code
//	2    flexible
//
// The leader of a partition transfers its leadership to the preferred replica, if that replica is in the ISR.
// There is never an unclean election of a replica that may lack acknowledged records: Raft does not elect
// one, and as long as it can elect another there is no need. No topics in the request means all partitions;
// those that need no election are then left out of the response.

// The kinds of elections of KIP-460.
const (
	electPreferred = 0
	electUnclean   = 1
)

// The errors of elections, with Kafka's messages.
var (
	electionNotNeeded = &protocol.Error{
		Code: protocol.ElectionNotNeeded, Message: "Leader election not needed for topic partition.",
	}
	preferredNotAvailable = &protocol.Error{
		Code: protocol.PreferredLeaderNotAvailable, Message: "The preferred leader was not available.",
	}
	eligibleNotAvailable = &protocol.Error{
		Code:    protocol.EligibleLeadersNotAvailable,
		Message: "Eligible topic partition leaders are not available. " + kafkaconfig.GoingOn,
	}
)

// ElectLeaders handles ElectLeaders requests.
func ElectLeaders(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.ElectLeadersRequest)
	e := &elections{
		ClusterView: common.NewClusterView(env), timeout: env.Timeout(body.TimeoutMillis), kind: electPreferred,
		all: body.Topics == nil, refused: env.Refusal(client, acl.Alter, acl.Cluster),
	}
	if body.Version >= 1 {
		e.kind = body.ElectionType
	}
	if e.all {
		for topic := range e.Image.Topics() {
			for _, p := range topic.Partitions {
				e.add(topic.Name, p.Index)
			}
		}
		return e
	}
	for _, topic := range body.Topics {
		for _, index := range topic.Partitions {
			e.add(topic.Topic, index)
		}
		if len(topic.Partitions) == 0 {
			e.empty = append(e.empty, topic.Topic)
		}
	}
	return e
}

// elections is the task of an ElectLeaders request.
type elections struct {
	common.ClusterView
	timeout time.Duration
	kind    int8
	all     bool // the client named no partitions
	refused protocol.Code
	items   []election
	empty   []string       // topics of which no partition is named
	byToken map[uint64]int // index into items
}

// election is the leader election of one partition.
type election struct {
	topic string
	index int32
	ask   replicamanager.TransferLeadership // the request, if err is nil
	err   error
}

// malformed returns the error that fails the whole request, or nil.
func (e *elections) malformed() error {
	if e.refused != protocol.None {
		return protocol.Errorf(e.refused, "Cluster authorization failed.")
	}
	if e.kind == electPreferred || e.kind == electUnclean {
		return nil
	}
	return protocol.Errorf(protocol.InvalidRequest, "Unknown election type %d", e.kind)
}

func (e *elections) add(topic string, index int32) {
	one := election{topic: topic, index: index}
	if one.err = e.malformed(); one.err == nil {
		one.ask, one.err = e.planTransfer(topic, index)
	}
	e.items = append(e.items, one)
}

// planTransfer returns the leadership transfer for one partition, or the reason why there is none. The checks
// run in Kafka's order.
func (e *elections) planTransfer(name string, index int32) (replicamanager.TransferLeadership, error) {
	topic := e.Image.Topic(name)
	if topic == nil {
		return replicamanager.TransferLeadership{}, protocol.Errorf(protocol.UnknownTopicOrPartition,
			"No such topic as %s", common.Truncate(name))
	}
	p, exists := topic.Partition(index)
	if !exists {
		return replicamanager.TransferLeadership{}, protocol.Errorf(protocol.UnknownTopicOrPartition,
			"No such partition as %s-%d", common.Truncate(name), index)
	}
	leadership := e.Env.Leadership(p.Group, e.LocalTopic(topic).Replica(index))
	if err := e.checkElection(p, leadership); err != nil {
		return replicamanager.TransferLeadership{}, err
	}
	return replicamanager.TransferLeadership{Group: p.Group, To: uint64(p.Preferred()), Timeout: e.timeout}, nil
}

// checkElection returns an error if the requested election is unnecessary or impossible.
func (e *elections) checkElection(p image.Partition, l *partition.Leadership) error {
	preferred := p.Preferred().Broker()
	switch {
	case e.kind == electUnclean && l.Node != partition.NoLeader:
		return electionNotNeeded
	case e.kind == electUnclean:
		return eligibleNotAvailable
	case l.Node == preferred:
		return electionNotNeeded
	case l.Node == partition.NoLeader || !e.IsLive(preferred) || l.InSync != nil && !l.HasInSync(preferred):
		return preferredNotAvailable
	case e.Image.StateOf(preferred) == image.Maintenance:
		return protocol.Errorf(protocol.PreferredLeaderNotAvailable,
			"The preferred leader, broker %d, is in maintenance.", preferred)
	case e.Image.Excluded(preferred):
		return protocol.Errorf(protocol.PreferredLeaderNotAvailable,
			"The preferred leader, broker %d, lacks settings of the cluster.", preferred)
	}
	return nil
}

// Start implements call.Task.
func (e *elections) Start(q *call.Questions) {
	e.byToken = make(map[uint64]int, len(e.items))
	for i := range e.items {
		item := &e.items[i]
		if item.err != nil {
			continue
		}
		item.err = common.ErrTimedOut
		token := q.Ask(e.Env.Partitions, func(replyTo kit.Address, token uint64) kit.Request {
			ask := item.ask
			ask.ReplyTo, ask.Token = replyTo, token
			return ask
		})
		e.byToken[token] = i
	}
}

// Answer implements call.Task.
func (e *elections) Answer(_ *call.Questions, reply any) {
	if transferred, is := reply.(group.Transferred); is {
		e.items[e.byToken[transferred.Token]].err = transferError(transferred.Err)
	}
}

// transferError maps the error of a leadership transfer to a Kafka error. A missing reply from another node
// is reported as a timeout, because the transfer may have succeeded.
func transferError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, link.ErrTimeout), errors.Is(err, link.ErrLost):
		return common.ErrTimedOut
	}
	return &protocol.Error{Code: protocol.PreferredLeaderNotAvailable, Message: err.Error()}
}

// Deadline implements call.Task.
func (e *elections) Deadline() time.Duration { return e.timeout }

// Response implements call.Task.
func (e *elections) Response() kmsg.Response {
	response := kmsg.NewPtrElectLeadersResponse()
	response.ErrorCode = int16(protocol.CodeOf(e.malformed()))
	for i := range e.items {
		item := &e.items[i]
		if last := len(response.Topics) - 1; last < 0 || response.Topics[last].Topic != item.topic {
			topic := kmsg.NewElectLeadersResponseTopic()
			topic.Topic = item.topic
			response.Topics = append(response.Topics, topic)
		}
		code := protocol.CodeOf(item.err)
		if e.all && code == protocol.ElectionNotNeeded {
			continue
		}
		one := kmsg.NewElectLeadersResponseTopicPartition()
		one.Partition, one.ErrorCode, one.ErrorMessage = item.index, int16(code), protocol.MessageOf(item.err)
		topic := &response.Topics[len(response.Topics)-1]
		topic.Partitions = append(topic.Partitions, one)
	}
	for _, name := range e.empty {
		topic := kmsg.NewElectLeadersResponseTopic()
		topic.Topic = name
		response.Topics = append(response.Topics, topic)
	}
	return response
}
