package records

import (
	"container/heap"
	"context"

	"github.com/twmb/franz-go/pkg/kgo"
)

// merged delivers the records of several partitions in order of time. Of the records that are next in their
// partitions it takes the oldest, so that a wrong time cannot change the order within a partition.
type merged struct {
	streams streamHeap // those with a record
	opening []*stream  // those that have not been looked at
	taken   bool       // the first stream has given its record, and was not asked for the next
	from    *partition
	passed  func(offsets int64) // told how far the positions move; may be nil
}

// merge begins to read ranges. The context has to end when no more records are wanted.
func (s *source) merge(ctx context.Context, parts []*partition) *merged {
	m, limits := &merged{}, map[int32]*fetchLimit{}
	for i, part := range parts {
		if limits[part.leader] == nil {
			limits[part.leader] = newFetchLimit(ctx)
		}
		if part.next < part.until {
			m.opening = append(m.opening, s.stream(ctx, part, limits[part.leader], i, len(parts)))
		}
	}
	return m
}

// next returns the next record, nil after the last. It looks no further ahead than it has to: an error comes
// after the records before it.
func (m *merged) next(ctx context.Context) (*kgo.Record, error) {
	for _, opened := range m.opening {
		if more, err := opened.fill(ctx); err != nil {
			return nil, err
		} else if more {
			m.streams = append(m.streams, opened)
		}
	}
	if m.opening != nil {
		m.opening = nil
		heap.Init(&m.streams)
	}
	if m.taken {
		m.taken = false
		more, err := m.streams[0].fill(ctx)
		switch {
		case err != nil:
			return nil, err
		case more:
			heap.Fix(&m.streams, 0)
		default:
			heap.Pop(&m.streams)
		}
	}
	if len(m.streams) == 0 {
		return nil, nil
	}
	first := m.streams[0]
	record := first.records[0]
	first.records = first.records[1:]
	m.from = first.of
	if m.passed != nil {
		m.passed(record.Offset + 1 - first.at)
	}
	first.at = record.Offset + 1
	m.taken = true
	return record, nil
}

// streamHeap orders streams by the timestamp of their next record.
type streamHeap []*stream

func (r streamHeap) Len() int      { return len(r) }
func (r streamHeap) Swap(i, j int) { r[i], r[j] = r[j], r[i] }
func (r streamHeap) Less(i, j int) bool {
	a, b := r[i].records[0], r[j].records[0]
	if order := a.Timestamp.Compare(b.Timestamp); order != 0 {
		return order < 0
	}
	return r[i].rank < r[j].rank
}
func (r *streamHeap) Push(one any) { *r = append(*r, one.(*stream)) }
func (r *streamHeap) Pop() any {
	last := (*r)[len(*r)-1]
	*r = (*r)[:len(*r)-1]
	return last
}
