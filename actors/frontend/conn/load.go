package conn

import (
	"math/bits"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// LatencyBuckets is the size of the histogram of produce latencies. It has two buckets for each power of two,
// up to 34 s. The buckets of the Prometheus metric grow by a factor of four, too much for a percentile.
const LatencyBuckets = 40

// latencyShift is the binary logarithm of the histogram's unit in nanoseconds.
const latencyShift = 15

// Load has the totals of the clients' requests since the broker started.
type Load struct {
	Requests       int64 // without those of the console
	Produces       int64
	ProduceSeconds float64
	Latencies      [LatencyBuckets]int64 // produce requests by latency; see LatencyBound
}

// Load returns the current totals. Any goroutine may call it.
func (m *Metrics) Load() Load {
	load := Load{Requests: m.clientAnswers.Load()}
	load.Produces, load.ProduceSeconds = timesOf(m.seconds[kmsg.Produce])
	for i := range load.Latencies {
		load.Latencies[i] = m.produces[i].Load()
	}
	return load
}

// LatencyBound returns the lowest latency of a bucket. The last bucket also counts all higher latencies.
func LatencyBound(bucket int) time.Duration {
	if bucket < 2 {
		return time.Duration(bucket) << latencyShift
	}
	return time.Duration(2+bucket%2) << (bucket/2 - 1 + latencyShift)
}

func latencyBucket(took time.Duration) int {
	units := uint64(max(took, 0)) >> latencyShift
	shift := max(bits.Len64(units)-2, 0)
	return min(2*shift+int(units>>shift), LatencyBuckets-1)
}

// LatencySampler follows the latency of produce requests, without allocations. The zero value is ready for
// use.
type LatencySampler struct{ seen [LatencyBuckets]int64 }

// Take returns the approximate mean latency since its last call, or 0 if there was no request.
func (s *LatencySampler) Take(m *Metrics) time.Duration {
	var count, sum int64
	for bucket := range s.seen {
		added := m.produces[bucket].Load() - s.seen[bucket]
		s.seen[bucket] += added
		count, sum = count+added, sum+added*int64(LatencyBound(bucket+1))
	}
	return time.Duration(sum / max(count, 1))
}
