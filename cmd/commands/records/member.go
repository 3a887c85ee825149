package records

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

const (
	pollTimeout       = time.Second      // after an empty poll, the member checks whether it is done
	unassignedTimeout = 10 * time.Second // a member without an assignment exits after this time
	gracePeriod       = 3 * time.Second  // for the last commit after an interrupt
	leaveTimeout      = time.Second      // for each of the two ways to leave the group
)

// topicPartition identifies a partition.
type topicPartition struct {
	topic  string
	number int32
}

// member reads as a member of a group.
type member struct {
	session  *session.Session
	source   *source
	group    string
	topics   []string
	final    map[topicPartition]int64 // the last record there was at the start; none for an empty partition
	position map[topicPartition]int64 // where the group goes on
	probed   time.Time                // when probe last ended

	mu       sync.Mutex
	assigned map[topicPartition]bool // given by the group
	settled  time.Time               // when the last rebalance ended; zero during a rebalance
}

// asMember consumes as a member of the group, and commits offsets after the records are printed. Delivery is
// at least once.
func (r *Read) asMember(
	s *session.Session, source *source, parts []*partition, from ops.Position, out *output,
) error {
	begin := kgo.NewOffset().AtStart() // for partitions without a position, and not for an expired one
	switch from.Kind {
	case ops.AtEnd:
		begin = kgo.NewOffset().AtEnd()
	case ops.AtTime:
		begin = kgo.NewOffset().AfterMilli(from.Time.UnixMilli())
	case ops.AtOffset:
		return ops.Misuse("--from: an offset does not fit all partitions of a group; " +
			"write start, end or a time, or move the group with group seek")
	}
	m := &member{
		session: s, source: source, group: r.Group, topics: topicsOf(parts),
		final: map[topicPartition]int64{}, position: map[topicPartition]int64{},
		assigned: map[topicPartition]bool{},
	}
	if !r.Follow {
		if err := m.findEnd(parts, from); err != nil {
			return err
		}
	}
	alive, disconnect := context.WithCancel(context.WithoutCancel(s.Context))
	defer disconnect()
	consumer, err := newPoller(s, source, r.isolation(), kgo.WithContext(alive),
		kgo.ConsumerGroup(r.Group), kgo.ConsumeTopics(m.topics...), kgo.ConsumeStartOffset(begin),
		kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(m.given(true)), kgo.OnPartitionsRevoked(m.given(false)),
		kgo.OnPartitionsLost(m.given(false)),
	)
	if err != nil {
		return err
	}
	defer m.leave(consumer.client)
	return m.consume(r, consumer, out)
}

func (m *member) consume(r *Read, consumer *poller, out *output) error {
	s, client := m.session, consumer.client
	for last, looked := time.Now(), time.Now(); !out.full(); client.AllowRebalance() {
		records, err := consumer.poll(s.Context, pollTimeout)
		if err != nil {
			return err
		}
		if len(records) > 0 {
			last = time.Now()
		}
		if err := m.print(client, records, r.Follow, out); err != nil {
			return err
		}
		if r.Follow && time.Since(looked) >= metadataInterval {
			looked = time.Now()
			client.AddConsumeTopics(m.source.matching(s.Context, r.Topics)...)
		}
		if r.Follow {
			continue
		}
		if finished, err := m.finished(len(records) == 0, time.Since(last)); finished || err != nil {
			return err
		}
	}
	return nil
}

// leave leaves the group within a short time. The consumer does not leave before a rebalance has ended, which
// can take a minute, so another client then removes the member. If that fails too, its session times out.
func (m *member) leave(client *kgo.Client) {
	client.AllowRebalance() // or leaving the group would wait for it
	id, _ := client.GroupMetadata()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(m.session.Context), 2*leaveTimeout)
	defer cancel()
	byItself, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	if client.LeaveGroupContext(byItself) == nil || id == "" {
		return
	}
	request := kmsg.NewPtrLeaveGroupRequest()
	request.Group, request.MemberID = m.group, id
	request.Members = []kmsg.LeaveGroupRequestMember{{MemberID: id}}
	if _, err := request.RequestWith(ctx, m.source.client); err != nil {
		m.session.Note("warning: group %s keeps this reader until its session times out: %v",
			show.Text(m.group), err)
	}
}

// given returns the rebalance callback for assigned or for revoked partitions. It is also called for an empty
// assignment.
func (m *member) given(assigned bool) func(context.Context, *kgo.Client, map[string][]int32) {
	return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.settled = (time.Time{}); assigned {
			m.settled = time.Now()
		}
		for topic, numbers := range partitions {
			for _, number := range numbers {
				if assigned {
					m.assigned[topicPartition{topic, number}] = true
				} else {
					delete(m.assigned, topicPartition{topic, number})
				}
			}
		}
	}
}

