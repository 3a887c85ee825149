package measure

import (
	"math"
	"math/bits"
	"sync"
	"time"
)

// fine is how many steps lie between a time and its double: percentiles are right to 1.6 %.
const fine = 64

// spread counts times so that percentiles can be told, in little memory however many there are.
type spread struct {
	mu      sync.Mutex
	counts  [64 * fine]int64
	total   int64
	longest time.Duration
}

// add counts a time.
func (s *spread) add(length time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts[step(length)]++
	s.total++
	s.longest = max(s.longest, length)
}

// step returns the index of a time: exact up to fine, then with a fixed number of leading bits.
func step(length time.Duration) int {
	value := uint64(max(length, 0))
	if value < fine {
		return int(value)
	}
	shift := bits.Len64(value) - bits.Len64(fine)
	return shift*fine + int(value>>shift)
}

// upper returns the longest time that a step stands for.
func upper(index int) time.Duration {
	if index < 2*fine {
		return time.Duration(index)
	}
	shift := index/fine - 1
	return time.Duration((uint64(index%fine+fine)+1)<<shift - 1)
}

// percentile returns a time that so many percent were not longer than.
func (s *spread) percentile(percent float64) time.Duration {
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
