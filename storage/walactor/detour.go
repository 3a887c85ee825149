package walactor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

// detours has the groups whose data is being written to other files. It has to be durable there before the
// frame is written that refers to it, and that takes long. So children do it, while the log goes on for all
// others.
//
//	appends of a turn, by group     little to write        → frame
//	                                enough                 → writing → frame
//	                                no child is free       → waiting, until one is → as if new
//	                                it is on a detour      → waiting, until that frame is written → as if new
//
// Recovery relies on the order: first the data is durable, then the frame that refers to it is written. So
// the references of a complete frame are always valid after a crash, and an incomplete frame has none.
// Otherwise each start would have to read all data that the last frame refers to before it could tell where
// the log ends, and could not tell torn data from data that was damaged later.
type detours struct {
	placing placing
	most    int // children at once
	of      map[wal.GroupID]*detour
	open    []*detour // all of them, in the order in which they began
	round   uint64    // of the frame that was begun last
	made    uint64    // children so far
}

// maxDetours is how many children write and sync files beside the log at once, unless it is set. More of them
// would be in each other's way.
const maxDetours = 8

// detour is that of some groups, whose files one child writes.
type detour struct {
	child   kit.Address // none once it has answered
	bytes   int64       // that the groups had when they were chosen
	placers []Placer
	writing batch
	waiting []kit.Refusable // later messages of these groups, in order
}

func newDetours(placeBytes int64, most int) detours {
	most = cmp.Or(most, maxDetours)
	return detours{placing: newPlacing(placeBytes), most: most, of: map[wal.GroupID]*detour{}}
}

// depart removes the updates of groups on a detour from the collected ones, and begins detours for groups
// with enough to write.
func (a *walActor) depart(c *kit.Context) {
	d := &a.detours
	begun := d.deal(&a.batch)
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

// deal shares out the groups that have enough to write, so that each child gets about as much. A partition
// that has much more than the others so has a child for itself. If all children are busy the groups wait for
// the one that has begun first.
func (d *detours) deal(b *batch) []*detour {
	free := d.most
	for _, one := range d.open {
		if one.child != (kit.Address{}) {
			free--
		}
	}
	chosen := d.placing.choose(b, len(d.of), func(group wal.GroupID) bool { return d.of[group] == nil })
	if free == 0 {
		for _, group := range chosen {
			d.of[group] = d.open[0]
		}
		return nil
	}
	begun := make([]*detour, min(free, len(chosen)))
	for i := range begun {
		begun[i] = new(detour)
	}
	for _, group := range chosen {
		least := slices.MinFunc(begun, func(a, b *detour) int { return cmp.Compare(a.bytes, b.bytes) })
		least.bytes += d.placing.large[group]
		d.of[group] = least
	}
	d.open = append(d.open, begun...)
	return begun
}

// begin has the data written that the groups of a detour have gathered. A group whose Placer has no place
// for it goes into the log at once.
func (a *walActor) begin(c *kit.Context, one *detour) {
	d := &a.detours
	d.round++
	placed := map[wal.GroupID]bool{}
	for i := range one.writing.appends {
		m := &one.writing.appends[i]
		if one.writing.errs[i] == nil && d.follow(m, d.placing.entryBytes()) && !placed[m.Update.Group] {
			placed[m.Update.Group] = true
			one.placers = append(one.placers, m.Placer)
		}
	}
	one.writing.take(func(m *Append, err error) bool {
		if !placed[m.Update.Group] {
			delete(d.of, m.Update.Group)
			a.batch.add(*m, err)
		}
		return !placed[m.Update.Group]
	})
	if len(one.placers) == 0 {
		d.close(one)
		return
	}
	d.made++
	one.child = c.Spawn(fmt.Sprintf("%s-%d", namePlace, d.made), placeSpec(*c.Log()))
	one.child.Tell(write{one.placers})
}

// follow tells the placer of an update, once, and whether it may have places for data of so many bytes. It
// reports whether there are some.
func (d *detours) follow(m *Append, atLeast int64) bool {
	if m.Placer == nil || m.followed {
		return false
	}
	m.followed = true
	if m.Inline {
		atLeast = 0
	}
	return m.Placer.Follow(&m.Update, d.round, int(atLeast))
}

// onPlaced takes groups back whose data is durable where it lies.
func (a *walActor) onPlaced(c *kit.Context, m placed) {
	if m.err != nil {
		a.fail(c, fmt.Errorf("sync what the log is about to refer to: %w", m.err))
		return
	}
	a.comeBack(a.detours.by(m.who))
}

// comeBack puts the written updates of a detour into the next frame.
func (a *walActor) comeBack(one *detour) {
	if one == nil {
		return
	}
	one.child = kit.Address{}
	for i, m := range one.writing.appends {
		m.followed = true // even if there is no Placer to tell: it belongs to this frame
		a.batch.add(m, one.writing.errs[i])
	}
	one.writing.reset()
}

// onPlaceFailed has the log take the data that a child was writing elsewhere.
func (a *walActor) onPlaceFailed(c *kit.Context, m kit.ChildFailed) {
	if one := a.detours.by(m.Who); one != nil {
		for _, placer := range one.placers {
			placer.Abandon()
		}
		a.comeBack(one)
	}
	a.commit(c)
}

// by returns the detour that a child writes for, nil if there is none: one that fails after its answer is
// reported twice.
func (d *detours) by(child kit.Address) *detour {
	for _, one := range d.open {
		if one.child.Equal(child) {
			return one
		}
	}
	return nil
}

// postpone keeps a message until its group is back, if it is on a detour.
func (d *detours) postpone(group wal.GroupID, m kit.Refusable) bool {
	one := d.of[group]
	if one != nil {
		one.waiting = append(one.waiting, m)
	}
	return one != nil
}

// resume handles the messages that have waited for the frame that is now written.
func (a *walActor) resume(c *kit.Context) {
	d := &a.detours
	for {
		i := slices.IndexFunc(d.open, func(one *detour) bool { return one.child == kit.Address{} })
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

// close ends a detour: what its groups send is new.
func (d *detours) close(one *detour) {
	maps.DeleteFunc(d.of, func(_ wal.GroupID, other *detour) bool { return other == one })
	d.open = slices.DeleteFunc(d.open, func(other *detour) bool { return other == one })
}

// end refuses everything on a detour.
func (d *detours) end(err error) {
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
