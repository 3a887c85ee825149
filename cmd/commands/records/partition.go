package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// source reads records from a cluster.
type source struct {
	client    *kgo.Client
	admin     *kadm.Client // the same, for questions
	committed bool         // leave out what no transaction has committed
	times     timeRange    // leave out what has another time

	skippedOlder atomic.Bool // A record in a range was left out because it is too old.

	note  func(format string, values ...any) // It prints a remark, and may be nil.
	mu    sync.Mutex
	noted []string                // The formats that noteDelay has printed.
	ids   map[string]kadm.TopicID // It has the first id that each topic was seen with.

	lost error // The command fails with it, once it has read all the rest.
}

// noteDelay tells the user why the read makes no progress, once for each format. Any goroutine may call it.
func (s *source) noteDelay(format string, values ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.note != nil && !slices.Contains(s.noted, format) {
		s.noted = append(s.noted, format)
		s.note(format, values...)
	}
}

func (s *source) noteRetry(partition string, err error) {
	s.noteDelay("cannot read %s, retrying for %s: %v", partition, retryTimeout, withHint(err))
}

// noteLoss tells the user that a partition no longer has records which the consumer has passed.
func (s *source) noteLoss(loss *kgo.ErrDataLoss) {
	s.lost = errors.New("the cluster has lost records that were read before; the others are printed")
	if s.note != nil {
		s.note("warning: %s-%d has lost the records from offset %d to %d, and is read on after them",
			loss.Topic, loss.Partition, loss.ResetTo, loss.ConsumedTo-1)
	}
}

// watchOffsets reports a long wait for offsets until the timer is stopped. The client retries their errors.
func (s *source) watchOffsets() *time.Timer {
	return time.AfterFunc(silentWait, func() {
		s.noteDelay("waiting for offsets: a leader is missing or slow, or cannot read its disk or the bucket")
	})
}

// partition is a range of offsets that is to be read: from next up to, but not with, until.
type partition struct {
	topic  string
	id     kadm.TopicID // zero if the cluster has none
	number int32
	leader int32

	next, until int64
}

func (p *partition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.number) }

// find returns the wanted partitions of topics, or all if none are named.
func (s *source) find(ctx context.Context, topics []string, wanted []int32) ([]*partition, error) {
	found, err := s.admin.ListTopicsWithInternal(ctx, topics...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", strings.Join(topics, ", "), err)
	}
	var parts []*partition
	for _, name := range slices.Compact(slices.Sorted(slices.Values(topics))) {
		topic := found[name]
		switch {
		case errors.Is(topic.Err, kerr.UnknownTopicOrPartition), topic.Err == nil && len(topic.Partitions) == 0:
			return nil, fmt.Errorf("there is no topic %q: chronik-server topic list shows all", name)
		case topic.Err != nil:
			return nil, fmt.Errorf("topic %q: %w", name, topic.Err)
		}
		s.firstID(name, topic.ID)
		for _, number := range wanted {
			if _, there := topic.Partitions[number]; !there {
				return nil, ops.Misuse("topic %q has no partition %d, only 0 to %d",
					name, number, len(topic.Partitions)-1)
			}
		}
		for _, one := range topic.Partitions.Sorted() {
			if len(wanted) == 0 || slices.Contains(wanted, one.Partition) {
				parts = append(parts, &partition{topic: name, id: topic.ID, number: one.Partition, leader: one.Leader})
			}
		}
	}
	return parts, nil
}

// firstID returns the id that a topic had when the read first saw it.
func (s *source) firstID(topic string, now kadm.TopicID) kadm.TopicID {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ids == nil {
		s.ids = map[string]kadm.TopicID{}
	}
	s.ids[topic] = cmp.Or(s.ids[topic], now)
	return s.ids[topic]
}

// isReplaced reports whether a fetch has failed with err because another topic has the name now.
func (s *source) isReplaced(ctx context.Context, topic string, err error) bool {
	if !errors.Is(err, kerr.UnknownTopicID) && !errors.Is(err, kerr.InconsistentTopicID) {
		return false
	}
	found, err := s.admin.ListTopicsWithInternal(ctx, topic)
	now, there := found[topic]
	return err == nil && there && now.Err == nil && s.firstID(topic, now.ID) != now.ID
}

func replaced(topic string) error {
	return fmt.Errorf("topic %q was deleted and created again during the read; repeat the command to read "+
		"the new one", topic)
}

// limit sets the offset range of each partition. Offsets outside the log are clamped to it. A time ends no
// range: see timeRange.
func (s *source) limit(ctx context.Context, parts []*partition, from, to ops.Position) error {
	defer s.watchOffsets().Stop()
	topics := topicsOf(parts)
	first, err := s.admin.ListStartOffsets(ctx, topics...)
	if err != nil {
		return err
	}
	list := s.admin.ListEndOffsets
	if s.committed {
		list = s.admin.ListCommittedOffsets
	}
	end, err := list(ctx, topics...)
	if err != nil {
		return err
	}
	logEnd := end
	if s.committed && (from.Kind == ops.AtOffset || from.Kind == ops.AtTime) {
		// The range may begin behind an open transaction. It is empty then, and --follow goes on from there.
		if logEnd, err = s.admin.ListEndOffsets(ctx, topics...); err != nil {
			return err
		}
	}
	begins, err := s.locate(ctx, topics, from)
	if err != nil {
		return err
	}
	if to.Kind == ops.AtTime {
		to = ops.Position{Kind: ops.AtEnd}
	}
	ends, err := s.locate(ctx, topics, to)
	if err != nil {
		return err
	}
	for _, part := range parts {
		low, lowErr := at(first, part)
		high, highErr := at(end, part)
		begin, beginErr := begins(part, low, high)
		stop, stopErr := ends(part, high, high)
		latest, latestErr := at(logEnd, part)
		if err := errors.Join(lowErr, cmp.Or(highErr, latestErr), beginErr, stopErr); err != nil {
			return err
		}
		part.next = min(max(begin, low), latest)
		part.until = max(min(stop, high), part.next)
	}
	return nil
}

// locate returns a function that resolves a position to an offset in a partition.
func (s *source) locate(ctx context.Context, topics []string, where ops.Position) (
	func(part *partition, usual, end int64) (int64, error), error,
) {
	if where.Kind == ops.AtTime {
		offsets, err := s.admin.ListOffsetsAfterMilli(ctx, where.Time.UnixMilli(), topics...)
		if err != nil {
			return nil, err
		}
		return func(part *partition, _, _ int64) (int64, error) { return at(offsets, part) }, nil
	}
	return func(_ *partition, usual, end int64) (int64, error) {
		switch where.Kind {
		case ops.AtStart:
			return 0, nil
		case ops.AtEnd:
			return end, nil
		case ops.AtOffset:
			return where.Offset, nil
		}
		return usual, nil
	}, nil
}

// at returns the offset that was listed for a partition.
func at(offsets kadm.ListedOffsets, part *partition) (int64, error) {
	listed, there := offsets.Lookup(part.topic, part.number)
	switch {
	case !there:
		return 0, fmt.Errorf("%s: the cluster does not say which offsets it has; is its leader running?", part)
	case listed.Err != nil:
		return 0, fmt.Errorf("%s: %w", part, withHint(listed.Err))
	}
	return listed.Offset, nil
}

func topicsOf(parts []*partition) []string {
	var names []string
	for _, part := range parts {
		names = append(names, part.topic)
	}
	return slices.Compact(names)
}

// total is how many offsets there are to pass.
func total(parts []*partition) int64 {
	sum := int64(0)
	for _, part := range parts {
		sum += part.until - part.next
	}
	return sum
}
