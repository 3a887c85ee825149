package consumer

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/producer"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
)

// slowBatchTime is how often a batch without a response is logged.
const slowBatchTime = time.Minute

var errOutputNeedsTransaction = errors.New("the child passed records to Done, which needs ExactlyOnce")

// partitionActor feeds the child of one partition. The package comment has its card.
type partitionActor struct {
	options     *Options
	claim       *claim // only identifies the partition in messages to the member
	partition   kafkaclient.Partition
	topicID     [16]byte
	coordinator kafkaclient.Coordinator
	member      string
	epoch       int32
	transaction *producer.Transaction // nil without ExactlyOnce

	child      kit.Address
	buffer     buffer
	position   int64     // the offset after the last finished batch
	delivery   *delivery // the batch that the child has
	lastSeen   *delivery // the batch that it had slowBatchTime ago
	committing bool      // a transaction is open
	preparing  bool
	releasing  bool
}

// Receive implements kit.Actor.
func (a *partitionActor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case kafkaclient.Continuation:
		m(c)
	case fetched:
		a.buffer.chunks = append(a.buffer.chunks, m)
	case Done:
		a.onDone(c, m)
	case epochChanged:
		a.epoch = m.epoch
	case prepare:
		a.preparing = true
	case release:
		a.releasing = true
	case kit.Terminated: // overtakes the child's last Done, which has to come first
		c.Self().Tell(kafkaclient.Continuation(func(*kit.Context) { a.delivery, a.releasing = nil, true }))
	case kit.ChildFailed, kit.Stopping, kit.Stopped:
		return
	default:
		c.Log().Error().Type("response", m).Msg("a child must respond to a Batch with the result of its Done")
	}
	a.advance(c)
}

func (a *partitionActor) onStarted(c *kit.Context) {
	switch {
	case a.options.ExactlyOnce:
		id := fmt.Sprintf("%s/%s/%d", a.options.Group, a.partition.Topic, a.partition.Index)
		a.transaction = producer.NewTransaction(a.options.Transport, id, a.options.Group)
		a.transaction.Init(c, func(c *kit.Context, err error) {
			if err != nil {
				a.fail(c, err)
				return
			}
			a.fetchCommitted(c)
		})
	case a.position == noOffset:
		a.fetchCommitted(c)
	default:
		a.begin(c, a.position)
	}
}

// fetchCommitted reads the committed offset, once no open transaction can change it (KIP-447).
func (a *partitionActor) fetchCommitted(c *kit.Context) {
	kafkaclient.CoordinatorRequest[*kmsg.OffsetFetchResponse]{
		Build: func() kmsg.Request {
			return &kmsg.OffsetFetchRequest{RequireStable: true, Groups: []kmsg.OffsetFetchRequestGroup{{
				Group: a.options.Group, MemberID: &a.member, MemberEpoch: a.epoch,
				Topics: []kmsg.OffsetFetchRequestGroupTopic{
					{Topic: a.partition.Topic, TopicID: a.topicID, Partitions: []int32{a.partition.Index}},
				},
			}}}
		},
		Check: func(r *kmsg.OffsetFetchResponse) error {
			switch {
			case len(r.Groups) == 1 && r.Groups[0].ErrorCode != 0:
				return kafkaclient.ErrorOf(r.Groups[0].ErrorCode, nil)
			case len(r.Groups) != 1 || len(r.Groups[0].Topics) != 1 || len(r.Groups[0].Topics[0].Partitions) != 1:
				return errUnanswered
			}
			return kafkaclient.ErrorOf(r.Groups[0].Topics[0].Partitions[0].ErrorCode, nil)
		},
		Then: func(c *kit.Context, r *kmsg.OffsetFetchResponse, err error) {
			if err != nil {
				a.fail(c, fmt.Errorf("read the committed offset: %w", err))
				return
			}
			a.begin(c, max(r.Groups[0].Topics[0].Partitions[0].Offset, noOffset))
		},
	}.Send(c, &a.coordinator)
}

func (a *partitionActor) begin(c *kit.Context, offset int64) {
	a.position, a.buffer.next = offset, offset
	child := a.options.Child(a.partition)
	child.Log = c.Log()
	a.child = c.Spawn("child", child)
	c.Parent().Tell(startFetching{a.claim, offset})
	c.Every(slowBatchTime, kafkaclient.Continuation(a.warnIfSlow))
}

func (a *partitionActor) warnIfSlow(c *kit.Context) {
	if a.delivery != nil && a.delivery == a.lastSeen {
		c.Log().Warn().Int64("offset", a.position).Msg("the child has not responded to its batch with Done yet")
	}
	a.lastSeen = a.delivery
}

// advance takes the next step after each message.
func (a *partitionActor) advance(c *kit.Context) {
	for a.delivery == nil && !a.committing {
		if a.preparing {
			a.preparing = false
			c.Parent().Tell(prepared{a.claim})
		}
		if a.releasing {
			c.Stop(c.Self())
			return
		}
		if a.child.IsZero() || !a.deliver(c) {
			return
		}
	}
	if a.committing {
		a.transaction.Flush(c)
	}
}

// deliver sends the next batch, or commits a position that has moved without records. It returns false if
// the buffer is empty.
func (a *partitionActor) deliver(c *kit.Context) bool {
	records, next, freed := a.buffer.take(a.options.MaxRecords)
	if freed > 0 {
		c.Parent().Tell(bufferFreed{a.claim, freed})
	}
	switch {
	case len(records) > 0:
		a.delivery = &delivery{next}
		a.child.Tell(Batch{Partition: a.partition, Records: records, delivery: a.delivery})
		if planted.CommitOnDelivery {
			c.Parent().Tell(processed{a.claim, next})
		}
	case next != a.position:
		a.commit(c, next, nil)
	case a.buffer.err != nil:
		a.fail(c, a.buffer.err)
	default:
		return len(a.buffer.chunks) > 0
	}
	return true
}

func (a *partitionActor) onDone(c *kit.Context, m Done) {
	if m.delivery == nil || m.delivery != a.delivery {
		c.Log().Warn().Msg("ignoring a Done that does not belong to the current batch")
		return
	}
	a.delivery = nil
	a.commit(c, m.delivery.next, m.Output)
}

func (a *partitionActor) commit(c *kit.Context, next int64, output []producer.Send) {
	then := func(c *kit.Context, err error) {
		if a.committing = false; err != nil {
			a.fail(c, err)
			return
		}
		a.position = next
		c.Parent().Tell(processed{a.claim, next})
	}
	switch {
	case a.transaction != nil:
		a.committing = true
		a.transaction.Commit(c, output, func(r *kmsg.TxnOffsetCommitRequest) {
			p := kmsg.NewTxnOffsetCommitRequestTopicPartition()
			p.Partition, p.Offset = a.partition.Index, next
			if planted.CommitBatchStart {
				p.Offset = a.position
			}
			r.MemberID, r.Generation = a.member, a.epoch
			r.Topics = []kmsg.TxnOffsetCommitRequestTopic{
				{Topic: a.partition.Topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{p}},
			}
		}, then)
	case len(output) > 0:
		then(c, errOutputNeedsTransaction)
	default:
		then(c, nil)
	}
}

// fail stops the actor and its child. The member starts both again from the last commit.
func (a *partitionActor) fail(c *kit.Context, err error) {
	c.Log().Error().Err(err).Msg("restarting the partition from its last commit")
	a.releasing = true
}
