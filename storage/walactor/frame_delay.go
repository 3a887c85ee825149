package walactor

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/countdown"
)

// The batches of one produce request come from the Raft cores of their partitions one by one. A frame that
// began with the first of them would make the others wait for its fsync, and then for one or two more. So a
// frame waits for the rest of the first request in it, unless it has largeFrame bytes already.

// maxFrameDelay bounds that wait, and so what a slow Raft core costs the other groups.
const maxFrameDelay = 2 * time.Millisecond

// frameDelay is the wait of the next frame.
type frameDelay struct {
	request *countdown.Countdown // nil if the frame has no batch of a request with several
	timer   kit.Timer            // nil until the wait has begun
	isOver  bool
}

// endDelay ends the wait for a request. The last Raft core sends it after its append, and so does the timer.
type endDelay struct{ request *countdown.Countdown }

// IsReply implements kit.Reply: the log may have stopped meanwhile.
func (endDelay) IsReply() {}

func (d *frameDelay) note(m *Append) {
	if d.request == nil {
		d.request = m.Request
	}
}

func (d *frameDelay) onEnd(m endDelay) { d.isOver = d.isOver || m.request == d.request }

func (d *frameDelay) reset() {
	if d.timer != nil {
		d.timer.Stop()
	}
	*d = frameDelay{}
}

// delaysFrame reports whether the next frame waits for more batches. Only endDelay ends that wait, because
// the last appends may still be in the mailbox when their request is counted down.
func (a *walActor) delaysFrame(c *kit.Context) bool {
	d := &a.delay
	switch {
	case d.isOver || a.failed != nil || a.batch.bytes >= largeFrame || len(a.batch.appends) >= maxMessages:
		return false
	case d.timer != nil:
		return true
	case d.request == nil:
		return false
	}
	self, end := c.Self(), endDelay{d.request}
	if !d.request.Await(func() { self.Tell(end) }) {
		self.Tell(end)
	}
	d.timer = c.After(maxFrameDelay, end)
	return true
}
