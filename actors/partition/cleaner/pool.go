package cleaner

import (
	"errors"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/pace"
)

// slot is the place of one compactor. The pool grows to the most tasks that have run at once. Tasks and their
// results lie in the slot, so messages only wake an actor, and a lost one costs only time.
type slot struct {
	number   int
	address  kit.Address // zero between a failure and the restart
	restarts kit.Restarts
	task     atomic.Pointer[task] // nil while the compactor is idle
}

// compactorRestarts has no limit, because compacted logs only grow without a compactor.
var compactorRestarts = kit.Restarts{
	Limit: kit.NoLimit, Within: time.Minute, Min: 50 * time.Millisecond, Max: 10 * time.Second,
}

// task is a scan or a compaction.
type task struct {
	shard    Shard
	logs     []scanned  // of a scan
	log      *candidate // of a compaction; nil for a scan
	keyBytes int64
	pacer    atomic.Pointer[pace.Pacer]

	// The compactor writes these, and the last two only before it sets done.
	turns atomic.Uint64
	read  atomic.Int64
	done  atomic.Bool
	found findings
	err   error

	// The cleaner's own: turns at the last adjust, and the adjusts since that has changed.
	seen  uint64
	still int
}

// scanned is a compacted log.
type scanned struct {
	replica *partition.Replica
	resting bool // it is left alone for a while
}

// stuckAdjusts is the number of adjusts without a turn after which a task counts as stuck.
const stuckAdjusts = 10

func (t *task) observe() {
	if turns := t.turns.Load(); turns != t.seen {
		t.seen, t.still = turns, 0
	} else {
		t.still++
	}
}

func (t *task) isStuck() bool { return t.still >= stuckAdjusts }

// errCompactorFailed is the result of a task whose compactor has panicked, or was replaced after a hang.
var errCompactorFailed = errors.New("its compactor has failed")

// tasks returns the tasks that have not been settled.
func (a *cleaner) tasks() (tasks []*task) {
	for _, slot := range a.slots {
		if t := slot.task.Load(); t != nil {
			tasks = append(tasks, t)
		}
	}
	return tasks
}

// compactions returns the tasks that are no scans.
func compactions(tasks []*task) []*task {
	return slices.DeleteFunc(slices.Clone(tasks), func(t *task) bool { return t.log == nil })
}

// run hands a task to an idle or a new compactor. One that awaits its restart begins the task then, so that
// failures neither enlarge the pool nor repeat without a pause.
func (a *cleaner) run(c *kit.Context, t *task) {
	at := slices.IndexFunc(a.slots, func(s *slot) bool { return s.task.Load() == nil })
	if at < 0 {
		at = len(a.slots)
		a.addSlot(c)
	}
	slot := a.slots[at]
	if slot.task.Store(t); !slot.address.IsZero() {
		slot.address.Tell(assigned{})
	}
}

func (a *cleaner) addSlot(c *kit.Context) {
	added := &slot{number: len(a.slots), restarts: compactorRestarts}
	a.slots = append(a.slots, added)
	a.spawn(c, added)
}

func (a *cleaner) spawn(c *kit.Context, s *slot) {
	if s.address.IsZero() {
		s.address = c.Spawn("compactor-"+strconv.Itoa(s.number), compactorSpec(&a.options, a.metrics, s))
	}
}

// onTerminated fails the task of a compactor, and restarts it after a backoff.
func (a *cleaner) onTerminated(c *kit.Context, m kit.Terminated) {
	at := slices.IndexFunc(a.slots, func(s *slot) bool { return s.address.Equal(m.Who) })
	if at < 0 {
		return
	}
	slot := a.slots[at]
	slot.address = kit.Address{}
	if t := slot.task.Load(); t != nil && !t.done.Load() {
		t.err = errCompactorFailed
		t.done.Store(true)
	}
	wait, _ := slot.restarts.Failed(c.Now()) // without a limit there is always a wait
	c.After(wait, respawn{at})
	a.advance(c)
}
