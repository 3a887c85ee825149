package walactor

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/storage/pace"
)

// Latency measures the time from Append.Sent until the append is durable, once for each frame. It is safe for
// concurrent use.
type Latency struct {
	// Appends also gets each measurement, for background work to yield to. It may be nil.
	Appends *pace.Meter

	least atomic.Int64 // nanoseconds; 0 without a frame
}

// Take returns the lowest latency since its last call, or 0 if nothing was written. The lowest one describes
// the disk, while a mean would mostly describe the load.
func (l *Latency) Take() time.Duration { return time.Duration(l.least.Swap(0)) }

// latencyBytes is the frame size for which Latency is given, so that large frames do not look slow.
const latencyBytes = 256 << 10

// noteLatency measures the frames that are about to be acknowledged.
func (a *walActor) noteLatency(c *kit.Context) {
	for i := range a.inflight.all {
		frame := &a.inflight.all[i]
		if a.latency == nil || frame.frame > a.wal.Durable() {
			return
		}
		if b := &frame.batch; b.open > 0 && !b.appends[0].Sent.IsZero() {
			took := max(1, int64(c.System().ProgressClock().Now().Sub(b.appends[0].Sent))/(1+b.bytes/latencyBytes))
			if a.latency.Appends.Observe(time.Duration(took)); time.Duration(took) >= stallAfter {
				publishStall(c, time.Duration(took))
			}
			if least := a.latency.least.Load(); least == 0 || took < least {
				a.latency.least.Store(took)
			}
		}
	}
}

func publishStall(c *kit.Context, took time.Duration) {
	c.Publish(events.Event{
		Kind: events.WritesStalled, Time: c.Now().Add(-took), Key: "wal", Count: 1,
		Text:  fmt.Sprintf("%s has needed %.1f s for a write to its WAL", events.ThisNode, took.Seconds()),
		Cause: "its disk has stalled, or is overloaded",
	})
}

// IsWriter reports whether actors of a kind write or fsync the WAL.
func IsWriter(kind string) bool { return kind == "wal" || kind == nameSync }
