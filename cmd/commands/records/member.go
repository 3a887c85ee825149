package records

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/admin/client/show"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

const (
	quiet      = time.Second      // without records, a member asks whether there is anything left
	aloneFor   = 10 * time.Second // without partitions, it leaves them to the other members
	goodbyeFor = 5 * time.Second  // for the last commit of a command that was ended
)

// slot is a partition as a key.
type slot struct {
	topic  string
	number int32
}

// member reads as a member of a group.
type member struct {
	session  *session.Session
	source   *source
	group    string
	topics   []string
	final    map[slot]int64 // the last record there was at the start; none for an empty partition
	position map[slot]int64 // where the group goes on
	probed   time.Time      // when probe last ended

	mu      sync.Mutex
	mine    map[slot]bool // given by the group
	settled time.Time     // when it last shared out the partitions; zero while it does that
}

// asMember prints what the group has not read, and commits it once it was printed: what is cut off in between
// is printed again.
func (r *Read) asMember(
	s *session.Session, source *source, parts []*partition, from place, out *output,
) error {
	begin := kgo.NewOffset().AtStart() // for partitions without a position, and not for an expired one
	switch from.kind {
	case atEnd:
		begin = kgo.NewOffset().AtEnd()
	case atTime:
		begin = kgo.NewOffset().AfterMilli(from.time.UnixMilli())
	case atOffset:
		return ops.Misuse("--from: an offset does not fit all partitions of a group; " +
			"write start, end or a time, or move the group with group seek")
	}
	m := &member{
		session: s, source: source, group: r.Group, topics: topicsOf(parts),
		final: map[slot]int64{}, position: map[slot]int64{}, mine: map[slot]bool{},
	}
	if !r.Follow {
		if err := m.findEnd(parts, from); err != nil {
			return err
		}
	}
	client, err := s.Client(append(consuming(), r.isolation(),
		kgo.ConsumerGroup(r.Group), kgo.ConsumeTopics(m.topics...), kgo.ConsumeStartOffset(begin),
		kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(m.given(true)), kgo.OnPartitionsRevoked(m.given(false)),
		kgo.OnPartitionsLost(m.given(false)),
	)...)
	if err != nil {
		return err
	}
	defer client.AllowRebalance() // or leaving the group would wait for it
	consumer := newPoller(client)
	for last := time.Now(); !out.full(); client.AllowRebalance() {
		records, err := consumer.poll(s.Context, quiet)
		if err != nil {
			return err
		}
		if len(records) > 0 {
			last = time.Now()
		}
		if err := m.print(client, records, r.Follow, out); err != nil {
			return err
		}
		if r.Follow {
			continue
		}
		if over, err := m.over(len(records) == 0, time.Since(last)); over || err != nil {
			return err
		}
	}
	return nil
}

// given notes which partitions the group gives to this member or takes from it. It is told of an empty share
// too.
func (m *member) given(mine bool) func(context.Context, *kgo.Client, map[string][]int32) {
	return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.settled = (time.Time{}); mine {
			m.settled = time.Now()
		}
		for topic, numbers := range partitions {
			for _, number := range numbers {
				if mine {
					m.mine[slot{topic, number}] = true
				} else {
					delete(m.mine, slot{topic, number})
				}
			}
		}
	}
}

// findEnd notes the last record of each partition, and where the group begins if it has no position.
func (m *member) findEnd(parts []*partition, from place) error {
	ctx := m.session.Context
	if err := m.source.limit(ctx, parts, place{kind: atStart}, place{}); err != nil {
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
			m.final[slot{part.topic, part.number}] = record.Offset
		}
	}
	if err := m.source.limit(ctx, parts, from, place{}); err != nil {
		return err
	}
	for _, part := range parts {
		m.position[slot{part.topic, part.number}] = part.next
	}
	return m.ask()
}

// ask notes the positions of the group. Other members move them too.
func (m *member) ask() error {
	committed, err := m.source.admin.FetchOffsetsForTopics(m.session.Context, m.group, m.topics...)
	if err != nil {
		return err
	}
	for _, one := range committed.Sorted() {
		if one.Err != nil {
			return one.Err
		}
		if one.At >= 0 {
			m.position[slot{one.Topic, one.Partition}] = one.At
		}
	}
	starts, _ := m.source.admin.ListStartOffsets(m.session.Context, m.topics...) // who is silent is asked again
	starts.Each(func(one kadm.ListedOffset) {
		if at := (slot{one.Topic, one.Partition}); one.Err == nil {
			m.position[at] = max(m.position[at], one.Offset) // nobody will read what has expired
		}
	})
	return nil
}

// print prints records and commits them. Without follow it leaves those that came after the start.
func (m *member) print(client *kgo.Client, records []*kgo.Record, follow bool, out *output) error {
	var printed []*kgo.Record
	for _, record := range records {
		at := slot{record.Topic, record.Partition}
		if out.full() {
			break
		}
		if final, there := m.final[at]; !follow && (!there || record.Offset > final) {
			m.position[at] = record.Offset // all that was there has been read
			continue
		}
		if err := out.take(record); err != nil {
			return err
		}
		m.position[at] = record.Offset + 1
		printed = append(printed, record)
	}
	if len(printed) == 0 {
		return nil
	}
	if err := out.flush(); err != nil {
		return err
	}
	err := m.commit(client, printed)
	if follow && expelled(err) {
		m.session.Note("group %s went on without this reader for a while: some records may come again",
			show.Text(m.group))
		return nil
	}
	return err
}

// commit notes that records were printed. It waits while the group shares out its partitions, which can take
// long if a member has ended without a word.
func (m *member) commit(client *kgo.Client, printed []*kgo.Record) error {
	ctx, cancel := outliving(m.session.Context)
	defer cancel()
	return client.CommitRecords(ctx, printed...)
}

// outliving returns a context that ends a little after another one.
func outliving(command context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(command))
	stop := context.AfterFunc(command, func() { time.AfterFunc(goodbyeFor, cancel) })
	return ctx, func() {
		stop()
		cancel()
	}
}

// over tells whether this member has read all it was given.
func (m *member) over(idle bool, since time.Duration) (bool, error) {
	if idle {
		if err := m.ask(); err != nil {
			return false, err
		}
	}
	m.mu.Lock()
	mine, settled := slices.Collect(maps.Keys(m.mine)), m.settled
	m.mu.Unlock()
	if len(mine) == 0 {
		// A group that waits for a member which has ended without a word lets nobody in for a while.
		others := !settled.IsZero() && min(since, time.Since(settled)) > aloneFor
		if others {
			m.session.Note("the other members of group %s read all partitions", show.Text(m.group))
		}
		return others, nil
	}
	for _, one := range mine {
		if final, there := m.final[one]; there && m.position[one] <= final {
			if since > mostSilent && time.Since(m.probed) > since/2 {
				return false, m.probe(one)
			}
			return false, nil
		}
	}
	return true, nil
}

// probe reads the next record of a partition from which the consumer gets none, and returns the cause if that
// fails too. The consumer does not report a leader that it cannot reach.
func (m *member) probe(at slot) error {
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
