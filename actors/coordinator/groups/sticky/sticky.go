package sticky

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// Name is the assignor's name in configs and in StreamsGroupDescribe.
const Name = "sticky"

// Member is a member as the assignor sees it.
type Member struct {
	ID       string
	Process  string // process id; empty: the member is a process of its own
	Tags     map[string]string
	Previous records.Roles // its previous assignment
	// TaskOffsets holds the offset of each task for which the member's process has local state.
	TaskOffsets map[records.Task]int64
}

// Part is a subtopology.
type Part struct {
	Subtopology string
	Tasks       int32
	Stateful    bool
}

// Group is the input of the assignor.
type Group struct {
	Members  []Member
	Parts    []Part
	Standbys int      // number of standby replicas of each stateful task
	Tags     []string // client tag keys for rack-aware standby assignment
}

// Assign returns the tasks of each member, by its id.
func Assign(g Group) map[string]records.Roles {
	if len(g.Members) == 0 {
		return nil
	}
	d := newAssignment(&g)
	d.assignActive()
	d.addStandbys()
	assigned := make(map[string]records.Roles, len(d.threads))
	for _, w := range d.threads {
		assigned[w.ID] = records.Roles{
			Active: records.TasksOf(w.active), Standby: records.TasksOf(w.standby),
		}
	}
	return assigned
}

// assignment is the working state of one run of the assignor.
type assignment struct {
	group     *Group
	threads   []*thread // in the order of their ids
	tasks     []records.Task
	stateful  map[string]bool
	processes map[string]*process
}

// thread is a member, a stream thread, with the tasks assigned to it so far.
type thread struct {
	*Member
	process *process
	quota   int // active tasks that it may have
	active  []records.Task
	standby []records.Task
}

// process is an instance of the application, whose threads share local state.
type process struct {
	threads  int
	count    int // tasks of all roles
	has      map[records.Task]bool
	replicas map[records.Task]int64
}

// load is how many tasks each thread of a process has.
func (p *process) load() float64 { return float64(p.count) / float64(p.threads) }

// size is how many tasks a thread has.
func (w *thread) size() int { return len(w.active) + len(w.standby) }

func newAssignment(g *Group) *assignment {
	d := &assignment{group: g, stateful: map[string]bool{}, processes: map[string]*process{}}
	for i := range g.Members {
		m := &g.Members[i]
		name := cmp.Or(m.Process, "\x00"+m.ID)
		p := d.processes[name]
		if p == nil {
			p = &process{has: map[records.Task]bool{}, replicas: map[records.Task]int64{}}
			d.processes[name] = p
		}
		p.threads++
		for t, offset := range m.TaskOffsets {
			p.replicas[t] = max(p.replicas[t], offset)
		}
		d.threads = append(d.threads, &thread{Member: m, process: p})
	}
	slices.SortFunc(d.threads, func(a, b *thread) int { return strings.Compare(a.ID, b.ID) })
	for _, part := range g.Parts {
		d.stateful[part.Subtopology] = part.Stateful
		for partition := range part.Tasks {
			d.tasks = append(d.tasks, records.Task{Subtopology: part.Subtopology, Partition: partition})
		}
	}
	d.tasks = records.TasksOf(d.tasks)
	return d
}

// holds adds a task to the thread's process, or removes it if has is false.
func (w *thread) holds(t records.Task, has bool) {
	if has {
		w.process.has[t] = true
		w.process.count++
		return
	}
	delete(w.process.has, t)
	w.process.count--
}
