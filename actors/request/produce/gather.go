package produce

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/bufferpool"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// Gather collects the results of one Produce request into its response. Partitions that failed validation are
// already in the response; the others await replies from their Raft groups. A Gather sends no messages. It
// belongs to the connection until Writers.Begin gives it to a write actor, and to that actor afterwards.
type Gather struct {
	response     *kmsg.ProduceResponse
	expected     []pendingAppend // by token
	open         int
	failed       bool
	transaction  *transaction // nil if there are no transactional batches
	unvalidated  []unvalidated
	hints        hints
	requestBytes int                // the memory that each of its batches keeps in use
	buffer       *bufferpool.Buffer // of the request, until its appends are proposed
	slot         uint64             // by which the parent knows the request
	began        time.Time          // when the write actor got the request
	timeout      time.Duration      // from then on
}

// pendingAppend tracks one proposed append and points to its entry in the response.
type pendingAppend struct {
	partitionRef
	answer    *kmsg.ProduceResponseTopicPartition
	minISR    int // replicas to wait for after the commit; 0: the quorum is enough
	committed bool
	answered  bool
	call      kit.Call // of the proposal
}

// partitionRef identifies the partition of a result: its Raft group, and its replica on this node if there is
// one. The zero value stands for a partition that does not exist; no group has the number 0.
type partitionRef struct {
	group   wal.GroupID
	replica *partition.Replica
}

func refOf(replica *partition.Replica) partitionRef { return partitionRef{replica.Group, replica} }

// Proposal is one append that the connection proposes, in the order of the request.
type Proposal struct {
	Replica *partition.Replica
	Append  partition.Append
	Token   uint64
}

// request returns what the partition is asked. A batch with a target offset comes from an import.
func (p *Proposal) request() any {
	if batch.HasPlace(p.Append.Batch) {
		return partition.AppendCopied{Batch: p.Append.Batch, During: image.Importing}
	}
	return p.Append
}

// MinISRRequest asks the Raft group of a partition to reply when min.insync.replicas replicas have a
// committed append.
type MinISRRequest struct {
	Core    kit.Address
	Request group.AwaitMinISR
}

// hints holds what is needed to add leader hints to a response (KIP-951).
type hints struct {
	version  int16
	listener string
	env      *request.Env
	named    request.LeaderHints
}

// firstHints is the first Produce version with hints.
const firstHints = 10

// Open returns how many partitions have no result yet.
func (g *Gather) Open() int { return g.open }

// timeLeft returns the timeout for a wait that begins now. It is positive, and no step of the clock extends
// it.
func (g *Gather) timeLeft() time.Duration {
	return max(g.timeout-max(g.hints.env.Now().Sub(g.began), 0), 1)
}

// Failed reports whether any partition has an error.
func (g *Gather) Failed() bool { return g.failed }

// Unverified reports whether the write actor has to validate schemas, or to ask the coordinator of the
// transaction, before anything is proposed.
func (g *Gather) Unverified() bool {
	return len(g.unvalidated) > 0 || g.transaction != nil && len(g.transaction.asked) > 0
}

// verifyTransaction applies the coordinator's error codes to the appends that wait for them.
func (g *Gather) verifyTransaction(codes []protocol.Code) {
	t := g.transaction
	for i, one := range t.asked {
		if err := t.refusal(codes[i]); err != nil {
			g.withdraw(one.token, err)
		} else {
			one.verification.Confirm(t.epoch)
		}
	}
	t.asked = nil
}

// withdraw fails an append that has not been proposed.
func (g *Gather) withdraw(token uint64, err error) {
	g.Answer(group.Proposed{Token: token, Err: err})
	g.expected[token].answer.LogStartOffset = -1 // rejected before the log was consulted
}

// withdrawn returns the tokens of the appends that must not be proposed, in ascending order.
func (g *Gather) withdrawn() (tokens []uint64) {
	for i := range g.expected {
		if g.expected[i].answered {
			tokens = append(tokens, uint64(i))
		}
	}
	return tokens
}

// Response returns the response. It is complete when Open is 0.
func (g *Gather) Response() *kmsg.ProduceResponse { return g.response }

// Done returns the result for the parent.
func (g *Gather) Done() Done { return Done{Slot: g.slot, Response: g.response, Failed: g.failed} }

// CountLatency counts the latency of the request once for each topic that it has proposed to. It reads only
// what Begin has set, so the connection may call it while the write actor runs.
func (g *Gather) CountLatency(took time.Duration) {
	for i := range g.expected {
		if replica := g.expected[i].replica; i == 0 || replica.TopicID != g.expected[i-1].replica.TopicID {
			replica.CountProduce(took)
		}
	}
}

