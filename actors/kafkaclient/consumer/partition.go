package consumer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/producer"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/local/pull"
)

var (
	errOutputNeedsTransaction = errors.New("the child passed records to Done, which needs ExactlyOnce")
	errOutputNeedsProgress    = errors.New("the child passed records to a response that finishes no record")
	errRecordsChanged         = errors.New("the child has changed Batch.Records, and has not finished them all")
	errRetry                  = errors.New("the child has asked for another attempt")
	errRejected               = errors.New("the child has rejected the record")
)

// partitionActor feeds the child of one partition. The package comment has its card.
type partitionActor struct {
	options     *Options
	claim       *claim // only identifies the partition in messages to the member
	partition   kafkaclient.Partition
	origin      origin
	coordinator kafkaclient.Coordinator
	member      string
	epoch       int32
	transaction *producer.Transaction // nil without ExactlyOnce
	producer    kit.Address           // of dead letters without ExactlyOnce; zero before the first

	child      kit.Address
	crash      error // why the child has failed
	buffer     buffer
	position   position  // after the last finished record
	delivery   *delivery // the batch that the child has
	finishing  *delivery // the records that the child has finished, until they are committed
	watching   bool      // a timer will check the age of the delivery
	retries    *retries
	backoff    kit.Restarts // between the attempts that the child asks for
	pausing    bool         // for that backoff
	committing bool         // a transaction is open, or a dead letter is being written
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
		a.onDone(c, &m)
	case epochChanged:
		a.epoch = m.epoch
	case prepare:
		a.preparing = true
	case release:
		a.releasing = true
	case kit.ChildFailed:
		a.onChildFailed(m)
		return
	case kit.Terminated: // overtakes the child's last Done, which has to come first
		c.Self().Tell(kafkaclient.Continuation(func(c *kit.Context) { a.onTerminated(c, m.Who) }))
		return
	case kit.Stopping, kit.Stopped:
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
	case a.position == noPosition:
		a.fetchCommitted(c)
	default:
		a.begin(c, a.position, false)
	}
}

