package partition

import (
	"sync/atomic"
	"time"
)

// usage counts what clients do with one replica.
type usage struct {
	bytesIn, recordsIn, bytesOut, recordsOut atomic.Int64
	// produces has the number of produce requests above the sum of their microseconds, so that a request costs
	// one atomic addition. It may wrap, since only the difference between two readings is used.
	produces atomic.Uint64
}

// latencyBits is how many low bits of usage.produces hold microseconds.
const latencyBits = 40

// Usage is a reading of the counters of a replica, which start at 0 with the Replica.
type Usage struct {
	BytesIn, RecordsIn, BytesOut, RecordsOut int64

	produces uint64
}

// Usage returns what clients have written to a replica as the leader, and have read from it.
func (r *Replica) Usage() Usage {
	u := &r.usage
	return Usage{u.bytesIn.Load(), u.recordsIn.Load(), u.bytesOut.Load(), u.recordsOut.Load(), u.produces.Load()}
}

// CountProduce counts a produce request and its latency.
func (r *Replica) CountProduce(took time.Duration) {
	r.usage.produces.Add(1<<latencyBits + uint64(max(took.Microseconds(), 0)))
}

// ProducesSince returns the number of produce requests since a recent reading, and their total latency.
func (u Usage) ProducesSince(before Usage) (count int64, latency time.Duration) {
	both := u.produces - before.produces
	return int64(both >> latencyBits), time.Duration(both&(1<<latencyBits-1)) * time.Microsecond
}
