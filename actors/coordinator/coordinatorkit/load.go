package coordinatorkit

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// ReadOn makes a coordinator load the next chunk of its log.
type ReadOn struct{}

// Load is the progress of one pass over a coordinator's log. Nothing is read before Proposals.Barrier has
// succeeded, and each batch up to End is applied once.
type Load struct {
	End      protocol.Offset
	next     protocol.Offset
	log      LogReader
	refused  bool // The barrier has failed.
	reading  bool // The barrier has succeeded.
	advanced bool // A chunk was read since the last call of Resume.
}

// OnBarrier starts to read the log up to its current end. It leaves a failed barrier to Resume.
func (l *Load) OnBarrier(c *kit.Context, view *partitionlog.View, failed bool) {
	if l.refused = failed; !failed {
		l.next, l.End, l.reading = view.Start(), view.End(), true
		c.Self().Tell(ReadOn{})
	}
}

// Resume repeats a barrier that has failed, or reports whether a ReadOn has failed.
func (l *Load) Resume(barrier func()) (stalled bool) {
	stalled, l.advanced = !l.refused && !l.advanced, false
	if l.refused {
		l.refused = false
		barrier()
	}
	return stalled
}

// ReadOn applies the next chunk of a partition of the topic, or reports that all chunks have been applied.
func (l *Load) ReadOn(c *kit.Context, view *partitionlog.View, topic string, apply func(batch.Batch) error,
) (done bool) {
	if !l.reading || l.next >= l.End {
		return l.reading
	}
	var err error
	if l.next, err = l.log.ReadChunk(view, l.next, l.End, apply); err != nil {
		c.Log().Error().Err(err).Int64("offset", int64(l.next)).Msg("cannot read " + topic + "; retrying")
		return false
	}
	l.advanced = true
	c.Self().Tell(ReadOn{})
	return false
}
