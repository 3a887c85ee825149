package sticky

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/liveness"
)

// taskHolders maps each stateful task to the threads that have it, starting with the active thread.
type taskHolders map[records.Task][]*thread

// addStandbys keeps the previous standby tasks, adds the missing ones, and then moves standbys while that
// improves tag diversity or balance.
func (d *assignment) addStandbys() {
	replicas := min(d.group.Standbys, len(d.processes)-1)
	if replicas <= 0 {
		return
	}
	holders := taskHolders{}
	for _, w := range d.threads {
		for _, t := range w.active {
			if d.stateful[t.Subtopology] {
				holders[t] = []*thread{w}
			}
		}
	}
	for _, w := range d.threads {
		for _, t := range w.Previous.Standby {
			if has := holders[t]; len(has) > 0 && len(has) <= replicas && !w.process.has[t] {
				holders.add(t, w)
			}
		}
	}
	most := (len(d.tasks) + replicas*len(holders) + len(d.threads) - 1) / len(d.threads)
	for range replicas {
		for _, t := range d.tasks {
			if has := holders[t]; len(has) > 0 && len(has) <= replicas {
				holders.add(t, d.bestForStandby(t, has, most))
			}
		}
	}
	for d.separate(holders, most) || d.balance(holders) {
	}
}

func (s taskHolders) add(t records.Task, w *thread) {
	w.standby = append(w.standby, t)
	w.holds(t, true)
	s[t] = append(s[t], w)
}

// move moves a standby task from one thread to another.
func (s taskHolders) move(t records.Task, from, to *thread) {
	from.standby = slices.DeleteFunc(from.standby, func(one records.Task) bool { return one == t })
	from.holds(t, false)
	s[t] = slices.DeleteFunc(s[t], func(w *thread) bool { return w == from })
	s.add(t, to)
}

// separate moves one standby task to a thread that shares fewer tags with the task's other holders. It
// reports whether it moved one.
func (d *assignment) separate(holders taskHolders, most int) bool {
	if len(d.group.Tags) == 0 {
		return false
	}
	for _, t := range d.tasks {
		for _, w := range holders[t] {
			if slices.Contains(w.active, t) || d.clashes(w, holders[t]) == 0 {
				continue
			}
			others := slices.DeleteFunc(slices.Clone(holders[t]), func(one *thread) bool { return one == w })
			better := d.bestForStandby(t, others, most)
			if better != nil && d.clashes(better, others) < d.clashes(w, others) {
				holders.move(t, w, better)
				return true
			}
		}
	}
	return false
}

// bestForStandby returns the best thread for another standby of a task, or nil if all processes have the
// task.
func (d *assignment) bestForStandby(t records.Task, holders []*thread, most int) *thread {
	liveness.Advance()
	type rank struct {
		clashes, full, new int
		load               float64
		size               int
	}
	var best *thread
	var least rank
	for _, w := range d.threads {
		if w.process.has[t] {
			continue
		}
		r := rank{clashes: d.clashes(w, holders), load: w.process.load(), size: w.size()}
		if w.size() >= most {
			r.full = 1
		}
		if !w.knows(t) {
			r.new = 1
		}
		if best == nil || cmp.Or(r.clashes-least.clashes, r.full-least.full, r.new-least.new,
			cmp.Compare(r.load, least.load), r.size-least.size) < 0 {
			best, least = w, r
		}
	}
	return best
}

// knows reports whether a thread has had a task, so that it need not restore all of its state.
func (w *thread) knows(t records.Task) bool {
	_, has := w.TaskOffsets[t]
	return has || w.Previous.Active.Has(t) || w.Previous.Standby.Has(t) || w.Previous.Warmup.Has(t)
}

// clashes counts the tags that a thread shares with others, if it were one of the holders of a task.
func (d *assignment) clashes(w *thread, holders []*thread) int {
	count := 0
	for _, other := range holders {
		for _, key := range d.group.Tags {
			if value, has := w.Tags[key]; has && other != w && other.Tags[key] == value {
				count++
			}
		}
	}
	return count
}

// balance moves one standby task to a thread that has at least two tasks fewer. It reports whether it moved
// one.
func (d *assignment) balance(holders taskHolders) bool {
	order := slices.Clone(d.threads)
	slices.SortStableFunc(order, func(a, b *thread) int { return a.size() - b.size() })
	for _, from := range slices.Backward(order) {
		for _, to := range order {
			if from.size()-to.size() < 2 {
				break
			}
			if at := d.movable(from, to, holders); at >= 0 {
				holders.move(from.standby[at], from, to)
				return true
			}
		}
	}
	return false
}

// movable returns the index of a standby task that can move between the two threads, or -1. It prefers a task
// whose state the source lacks or the destination has.
func (d *assignment) movable(from, to *thread, holders taskHolders) int {
	liveness.Advance()
	best, least := -1, 0
	for at, t := range from.standby {
		sibling := from.process == to.process
		if to.process.has[t] && !sibling {
			continue
		}
		others := slices.DeleteFunc(slices.Clone(holders[t]), func(w *thread) bool { return w == from })
		// The threads of a process may differ in their tags. A move that adds a clash would be undone for ever.
		if d.clashes(to, others) > d.clashes(from, others) {
			continue
		}
		cost := 0
		if from.knows(t) {
			cost++
		}
		if !to.knows(t) {
			cost++
		}
		if best < 0 || cost < least {
			best, least = at, cost
		}
	}
	return best
}
