package wire

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/storage/wal"
)

// batch is the target size of a frame. A larger frame delays its first item, because the receiver waits for
// the whole frame. Smaller frames cost more wake-ups on both sides.
const batch = 512 << 10

// Outbox is the bounded FIFO send queue of one stream. Any goroutine may add to it without blocking; one
// goroutine sends.
type Outbox struct {
	limit int64
	total *atomic.Int64 // bytes of all outboxes that share the limit
	wake  chan struct{} // has a token while there may be something to send
	call  func()        // instead of wake; nil: there is a goroutine that sends

	mu     sync.Mutex
	items  []Item
	bytes  int64 // of the items, including those that the sender has taken and not sent yet
	closed bool

	commits int // where in items the last commit list was put; see AddCommit
}

// NewOutbox returns an empty outbox that holds up to limit bytes. An item larger than limit is accepted while
// the outbox is less than half full; if it needed an empty outbox, a busy link would starve it.
func NewOutbox(limit int64) *Outbox { return NewOutboxes(1, limit)[0] }

// NewOutboxes returns outboxes that share one limit. Concurrent senders may exceed it by one item each.
func NewOutboxes(count int, limit int64) []*Outbox {
	all, total := make([]*Outbox, count), new(atomic.Int64)
	for i := range all {
		all[i] = &Outbox{limit: limit, total: total, wake: make(chan struct{}, 1)}
	}
	return all
}

// Add queues an item, and reports false if the outbox is full or closed.
func (o *Outbox) Add(item Item) bool {
	size := int64(item.size())
	o.mu.Lock()
	ok := o.fits(size)
	if ok {
		o.items = append(o.items, item)
		o.count(size)
	}
	o.mu.Unlock()
	if ok {
		o.signal()
	}
	return ok
}

// AddRaft appends those messages of a group for which want is true, and returns how many it declined. The
// messages and their entries are shared with the sender until they are sent: read only.
func (o *Outbox) AddRaft(group wal.GroupID, messages []*raftpb.Message, want func(*raftpb.Message) bool) int {
	declined, added := 0, false
	o.mu.Lock()
	for _, m := range messages {
		if !want(m) {
			continue
		}
		item := Item{Kind: Raft, Group: group, Message: m}
		size := item.size()
		if size > MaxFrame || item.heads() > maxHeads || !o.fits(int64(size)) {
			declined++
			continue
		}
		o.items = append(o.items, item)
		o.count(int64(size))
		added = true
	}
	o.mu.Unlock()
	if added {
		o.signal()
	}
	return declined
}

func (o *Outbox) fits(size int64) bool {
	total := o.total.Load()
	return !o.closed && (total == 0 || total+size <= o.limit || size > o.limit && total < o.limit/2)
}

func (o *Outbox) count(bytes int64) {
	o.bytes += bytes
	o.total.Add(bytes)
}

// Notify sets a function that is called whenever items were added, for senders without a goroutine. Call
// Notify before the first Add.
func (o *Outbox) Notify(call func()) { o.call = call }

// Take removes and returns the queued items, which then count as sent.
func (o *Outbox) Take() []Item {
	items := o.take(nil)
	size := int64(0)
	for i := range items {
		size += int64(items[i].size())
	}
	o.sent(size)
	return items
}

func (o *Outbox) signal() {
	if o.call != nil {
		o.call()
		return
	}
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

// Bytes returns the size of the items that are not sent yet.
func (o *Outbox) Bytes() int64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.bytes
}

// Close drops the waiting items and declines all later ones. It returns how many items it dropped.
func (o *Outbox) Close() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	dropped := len(o.items)
	o.count(-o.bytes)
	o.closed, o.items = true, nil
	return dropped
}

// take returns the queued items, and reuses the given empty slice for new ones.
func (o *Outbox) take(reusable []Item) []Item {
	o.mu.Lock()
	defer o.mu.Unlock()
	items := o.items
	if !o.closed {
		o.items = reusable
	}
	return items
}

// sent gives back the room that items have taken.
func (o *Outbox) sent(size int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.closed {
		o.count(-size)
	}
}

// Sender is the side of a stream that sends.
type Sender interface{ SendMsg(message any) error }

// Beat describes the heartbeat of a stream: Items is sent whenever Time delivers. The zero value sends none.
type Beat struct {
	Time  <-chan time.Time
	Items func() []Item // they go into one frame
}

// Send sends the items of the outbox until the context ends or the stream fails, and returns the reason. Sent
// gets each frame's size in bytes. A beat goes ahead of the waiting items, if necessary between two frames of
// them.
func (o *Outbox) Send(ctx context.Context, stream Sender, beat Beat, sent func(bytes int)) error {
	send := func(items []Item) error {
		frame := Frame{Items: items}
		err := stream.SendMsg(&frame)
		if err == nil {
			sent(frame.Size)
		}
		return err
	}
	var reusable []Item
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-beat.Time:
			if err := send(beat.Items()); err != nil {
				return err
			}
			continue
		case <-o.wake:
		}
		// The scheduler runs a woken goroutine next. Without a yield, each of a thousand runnable groups would
		// get a frame and a system call of its own.
		runtime.Gosched()
		items := o.take(reusable)
		for rest := items; len(rest) > 0; {
			select {
			case <-beat.Time:
				if err := send(beat.Items()); err != nil {
					return err
				}
			default:
			}
			n, size := cut(rest)
			if err := send(rest[:n]); err != nil {
				return err
			}
			o.sent(size)
			rest = rest[n:]
		}
		clear(items) // sent items must not stay in memory
		reusable = items[:0]
		if cap(reusable) > maxReusable {
			reusable = nil
		}
	}
}

// maxReusable bounds the list that is kept for the next turn.
const maxReusable = 4096

// cut returns how many items make the next frame and their size.
func cut(items []Item) (n int, size int64) {
	heads := 0
	for n < len(items) {
		more, moreHeads := items[n].size(), items[n].heads()
		if n > 0 && (size+int64(more) > batch || heads+moreHeads > maxHeads) {
			break
		}
		size, heads = size+int64(more), heads+moreHeads
		n++
	}
	return n, size
}
