package chunks

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/coordinator"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// This file has the steps of a cut on one node. cut.go of package jobs explains their order.

// limitCompaction includes the followers, since any of them may lead before the records are saved.
func (l *Leader) limitCompaction(r *Limit) {
	until, wanted := int64(0), map[manifest.TopicID]bool{}
	if r.For > 0 {
		until = l.env.Now().Add(r.For).UnixMilli()
	}
	l.sampled.Clear()
	for _, id := range r.Topics {
		wanted[id] = true
	}
	l.env.Replicas.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if wanted[manifest.TopicID(topic.ID)] && replica != nil && replica.Log() != nil {
				replica.Log().LimitCompaction(until)
			}
		}
		return true
	})
}

func (l *Leader) hold(ctx context.Context, r *Hold) ([]coordinator.Holder, error) {
	hold := coordinator.Hold{ID: r.ID, For: r.For, Ignore: map[transaction.TopicPartition]bool{}}
	for _, ignored := range r.Ignore {
		hold.Ignore[ignored] = true
	}
	return l.askCoordinators(ctx, hold)
}

func (l *Leader) release(ctx context.Context, id uint64) ([]coordinator.Holder, error) {
	return l.askCoordinators(ctx, coordinator.Release{ID: id})
}

// refusals has the reasons behind the codes of coordinator.Hold and coordinator.Release.
var refusals = map[protocol.Code]string{
	protocol.ConcurrentTransactions: "another backup is taking its cut",
	protocol.NotEnoughReplicas:      "a partition has failed to write the marker of a committed transaction",
	protocol.RequestTimedOut:        "the commits of transactions were released before the cut was complete",
}

// askCoordinators sends a request to all transaction coordinators of this node, and returns their results.
// It ends at the first refusal.
func (l *Leader) askCoordinators(ctx context.Context, body any) (holders []coordinator.Holder, err error) {
	listed, err := link.Await[coordinatorkit.Listed](ctx, func(replyTo kit.Address) {
		l.env.Transactions.Tell(coordinatorkit.List{ReplyTo: replyTo})
	})
	if err = errors.Join(err, listed.Err); err != nil {
		return nil, err
	}
	answers, replyTo := replies[coordinatorkit.Answered](len(listed.Coordinators))
	for _, address := range listed.Coordinators {
		address.Call(replyTo, 0, func(to kit.Address) kit.Request {
			return coordinator.Ask{Body: body, ReplyTo: to}
		})
	}
	for range listed.Coordinators {
		select {
		case answer := <-answers:
			if reason, known := refusals[answer.Code]; known {
				return nil, errors.New(reason)
			}
			if answer.Code != protocol.None {
				return nil, fmt.Errorf("a transaction coordinator answers %s", answer.Code)
			}
			holders = append(holders, answer.Result.(coordinator.Holder))
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return holders, nil
}

// replies returns an address whose first count messages of type T arrive in the channel.
func replies[T any](count int) (<-chan T, kit.Address) {
	received := make(chan T, count)
	return received, kit.AddressFor("backup", func(message any) {
		if reply, is := message.(T); is {
			select {
			case received <- reply:
			default: // This is a second reply, for an actor that has failed.
			}
		}
	})
}

// sample runs while commits are held, so it waits for nothing.
func (l *Leader) sample(partitions []Partition) []Sample {
	samples := make([]Sample, len(partitions))
	for i, p := range partitions {
		led, err := l.leaderView(p)
		if err != nil {
			samples[i].Error = err.Error()
			continue
		}
		if l.prefix != nil {
			l.sampled.Store(p, sampledLog{led.log, led.view, led.state.Epoch})
		}
		s := &samples[i]
		s.Group, s.Epoch = led.state.Group, led.state.Epoch
		s.Start, s.End = int64(led.view.Start()), int64(led.view.End())
		led.view.EachOpen(func(producer int64, first protocol.Offset) {
			s.Open = append(s.Open, manifest.OpenTransaction{Producer: producer, First: int64(first)})
		})
	}
	return samples
}

// sampledLog is a log as it was at its last sample.
type sampledLog struct {
	log   *partitionlog.Log
	view  *partitionlog.View
	epoch int32 // After this one, another leader may have given the sample of the cut.
}

// viewAtCut returns the view of the last sample if the log start has moved since, and else the present one.
// Kafka Streams deletes records as soon as it has committed their offsets, but at the cut they were unread.
func (l *Leader) viewAtCut(p Partition, led *leaderLog, compaction partitionlog.CompactionState,
) *partitionlog.View {
	stored, _ := l.sampled.Load(p)
	sampled, _ := stored.(sampledLog)
	if sampled.log == led.log && sampled.epoch == led.state.Epoch && sampled.view.Start() < led.view.Start() &&
		!led.replica.Config().Tiered && compaction.Mapped <= sampled.view.LastStable() {
		return sampled.view
	}
	return led.view
}

// findTransaction reports whether a new partition may have records of a transaction that was not aborted. It
// reads as much as one chunk has.
func (l *Leader) findTransaction(p Partition) (bool, error) {
	led, err := l.leaderView(p)
	if err != nil {
		return false, err
	}
	if led.view.LocalStart() > 0 || led.view.Size() > TargetBytes {
		return true, nil
	}
	for next, end := protocol.Offset(0), led.view.End(); next < end; {
		found, _, err := led.read(next, end, TargetBytes)
		if err != nil || slices.ContainsFunc(found.committed, batch.Batch.IsTransactional) {
			return true, err
		}
		next = found.next
	}
	return false, nil
}

// compare fails if a replica on this node may have led its partition in a later epoch than a sample has.
func (l *Leader) compare(samples []Confirm) error {
	for _, s := range samples {
		replica := l.env.Replicas.LookupID([16]byte(s.Topic), s.Index)
		if replica != nil && (uint64(replica.Group) != s.Group || int32(replica.Leadership().Epoch) != s.Epoch) {
			return fmt.Errorf("%s is in another leader epoch", replica.Name())
		}
	}
	return nil
}

// confirm has a quorum of each partition confirm that no other leader has had a longer log than its sample.
func (l *Leader) confirm(ctx context.Context, samples []Confirm) error {
	answers, replyTo := replies[group.Proposed](len(samples))
	for _, s := range samples {
		replica := l.env.Replicas.LookupID([16]byte(s.Topic), s.Index)
		if replica == nil {
			return errNotLeader
		}
		confirm := group.Confirm{Term: uint64(s.Epoch)}
		group.Call(replica.Core, 0, group.Propose{Request: confirm, ReplyTo: replyTo, Group: wal.GroupID(s.Group)})
	}
	for range samples {
		select {
		case answer := <-answers:
			if answer.Err != nil {
				return fmt.Errorf("confirm the leader of a partition: %w", answer.Err)
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