// findEnd notes the last record of each partition, and where the group begins if it has no position.
func (m *member) findEnd(parts []*partition, from ops.Position) error {
	ctx := m.session.Context
	if err := m.source.limit(ctx, parts, ops.Position{Kind: ops.AtStart}, ops.Position{}); err != nil {
		return err
	}
	for _, part := range parts {
		if err := m.source.widen(ctx, part, 1); err != nil {
			return err
		}
		for records := m.source.merge(ctx, []*partition{part}); ; {
			record, err := records.next(ctx)
			if err != nil {
				return err
			}
			if record == nil {
				break
			}
			m.final[topicPartition{part.topic, part.number}] = record.Offset
		}
	}
	if err := m.source.limit(ctx, parts, from, ops.Position{}); err != nil {
		return err
	}
	for _, part := range parts {
		m.position[topicPartition{part.topic, part.number}] = part.next
	}
	return m.refreshOffsets()
}

// refreshOffsets fetches the group's committed offsets, which other members advance too.
func (m *member) refreshOffsets() error {
	committed, err := m.source.admin.FetchOffsetsForTopics(m.session.Context, m.group, m.topics...)
	if err != nil {
		return err
	}
	for _, one := range committed.Sorted() {
		if one.Err != nil {
			return one.Err
		}
		if one.At >= 0 {
			m.position[topicPartition{one.Topic, one.Partition}] = one.At
		}
	}
	starts, _ := m.source.admin.ListStartOffsets(m.session.Context, m.topics...) // who is silent is asked again
	starts.Each(func(one kadm.ListedOffset) {
		if at := (topicPartition{one.Topic, one.Partition}); one.Err == nil {
			m.position[at] = max(m.position[at], one.Offset) // nobody will read what has expired
		}
	})
	return nil
}

// print prints records and commits them. Without follow it leaves those that came after the start.
func (m *member) print(client *kgo.Client, records []*kgo.Record, follow bool, out *output) error {
	var printed []*kgo.Record
	var failed error
	for _, record := range records {
		at := topicPartition{record.Topic, record.Partition}
		if failed = m.session.Context.Err(); failed != nil || out.full() {
			break
		}
		if final, there := m.final[at]; !follow && (!there || record.Offset > final) {
			m.position[at] = record.Offset // all that was there has been read
			continue
		}
		if failed = out.take(record); failed != nil {
			break
		}
		m.position[at] = record.Offset + 1
		printed = append(printed, record)
	}
	if len(printed) == 0 {
		return failed
	}
	if err := out.flush(); err != nil { // It is unknown which of the records have arrived.
		return err
	}
	err := m.commit(client, printed)
	if follow && isFenced(err) {
		m.session.Note("group %s went on without this reader for a while: some records may come again",
			show.Text(m.group))
		return failed
	}
	if errors.Is(err, context.Canceled) { // Nothing is printed for an error that wraps an interrupt.
		err = ops.ErrNoAnswer
	}
	if err != nil {
		return fmt.Errorf("the last records were written out but not committed, and will come again: %w", err)
	}
	return failed
}

// commit commits the offsets of printed records. It waits for a rebalance, which can take long if a member
// has died without leaving the group.
func (m *member) commit(client *kgo.Client, printed []*kgo.Record) error {
	ctx, cancel := withGracePeriod(m.session.Context, gracePeriod)
	defer cancel()
	return client.CommitRecords(ctx, printed...)
}

// withGracePeriod returns a context that ends some time after command does.
func withGracePeriod(command context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(command))
	stop := context.AfterFunc(command, func() { time.AfterFunc(grace, cancel) })
	return ctx, func() {
		stop()
		cancel()
	}
}

// finished reports whether this member has read all of its assigned ranges.
func (m *member) finished(idle bool, since time.Duration) (bool, error) {
	if idle {
		if err := m.refreshOffsets(); err != nil {
			return false, err
		}
	}
	m.mu.Lock()
	assigned, settled := slices.Collect(maps.Keys(m.assigned)), m.settled
	m.mu.Unlock()
	if len(assigned) == 0 {
		// A group that waits for a member which has ended without a word lets nobody in for a while.
		others := !settled.IsZero() && min(since, time.Since(settled)) > unassignedTimeout
		if others {
			m.session.Note("the other members of group %s read all partitions", show.Text(m.group))
		}
		return others, nil
	}
	for _, one := range assigned {
		if final, there := m.final[one]; there && m.position[one] <= final {
			if since > stallTimeout && time.Since(m.probed) > since/2 {
				return false, m.probe(one)
			}
			return false, nil
		}
	}
	return true, nil
}

// probe reads the next record of a partition from which the consumer gets none, and returns the cause if that
// fails too. The consumer does not report a leader that it cannot reach.
func (m *member) probe(at topicPartition) error {
	ctx, cancel := context.WithCancel(m.session.Context)
	defer cancel()
	parts, err := m.source.find(ctx, []string{at.topic}, []int32{at.number})
	if err != nil {
		return err
	}
	parts[0].next, parts[0].until = m.position[at], m.final[at]+1
	record, err := m.source.merge(ctx, parts).next(ctx)
	if record == nil && err == nil { // Compaction has removed the rest meanwhile.
		m.position[at] = parts[0].until
	}
	m.probed = time.Now()
	return err
}
