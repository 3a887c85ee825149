package measure

import (
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// histogram is a latency histogram of constant size, accurate to 0.1 %. It is safe for concurrent use.
type histogram struct {
	mu     sync.Mutex
	counts *hdrhistogram.Histogram
}

// maxLatency is what any longer latency counts as.
const maxLatency = 24 * time.Hour

func newHistogram() *histogram { return &histogram{counts: hdrhistogram.New(1, int64(maxLatency), 3)} }

// add counts a time.
func (s *histogram) add(length time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.counts.RecordValue(int64(min(max(length, 0), maxLatency))) // It fails only outside this range.
}

// percentile returns the given percentile, from 0 to 100.
func (s *histogram) percentile(percent float64) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Duration(s.counts.ValueAtPercentile(percent))
}
