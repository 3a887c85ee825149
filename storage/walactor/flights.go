package walactor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

// Syncs is how many syncs of the log may be under way at once: the wal.Options of the log should say so. With
// syncs 2 ms longer than usual, 16 clients with one request each got 1.6 times as many answers as with one
// sync at a time, and 64 clients 1.2 times.
const Syncs = 4

// slowSync is from when on a sync takes so long that the next frame does not wait for it. On a faster disk a
// child costs more than it saves, and fewer and larger frames cost less.
const slowSync = 500 * time.Microsecond

// smallFrame is up to which size a frame takes its time for the sync and not for its bytes. Syncs of larger
// ones would only share what the disk can write.
const smallFrame = 64 << 10

// flights are the frames that were written and not answered yet, oldest first. Where syncs are slow, children
// run them, and the log writes the next frame meanwhile:
//
//	wal      write 1, write 2 ............ write 3, answer 1 .... answer 2 ...
//	sync-1           sync 1 ..............          sync 3 ................
//	sync-2                    sync 2 .............................
//
// A sync covers all frames before it too, so they are always answered in order. If all children are busy, the
// next frame grows until one of them is back.
type flights struct {
	all     []flight
	spares  []batch // of frames that were answered
	slow    time.Duration
	usual   time.Duration // of a sync: a moving average
	syncers []syncer
	made    int
}

// syncer is a child that syncs.
type syncer struct {
	who  kit.Address
	sync *wal.Syncing // nil while it has none
}

type flight struct {
	batch batch
	frame uint64 // the last one that has to be durable before the batch is answered
}

func newFlights(slow time.Duration) flights { return flights{slow: cmp.Or(slow, slowSync)} }

// add takes over what was written, and returns an empty batch.
func (f *flights) add(b batch, frame uint64) batch {
	f.all = append(f.all, flight{b, frame})
	last := len(f.spares) - 1
	if last < 0 {
		return batch{}
	}
	b, f.spares = f.spares[last], f.spares[:last]
	return b
}

// land answers the frames up to one, and tells whether there were any.
func (f *flights) land(durable uint64) bool {
	landed := 0
	for ; landed < len(f.all) && f.all[landed].frame <= durable; landed++ {
		b := &f.all[landed].batch
		b.answer()
		b.reset()
		f.spares = append(f.spares, *b)
	}
	rest := copy(f.all, f.all[landed:])
	clear(f.all[rest:])
	f.all = f.all[:rest]
	return landed > 0
}

// refuse answers everything with an error.
func (f *flights) refuse(err error) {
	for i := range f.all {
		f.all[i].batch.refuseAll(err)
		f.all[i].batch.answer()
	}
	f.all = nil
}

// small tells whether the frame that was written last is one.
func (f *flights) small() bool {
	return len(f.all) > 0 && f.all[len(f.all)-1].batch.bytes <= smallFrame
}

// note remembers how long a sync of a small frame took.
func (f *flights) note(took time.Duration) { f.usual += (took - f.usual) / 8 }

// with returns the child that has a sync; with nil one that has none. -1: there is none.
func (f *flights) with(sync *wal.Syncing) int {
	return slices.IndexFunc(f.syncers, func(s syncer) bool { return s.sync == sync })
}

// crowded tells whether the next frame had better grow until a sync has ended.
func (a *walActor) crowded() bool {
	return a.failed == nil && len(a.flights.syncers) == Syncs && a.flights.with(nil) < 0 &&
		a.batch.bytes < maxFrameBytes/4 && len(a.batch.appends) < maxMessages
}

// launch has a child sync what was just written, if that is worth it.
func (a *walActor) launch(c *kit.Context) bool {
	f := &a.flights
	i := f.with(nil)
	if f.usual < f.slow || !f.small() || i < 0 && len(f.syncers) == Syncs { // all sync the file before this one
		return false
	}
	s := a.wal.BeginSync()
	if s == nil {
		return false
	}
	if i < 0 {
		f.made++
		i = len(f.syncers)
		f.syncers = append(f.syncers, syncer{
			who: c.Spawn(fmt.Sprintf("%s-%d", nameSync, f.made), syncSpec(*c.Log())),
		})
	}
	f.syncers[i].sync = s
	f.syncers[i].who.Tell(syncNow{s})
	return true
}

func (a *walActor) onSynced(c *kit.Context, m synced) {
	i := a.flights.with(m.sync)
	if i < 0 {
		return // its child has failed since
	}
	a.flights.syncers[i].sync = nil
	a.metrics.syncSeconds.Observe(m.took.Seconds())
	a.flights.note(m.took)
	if err := a.wal.EndSync(m.sync); err != nil {
		a.fail(c, err)
		return
	}
	a.land(c)
}

// onSyncFailed tells whether the child that has failed was one that syncs. What it was to make durable is
// synced here then.
func (a *walActor) onSyncFailed(c *kit.Context, m kit.ChildFailed) bool {
	f := &a.flights
	i := slices.IndexFunc(f.syncers, func(s syncer) bool { return s.who.Equal(m.Who) })
	if i < 0 {
		return false
	}
	sync := f.syncers[i].sync
	f.syncers = slices.Delete(f.syncers, i, i+1)
	if sync == nil {
		return true
	}
	if err := a.wal.EndSync(sync); err != nil {
		a.fail(c, err)
	}
	a.settle(c)
	return true
}

// question tells one Append from all others that wait.
type question struct {
	group   wal.GroupID
	token   uint64
	replyTo kit.Address
}

func (m *Append) question() question { return question{m.Update.Group, m.Token, m.ReplyTo} }

// onStopping answers everything that was written or was to be. If the actor has failed, the messages of that
// turn have been refused.
func (a *walActor) onStopping(failed any) {
	if failed == nil && a.failed == nil && a.wal.Sync() == nil {
		a.flights.land(a.wal.Durable())
	}
	refused := map[question]bool{}
	if b, batched := failed.(kit.Batch); batched {
		for _, message := range b.Messages {
			if m, is := message.(Append); is {
				refused[m.question()] = true
			}
		}
	}
	a.batch = a.flights.add(a.batch, a.wal.Frame())
	for i := range a.flights.all {
		a.flights.all[i].batch.take(func(m *Append, _ error) bool { return refused[m.question()] })
	}
	a.flights.refuse(kit.ErrStopped)
}

const nameSync = "sync"

// syncNow asks a child to run a sync. It is answered with synced.
type syncNow struct{ sync *wal.Syncing }

// synced answers syncNow.
type synced struct {
	sync *wal.Syncing
	took time.Duration
}

// IsReply implements kit.Reply.
func (synced) IsReply() {}

func syncSpec(log zerolog.Logger) kit.Spec {
	return kit.Spec{Log: &log, New: func() kit.Actor {
		stall := newStallWatch(log, slowDisk)
		return kit.Func(func(c *kit.Context) {
			switch m := c.Message().(type) {
			case syncNow:
				begun := c.Now()
				stall.begin()
				m.sync.Run()
				stall.end()
				c.Parent().Tell(synced{m.sync, c.Now().Sub(begun)})
			case kit.Stopped:
				stall.stop()
			}
		})
	}}
}
