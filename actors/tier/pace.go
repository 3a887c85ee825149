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
	// paceBytes are handled at once: about a tenth of a millisecond of MD5. A goroutine that only computes
	// keeps its processor for 10 ms at a time, and on a small machine a producer would wait for that.
	paceBytes = 64 << 10
	// easyRate, in bytes a second, is that of an upload which has time. Its bytes count twice, when they are
	// checked and when they are sent.
	easyRate = 64 << 20
	// lead is how many of those bytes an upload may handle beyond that for each byte that producers write
	// meanwhile, so that it is twice as fast as they are.
	lead = 4
)

// pace spreads an upload over time while it keeps up, since one at full speed takes a processor from
// producers for as long as it lasts. Once anything waits behind it, it goes as fast as it can.
type pace struct {
	ctx     context.Context
	replica *partition.Replica
	waiting *atomic.Int32 // partitions in the line
	begun   time.Time
	unsent  int64 // bytes of the log at that time
	done    atomic.Int64
}

func newPace(ctx context.Context, replica *partition.Replica, waiting *atomic.Int32) *pace {
	unsent, _ := replica.View().Unsent()
	return &pace{ctx: ctx, replica: replica, waiting: waiting, begun: time.Now(), unsent: unsent}
}

// after counts bytes, and waits until more may follow. It fails once the context has ended.
func (p *pace) after(bytes int) error {
	done := p.done.Add(int64(bytes))
	unsent, segments := p.replica.View().Unsent()
	early := time.Duration(done-lead*max(0, unsent-p.unsent))*time.Second/easyRate - time.Since(p.begun)
	if early <= 0 || segments > 1 || p.waiting.Load() > 0 {
		runtime.Gosched()
	} else {
		time.Sleep(min(early, time.Duration(bytes)*time.Second/easyRate)) // what was hurried is not made up for
	}
	return p.ctx.Err()
}

// pacedWriter writes at a pace.
type pacedWriter struct {
	to   io.Writer
	pace *pace
}

// Write implements io.Writer.
func (w pacedWriter) Write(data []byte) (done int, err error) {
	for n := 0; done < len(data) && err == nil; done += n {
		if n, err = w.to.Write(data[done:min(len(data), done+paceBytes)]); err == nil {
			err = w.pace.after(n)
		}
	}
	return done, err
}

// pacedReader reads at a pace.
type pacedReader struct {
	from io.ReaderAt
	pace *pace
}

// ReadAt implements io.ReaderAt.
func (r pacedReader) ReadAt(into []byte, offset int64) (int, error) {
	if err := r.pace.after(len(into)); err != nil {
		return 0, err
	}
	return r.from.ReadAt(into, offset)
}