// Answer records a reply from a Raft group. It returns a follow-up request if the append still has to wait
// for min.insync.replicas, and nil otherwise. A reply for a completed append is ignored.
func (g *Gather) Answer(m group.Proposed) (next *MinISRRequest) {
	if m.Token >= uint64(len(g.expected)) || g.expected[m.Token].answered {
		return nil
	}
	one := &g.expected[m.Token]
	if m.Err == nil && !one.committed {
		done := m.Result.(partition.Appended)
		one.answer.BaseOffset = int64(done.BaseOffset)
		one.answer.LogAppendTime = done.AppendTime
		one.answer.LogStartOffset = int64(done.LogStart)
		if one.committed = true; one.minISR > 0 {
			return &MinISRRequest{one.replica.Core, group.AwaitMinISR{MinISR: one.minISR}}
		}
	}
	one.answered = true
	g.open--
	if m.Err != nil {
		g.refuse(one.partitionRef, one.answer, m.Err)
	}
	return nil
}

// Expire fails the pending appends with a timeout. Their records may still be written.
func (g *Gather) Expire() {
	for i := range g.expected {
		if one := &g.expected[i]; !one.answered {
			one.answered = true
			g.open--
			g.refuse(one.partitionRef, one.answer, errTimedOut)
		}
	}
}

// refuse sets the error of one partition in the response.
func (g *Gather) refuse(ref partitionRef, answer *kmsg.ProduceResponseTopicPartition, err error) {
	g.failed = true
	problem := partitionErrorOf(err)
	answer.ErrorCode = int16(problem.code)
	answer.ErrorMessage = problem.message
	answer.ErrorRecords = problem.records
	switch problem.code {
	case protocol.NotLeaderOrFollower:
		g.hint(ref, answer)
	case protocol.InvalidRecord, protocol.InvalidTimestamp, protocol.OutOfOrderSequenceNumber,
		protocol.InvalidProducerEpoch, protocol.UnknownServerError:
		// The log has rejected the records, so the client also gets the log start offset.
		if ref.replica == nil || problem.early {
			return
		}
		if view := ref.replica.View(); view != nil {
			answer.LogStartOffset = int64(view.Start())
		}
	}
}

// hint adds the current leader of a partition and its address to the response, as far as they are known
// (KIP-951).
func (g *Gather) hint(ref partitionRef, answer *kmsg.ProduceResponseTopicPartition) {
	if g.hints.version < firstHints {
		return
	}
	leader := g.hints.env.Leadership(ref.group, ref.replica)
	if !g.hints.named.Add(g.hints.env, g.hints.listener, leader) {
		return
	}
	answer.CurrentLeader.LeaderID = leader.Node
	answer.CurrentLeader.LeaderEpoch = int32(leader.Epoch)
	for _, at := range g.hints.named[len(g.response.Brokers):] {
		broker := kmsg.NewProduceResponseBroker()
		broker.NodeID, broker.Host, broker.Port, broker.Rack = at.Node, at.Host, at.Port, at.Rack
		g.response.Brokers = append(g.response.Brokers, broker)
	}
}

// Failure returns the response to a request whose actor has failed. Its records may have been written, so the
// code is that of a timeout, the only one of Kafka's with that meaning: an idempotent producer sends the same
// batches again with the same sequence numbers. UNKNOWN_SERVER_ERROR is final for Java's producer and for
// librdkafka, which also assumes that the records were not written. NOT_LEADER_OR_FOLLOWER means the latter
// to librdkafka, too, and would make clients look for a new leader although there is none.
func Failure(r *kmsg.ProduceRequest) *kmsg.ProduceResponse {
	response := kmsg.NewPtrProduceResponse()
	response.Topics = make([]kmsg.ProduceResponseTopic, len(r.Topics))
	for i := range r.Topics {
		topic := &response.Topics[i]
		topic.Topic, topic.TopicID = r.Topics[i].Topic, r.Topics[i].TopicID
		for j := range r.Topics[i].Partitions {
			one := newPartitionResponse(r.Topics[i].Partitions[j].Partition)
			one.ErrorCode = int16(protocol.RequestTimedOut)
			topic.Partitions = append(topic.Partitions, one)
		}
	}
	return response
}

// newPartitionResponse returns the initial response entry of a partition, with its offsets and append time
// unset.
func newPartitionResponse(index int32) kmsg.ProduceResponseTopicPartition {
	one := kmsg.NewProduceResponseTopicPartition()
	one.Partition = index
	one.BaseOffset, one.LogAppendTime, one.LogStartOffset = -1, -1, -1
	return one
}
