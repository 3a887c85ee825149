package sticky

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/liveness"
)

// assignActive assigns each task to one thread: to its previous owner unless that exceeds its quota, and
// otherwise to the best thread that is below its quota.
func (d *assignment) assignActive() {
	free := d.retain()
	d.setQuotas()
	for _, w := range d.threads {
		if over := len(w.active) - w.quota; over > 0 {
			free = append(free, d.removeExcess(w, over)...)
		}
	}
	for _, t := range d.byNeed(free) {
		w := d.bestForActive(t)
		w.active = append(w.active, t)
		w.holds(t, true)
	}
}

// retain gives threads their previous active tasks and returns the other tasks. If two threads had the same
// task, the first keeps it.
func (d *assignment) retain() []records.Task {
	owners := map[records.Task]*thread{}
	for _, w := range slices.Backward(d.threads) {
		for _, t := range w.Previous.Active {
			owners[t] = w
		}
	}
	var free []records.Task
	for _, t := range d.tasks {
		if w := owners[t]; w != nil {
			w.active = append(w.active, t)
			w.holds(t, true)
		} else {
			free = append(free, t)
		}
	}
	return free
}

// setQuotas sets how many active tasks each thread may have. The remainder of the division goes to the
// threads that have the most tasks, so that fewer tasks move.
func (d *assignment) setQuotas() {
	size, over := len(d.tasks)/len(d.threads), len(d.tasks)%len(d.threads)
	order := slices.Clone(d.threads)
	slices.SortStableFunc(order, func(a, b *thread) int { return len(b.active) - len(a.active) })
	for rank, w := range order {
		w.quota = size
		if rank < over {
			w.quota++
		}
	}
}

// removeExcess removes over tasks from a thread, each from the subtopology of which it has the most, so that
// it keeps a part of each. Within a subtopology, tasks whose state has a replica in another process go first.
func (d *assignment) removeExcess(w *thread, over int) []records.Task {
	order := slices.Clone(w.active)
	slices.SortFunc(order, func(a, b records.Task) int {
		return cmp.Or(d.cost(w, b)-d.cost(w, a), a.Compare(b))
	})
	have, number := map[string]int{}, map[records.Task]int{}
	for _, t := range order {
		have[t.Subtopology]++
		number[t] = have[t.Subtopology]
	}
	slices.SortFunc(order, func(a, b records.Task) int { return cmp.Or(number[b]-number[a], b.Compare(a)) })
	given := order[:over]
	w.active = order[over:]
	for _, t := range given {
		w.holds(t, false)
	}
	return given
}

// cost returns 1 if a task would have to restore its state after leaving the thread, and 0 otherwise.
func (d *assignment) cost(w *thread, t records.Task) int {
	if !d.stateful[t.Subtopology] {
		return 0
	}
	for _, p := range d.processes {
		if _, has := p.replicas[t]; has && p != w.process {
			return 0
		}
	}
	return 1
}

// byNeed sorts the tasks whose state exists in some process first, because the others can go anywhere.
func (d *assignment) byNeed(free []records.Task) []records.Task {
	rank := make(map[records.Task]int, len(free))
	for _, t := range free {
		rank[t] = 1
		for _, p := range d.processes {
			if _, has := p.replicas[t]; has && d.stateful[t.Subtopology] {
				rank[t] = 0
			}
		}
	}
	slices.SortFunc(free, func(a, b records.Task) int { return cmp.Or(rank[a]-rank[b], a.Compare(b)) })
	return free
}

// bestForActive chooses the thread for an unassigned task among those below their quota: the thread whose
// process has the most recent state of the task, or else the least loaded thread.
func (d *assignment) bestForActive(t records.Task) *thread {
	liveness.Advance()
	var best *thread
	for _, w := range d.threads {
		if len(w.active) < w.quota && (best == nil || d.prefers(t, w, best)) {
			best = w
		}
	}
	return best
}

func (d *assignment) prefers(t records.Task, w, to *thread) bool {
	if d.stateful[t.Subtopology] {
		ours, has := w.process.replicas[t]
		theirs, had := to.process.replicas[t]
		if has != had || has && ours != theirs {
			return has && (!had || ours > theirs)
		}
	}
	return cmp.Or(len(w.active)-len(to.active), cmp.Compare(w.process.load(), to.process.load())) < 0
}
