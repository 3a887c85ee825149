package walactor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

// directWrites tracks the groups whose data is being written directly to segment files. The data must be
// durable there before the frame that refers to it is written, and that is slow. So children do it, while the
// WAL continues for all other groups.
//
//	appends of a turn, by group     little to write        → frame
//	                                enough                 → writing → frame
//	                                no child is free       → waiting, until one is → as if new
//	                                a write is running     → waiting, until that frame is written → as if new
//
// Recovery relies on the order: first the data is durable, then the frame that refers to it is written. So
// the references of a complete frame are always valid after a crash, and an incomplete frame has none.
// Otherwise each start would have to read all data that the last frame refers to before it could tell where
// the log ends, and could not tell torn data from data that was damaged later.
type directWrites struct {
	directPolicy directPolicy
	most         int // children at once
	of           map[wal.GroupID]*directWrite
	open         []*directWrite // all of them, in the order in which they began
	round        uint64         // of the frame that was begun last
	made         uint64         // children so far
}

// maxDirectWrites is the default of Config.MaxDirectWrites. More children would only compete for the disk.
const maxDirectWrites = 8

// directWrite is the work of one child: the segment writes of some groups.
type directWrite struct {
	child   kit.Address // none once it has answered
	bytes   int64       // that the groups had when they were chosen
	writers []DirectWriter
	writing batch
	waiting []kit.Request // later messages of these groups, in order
}

func newDirectWrites(minBytes int64, most int) directWrites {
	most = cmp.Or(most, maxDirectWrites)
	return directWrites{directPolicy: newDirectPolicy(minBytes), most: most, of: map[wal.GroupID]*directWrite{}}
}

// startDirectWrites starts direct writes for the groups with enough data, and takes the updates of all groups
// with a direct write out of the batch.
func (a *walActor) startDirectWrites(c *kit.Context) {
	d := &a.directWrites
	begun := d.assign(&a.batch)
	if len(d.open) == 0 {
		return
	}
	a.batch.take(func(m *Append, err error) bool {
		one := d.of[m.Update.Group]
		switch {
		case one == nil || m.followed:
			return false
		case slices.Contains(begun, one):
			one.writing.add(*m, err)
		default:
			one.waiting = append(one.waiting, *m)
		}
		return true
	})
	for _, one := range begun {
		a.begin(c, one)
	}
}

// assign distributes the groups with enough data over the free children, balanced by bytes. So a partition
// with much more data than the others gets a child of its own. If all children are busy, the groups wait for
// the oldest direct write.
func (d *directWrites) assign(b *batch) []*directWrite {
	free := d.most
	for _, one := range d.open {
		if one.child != (kit.Address{}) {
			free--
		}
	}
	chosen := d.directPolicy.choose(b, len(d.of), func(group wal.GroupID) bool { return d.of[group] == nil })
	if free == 0 {
		for _, group := range chosen {
			d.of[group] = d.open[0]
		}
		return nil
	}
	begun := make([]*directWrite, min(free, len(chosen)))
	for i := range begun {
		begun[i] = new(directWrite)
	}
	for _, group := range chosen {
		least := slices.MinFunc(begun, func(a, b *directWrite) int { return cmp.Compare(a.bytes, b.bytes) })
		least.bytes += d.directPolicy.large[group]
		d.of[group] = least
	}
	d.open = append(d.open, begun...)
	return begun
}

// begin spawns the child for a direct write. The updates of a group whose DirectWriter assigns no position go
// back into the batch at once.
func (a *walActor) begin(c *kit.Context, one *directWrite) {
	d := &a.directWrites
	d.round++
	direct := map[wal.GroupID]bool{}
	for i := range one.writing.appends {
		m := &one.writing.appends[i]
		if one.writing.errs[i] == nil && d.follow(m, d.directPolicy.entryBytes()) && !direct[m.Update.Group] {
			direct[m.Update.Group] = true
			one.writers = append(one.writers, m.DirectWriter)
		}
	}
	one.writing.take(func(m *Append, err error) bool {
		if !direct[m.Update.Group] {
			delete(d.of, m.Update.Group)
			a.batch.add(*m, err)
		}
		return !direct[m.Update.Group]
	})
	if len(one.writers) == 0 {
		d.close(one)
		return
	}
	d.made++
	one.child = c.Spawn(fmt.Sprintf("%s-%d", nameDirectWrite, d.made), directWriteSpec(*c.Log()))
	one.child.Tell(write{one.writers})
}

// follow passes an update to its DirectWriter, once. It reports whether any entry of at least atLeast bytes
// was assigned a position in the segment.
func (d *directWrites) follow(m *Append, atLeast int64) bool {
	if m.DirectWriter == nil || m.followed {
		return false
	}
	m.followed = true
	if m.Inline {
		atLeast = 0
	}
	return m.DirectWriter.Follow(&m.Update, d.round, int(atLeast))
}

// onWritten handles the end of a direct write, whose data is durable unless it has failed.
func (a *walActor) onWritten(c *kit.Context, m written) {
	if m.err != nil {
		a.fail(c, fmt.Errorf("sync what the log is about to refer to: %w", m.err))
		return
	}
	a.rejoin(a.directWrites.by(m.who))
}

// rejoin puts the written updates of a direct write into the next frame.
func (a *walActor) rejoin(one *directWrite) {
	if one == nil {
		return
	}
	one.child = kit.Address{}
	for i, m := range one.writing.appends {
		m.followed = true // even if there is no DirectWriter to tell: it belongs to this frame
		a.batch.add(m, one.writing.errs[i])
	}
	one.writing.reset()
}

// onWriteFailed makes the WAL store inline the data that a failed child was writing.
func (a *walActor) onWriteFailed(c *kit.Context, m kit.ChildFailed) {
	if one := a.directWrites.by(m.Who); one != nil {
		for _, directWriter := range one.writers {
			directWriter.Abandon()
		}
		a.rejoin(one)
	}
	a.commit(c)
}

// by returns the direct write that a child writes for, nil if there is none: one that fails after its answer
// is reported twice.
func (d *directWrites) by(child kit.Address) *directWrite {
	for _, one := range d.open {
		if one.child.Equal(child) {
			return one
		}
	}
	return nil
}

// stash queues m if its group waits for a direct write, and reports whether it did.
func (d *directWrites) stash(group wal.GroupID, m kit.Request) bool {
	one := d.of[group]
	if one != nil {
		one.waiting = append(one.waiting, m)
	}
	return one != nil
}

// resume handles the messages that have waited for the frame that is now written.
func (a *walActor) resume(c *kit.Context) {
	d := &a.directWrites
	for {
		i := slices.IndexFunc(d.open, func(one *directWrite) bool { return one.child == kit.Address{} })
		if i < 0 {
			return
		}
		one := d.open[i]
		d.close(one)
		for _, message := range one.waiting {
			a.handle(c, message)
		}
	}
}

// close ends a direct write, so that later messages of its groups are no longer queued.
func (d *directWrites) close(one *directWrite) {
	maps.DeleteFunc(d.of, func(_ wal.GroupID, other *directWrite) bool { return other == one })
	d.open = slices.DeleteFunc(d.open, func(other *directWrite) bool { return other == one })
}

// end fails all messages that wait for a direct write.
func (d *directWrites) end(err error) {
	for _, one := range d.open {
		one.writing.refuseAll(err)
		one.writing.answer()
		for _, message := range one.waiting {
			message.Refuse(err)
		}
	}
	clear(d.of)
	d.open = nil
}
