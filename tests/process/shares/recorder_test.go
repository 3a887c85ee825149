package shares

import (
	"sync"
	"time"

	"github.com/chronik-go/chronik/tests/harness/shares/history"
)

// recorder collects a history. Its clock begins with it.
type recorder struct {
	mu    sync.Mutex
	begun time.Time
	history.History
	open     map[history.Record]bool // written, and not finished as far as anybody knows
	finished map[history.Record]bool // Consumers may finish a record before its producer has the answer.
}

func newRecorder() *recorder {
	return &recorder{begun: time.Now(), open: map[history.Record]bool{}, finished: map[history.Record]bool{}}
}

func (b *recorder) now() time.Duration { return time.Since(b.begun) }

func (b *recorder) write(records []history.Record, when history.Span) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, record := range records {
		b.Written = append(b.Written, history.Written{Record: record, When: when})
		if !b.finished[record] {
			b.open[record] = true
		}
	}
}

func (b *recorder) deliver(all []history.Delivery) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.Deliveries = append(b.Deliveries, all...)
	for _, h := range all {
		if h.Count >= b.Limit {
			b.finish(h.Record)
		}
	}
}

func (b *recorder) acknowledge(all []history.Acknowledgement) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.Acknowledgements = append(b.Acknowledgements, all...)
	for _, a := range all {
		// A record counts as finished also where the answer was lost: if it is not, it comes again.
		if a.Outcome != history.Refused && (a.Type == history.Accept || a.Type == history.Reject) {
			b.finish(a.Record)
		}
	}
}

func (b *recorder) finish(record history.Record) {
	b.finished[record] = true
	delete(b.open, record)
}

func (b *recorder) fault(consumer string, when history.Span) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.Faults = append(b.Faults, history.Fault{Consumer: consumer, When: when})
}

// written returns how many records have been acknowledged to the producer.
func (b *recorder) written() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.Written)
}

// left returns how many records nobody has finished yet.
func (b *recorder) left() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.open)
}