// fetchCommitted reads the committed offset, once no open transaction can change it (KIP-447).
func (a *partitionActor) fetchCommitted(c *kit.Context) {
	kafkaclient.CoordinatorRequest[*kmsg.OffsetFetchResponse]{
		Build: func() kmsg.Request {
			return &kmsg.OffsetFetchRequest{RequireStable: true, Groups: []kmsg.OffsetFetchRequestGroup{{
				Group: a.options.Group, MemberID: &a.member, MemberEpoch: a.epoch,
				Topics: []kmsg.OffsetFetchRequestGroupTopic{
					{Topic: a.partition.Topic, TopicID: a.origin.topic, Partitions: []int32{a.partition.Index}},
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
			p := &r.Groups[0].Topics[0].Partitions[0]
			from, recreated := a.origin.resume(p.Offset, p.LeaderEpoch, p.Metadata)
			a.begin(c, from, recreated)
		},
	}.Send(c, &a.coordinator)
}

func (a *partitionActor) begin(c *kit.Context, from position, recreated bool) {
	a.position, a.buffer.next, a.retries = from, from, a.retries.advanced(from.offset)
	child := a.options.Child(a.partition)
	child.Log = c.Log()
	a.child = c.Spawn("child", child)
	c.Parent().Tell(startFetching{a.claim, from, recreated})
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
		if a.child.IsZero() || a.pausing || !a.deliver(c) {
			return
		}
	}
	if a.committing && a.transaction != nil {
		a.transaction.Flush(c)
	}
}

// deliver sends the next batch, gives up its record, or commits a position that has moved without records. It
// returns false if the buffer is empty.
func (a *partitionActor) deliver(c *kit.Context) bool {
	limit := a.options.MaxRecords
	if freed := a.buffer.fill(limit); freed > 0 {
		c.Parent().Tell(bufferFreed{a.claim, freed})
	}
	if a.retries.failing() {
		limit = a.retries.limit
	}
	records := a.buffer.peek(limit)
	switch {
	case len(records) == 0 && a.buffer.next != a.position:
		a.commit(c, 0, nil, nil)
	case len(records) == 0 && a.buffer.err != nil:
		a.fail(c, a.buffer.err)
	case len(records) == 0:
		return len(a.buffer.chunks) > 0
	case a.retries != nil && a.retries.givenUp != nil && a.retries.offset == records[0].Offset:
		a.commit(c, 1, nil, &deadLetter{records[0], a.retries.attempt() - 1, a.retries.givenUp})
	default:
		a.delivery = describe(records)
		a.delivery.sent = c.Now()
		a.child.Tell(Batch{
			Partition: a.partition, Records: records, Attempt: a.retries.attempt(), delivery: a.delivery,
		})
		if !a.watching {
			a.watchDelivery(c, a.patience())
		}
		if planted.CommitOnDelivery {
			c.Parent().Tell(processed{a.claim, a.buffer.after(len(records)), nil})
		}
	}
	return true
}

func describe(records []pull.Record) *delivery {
	return &delivery{first: records[0].Offset, last: records[len(records)-1].Offset, count: len(records)}
}

func (a *partitionActor) onDone(c *kit.Context, m *Done) {
	d := m.delivery
	if d == nil || d != a.delivery {
		c.Log().Warn().Msg("ignoring a Done that does not belong to the current batch")
		return
	}
	a.delivery = nil
	switch {
	case len(m.Output) > 0 && a.transaction == nil:
		a.fail(c, errOutputNeedsTransaction)
	case m.verdict == finishAll || m.verdict == finishBefore && m.offset > d.last:
		a.finish(c, d, m.Output, nil)
	case !a.buffer.intact(d):
		a.fail(c, errRecordsChanged)
	case m.verdict == retry:
		a.retry(c, d, errRetry, m.delay)
	default:
		a.onPartlyDone(c, d, m)
	}
}

func (a *partitionActor) onPartlyDone(c *kit.Context, d *delivery, m *Done) {
	records := a.buffer.peek(d.count)
	count, found := slices.BinarySearchFunc(records, m.offset, func(r pull.Record, offset int64) int {
		return cmp.Compare(r.Offset, offset)
	})
	rejects := m.verdict == reject
	switch {
	case rejects && !found:
		a.fail(c, fmt.Errorf("the child has rejected offset %d, which is not in its batch", m.offset))
	case rejects && a.options.DeadLetterTopic != "":
		letter := &deadLetter{records[count], a.retries.attempt(), cmp.Or(m.cause, errRejected)}
		a.finish(c, describe(records[:count+1]), m.Output, letter)
	case count > 0:
		a.finish(c, describe(records[:count]), m.Output, nil)
	case len(m.Output) > 0:
		a.fail(c, errOutputNeedsProgress)
	case rejects:
		cause := cmp.Or(m.cause, errRejected)
		a.retry(c, d, fmt.Errorf("%w; the group has no DeadLetterTopic", cause), 0)
	default:
		a.retry(c, d, errRetry, 0)
	}
}

// finish commits the records of d, of which the last is the letter if there is one.
func (a *partitionActor) finish(c *kit.Context, d *delivery, output []producer.Send, letter *deadLetter) {
	a.finishing = d
	a.commit(c, d.count, output, letter)
}

// commit moves the position past count records, after the output and the dead letter are stored.
func (a *partitionActor) commit(c *kit.Context, count int, output []producer.Send, letter *deadLetter) {
	next := a.buffer.after(count)
	if a.transaction == nil && letter == nil {
		a.onCommitted(c, count, next)
		return
	}
	then := func(c *kit.Context, err error) {
		if a.committing = false; err != nil {
			a.onCommitFailed(c, letter, err)
			return
		}
		if letter != nil {
			c.Parent().Tell(deadLettered{a.claim, kafkaclient.MemberEvent{
				Kind: kafkaclient.DeadLettered, Partition: a.partition, Offset: letter.record.Offset,
				Attempt: letter.attempt, Err: letter.cause,
			}})
		}
		a.onCommitted(c, count, next)
	}
	if a.committing = true; a.transaction == nil {
		a.writeDeadLetter(c, letter.send(a.options, a.partition), then)
		return
	}
	if letter != nil {
		output = append(slices.Clip(output), letter.send(a.options, a.partition))
	}
	a.transaction.Commit(c, output, func(r *kmsg.TxnOffsetCommitRequest) {
		p := kmsg.NewTxnOffsetCommitRequestTopicPartition()
		p.Partition, p.Offset, p.LeaderEpoch = a.partition.Index, next.offset, next.epoch
		if planted.CommitBatchStart {
			p.Offset = a.position.offset
		}
		p.Metadata = a.origin.metadata(next.offset)
		r.MemberID, r.Generation = a.member, a.epoch
		r.Topics = []kmsg.TxnOffsetCommitRequestTopic{
			{Topic: a.partition.Topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{p}},
		}
	}, then)
}

func (a *partitionActor) onCommitted(c *kit.Context, count int, next position) {
	if next.offset < a.position.offset { // The log was truncated, so the failed records are gone.
		a.retries = nil
	}
	a.buffer.drop(count)
	a.position, a.retries, a.finishing = next, a.retries.advanced(next.offset), nil
	a.backoff.Healthy()
	c.Parent().Tell(processed{a.claim, next, a.retries})
}
