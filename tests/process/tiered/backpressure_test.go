package tiered

import (
	"context"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/storage/archive"
)

// mostAhead is how many records a load may be ahead of the uploads.
const mostAhead = 320

// backpressure is a hook that holds a producer while it is too far ahead of the uploads. A load follows the clock,
// so on a slow machine it would write more than the nodes can upload, and a test would never see them catch up.
type backpressure struct {
	proxy    *proxy
	earlier  int // uploads before the load began
	sent     int // records; only the goroutine of the one producer touches it
	released context.Context
	release  context.CancelFunc // lets the producer go, which has to happen before the load can end
}

func newBackpressure(p *proxy) *backpressure {
	b := &backpressure{proxy: p, earlier: p.count(endsUpload)}
	b.released, b.release = context.WithCancel(context.Background())
	return b
}

func endsUpload(r request) bool {
	return r.operation == "put" && isSegment(r) && strings.HasSuffix(r.path, archive.SuffixIndex)
}

// OnProduceRecordBuffered implements kgo.HookProduceRecordBuffered.
func (b *backpressure) OnProduceRecordBuffered(*kgo.Record) {
	const recordsPerSegment = segmentBytes / recordBytes // at most
	for b.sent++; b.sent > mostAhead+(b.proxy.count(endsUpload)-b.earlier)*recordsPerSegment; {
		select {
		case <-time.After(50 * time.Millisecond):
		case <-b.released.Done():
			return
		}
	}
}
