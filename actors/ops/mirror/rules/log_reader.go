package rules

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Fetch reads a partition from an offset on, with the isolation level read_committed. next is the offset at
// which the log continues. If that is later than from, the records before it were deleted, and none come.
type Fetch = func(from protocol.Offset) (
	records []byte, aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction,
	next protocol.Offset, err error,
)

// LogReader iterates over the committed records of a partition.
type LogReader struct {
	fetch Fetch
	next  protocol.Offset
	until protocol.Offset
	start protocol.Offset // What is before it has been deleted.
	queue []batch.Batch
	left  []entry // They are the rest of a batch that was taken apart.
}

// maxIdleFetches is how many fetches in a row may bring nothing before a LogReader fails.
const maxIdleFetches = 100

// NewLogReader returns a reader for the offsets [from, until) of a partition.
func NewLogReader(fetch Fetch, from, until protocol.Offset) *LogReader {
	return &LogReader{fetch: fetch, next: from, until: until}
}

// Head returns the next batch with committed records, nil after the last one.
func (r *LogReader) Head() (batch.Batch, error) {
	for idle := 0; len(r.queue) == 0 && r.next < r.until; {
		records, aborted, next, err := r.fetch(r.next)
		if err != nil {
			return nil, err
		}
		if next > r.next {
			r.next, r.start = next, next
			continue
		}
		before := r.next
		if err := r.enqueue(records, aborted); err != nil {
			return nil, err
		}
		if idle++; r.next > before {
			idle = 0
		} else if idle > maxIdleFetches {
			return nil, fmt.Errorf("nothing comes from offset %d on", r.next)
		}
	}
	if len(r.queue) == 0 || r.queue[0].BaseOffset() >= r.until {
		return nil, nil
	}
	return r.queue[0], nil
}

// All yields the remaining batches with committed records. An error is the last thing that it yields.
func (r *LogReader) All(yield func(batch.Batch, error) bool) {
	for {
		b, err := r.Head()
		if b == nil && err == nil || !yield(b, err) || err != nil {
			return
		}
		r.queue = r.queue[1:]
	}
}

// enqueue takes the batches of a fetch that have committed records, and advances past the last batch.
func (r *LogReader) enqueue(
	records []byte, aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction,
) error {
	w := NewRewriter(r.next)
	err := w.each(records, aborted, func(b batch.Batch) error {
		r.queue = append(r.queue, b)
		return nil
	})
	r.next = w.Seen
	return err
}
