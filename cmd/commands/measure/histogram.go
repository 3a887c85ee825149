package measure

import (
	"math"
	"math/bits"
	"sync"
	"time"
)

// subBuckets is the number of buckets per power of two, which makes percentiles accurate to 1.6 %.
const subBuckets = 64

// histogram is a log-linear latency histogram of constant size.
type histogram struct {
	mu      sync.Mutex
	counts  [64 * subBuckets]int64
	total   int64
	longest time.Duration
}

// add counts a time.
func (s *histogram) add(length time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts[bucketOf(length)]++
	s.total++
	s.longest = max(s.longest, length)
}

// bucketOf returns the bucket index of a duration: exact below subBuckets, and then by its leading bits.
func bucketOf(length time.Duration) int {
	value := uint64(max(length, 0))
	if value < subBuckets {
		return int(value)
	}
	shift := bits.Len64(value) - bits.Len64(subBuckets)
	return shift*subBuckets + int(value>>shift)
}

// upper returns the longest duration in a bucket.
func upper(index int) time.Duration {
	if index < 2*subBuckets {
		return time.Duration(index)
	}
	shift := index/subBuckets - 1
	return time.Duration((uint64(index%subBuckets+subBuckets)+1)<<shift - 1)
}

// percentile returns an upper bound of the given percentile, from 0 to 100.
func (s *histogram) percentile(percent float64) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	left := int64(math.Ceil(float64(s.total) * percent / 100))
	for index, count := range s.counts {
		if left -= count; left <= 0 && count > 0 {
			return min(upper(index), s.longest)
		}
	}
	return s.longest
}
