package tier

import (
	"context"
	"io"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/partition"
)

const (
	// throttleBytes is how much is processed at once: about a tenth of a millisecond of MD5. A goroutine that
	// only computes keeps its CPU for 10 ms at a time, and on a small machine a producer would wait for that.
	throttleBytes = 64 << 10
	// baseRate is the rate, in bytes per second, of an upload without a backlog. Each byte counts twice: when
	// it is verified and when it is sent.
	baseRate = 64 << 20
	// catchUpFactor is how many bytes an upload may process beyond baseRate for each byte that producers
	// write meanwhile. It makes the upload twice as fast as the producers.
	catchUpFactor = 4
)

// throttle limits the rate of an upload, because an upload at full speed takes a CPU away from producers. The
// limit is lifted as soon as other segments or partitions wait.
type throttle struct {
	ctx     context.Context
	replica *partition.Replica
	waiting *atomic.Int32 // number of partitions in the actor's queue
	begun   time.Time
	unsent  int64 // upload lag in bytes when the upload began
	done    atomic.Int64
}

func newThrottle(ctx context.Context, replica *partition.Replica, waiting *atomic.Int32) *throttle {
	unsent, _ := replica.View().Unsent()
	return &throttle{ctx: ctx, replica: replica, waiting: waiting, begun: time.Now(), unsent: unsent}
}

// after counts bytes, and waits until more may follow. It fails once the context has ended.
func (p *throttle) after(bytes int) error {
	done := p.done.Add(int64(bytes))
	unsent, segments := p.replica.View().Unsent()
	early := time.Duration(done-catchUpFactor*max(0, unsent-p.unsent))*time.Second/baseRate - time.Since(p.begun)
	if early <= 0 || segments > 1 || p.waiting.Load() > 0 {
		runtime.Gosched()
	} else {
		time.Sleep(min(early, time.Duration(bytes)*time.Second/baseRate)) // no extra sleep for earlier bursts
	}
	return p.ctx.Err()
}

// throttledWriter is an io.Writer that waits for a throttle.
type throttledWriter struct {
	to       io.Writer
	throttle *throttle
}

// Write implements io.Writer.
func (w throttledWriter) Write(data []byte) (done int, err error) {
	for n := 0; done < len(data) && err == nil; done += n {
		if n, err = w.to.Write(data[done:min(len(data), done+throttleBytes)]); err == nil {
			err = w.throttle.after(n)
		}
	}
	return done, err
}

// throttledReader is an io.ReaderAt that waits for a throttle.
type throttledReader struct {
	from     io.ReaderAt
	throttle *throttle
}

// ReadAt implements io.ReaderAt.
func (r throttledReader) ReadAt(into []byte, offset int64) (int, error) {
	if err := r.throttle.after(len(into)); err != nil {
		return 0, err
	}
	return r.from.ReadAt(into, offset)
}
