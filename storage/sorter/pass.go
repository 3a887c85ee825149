package sorter

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// A step ends after stepBytes, or when it has stepFiles logs or open segment files.
	stepBytes = 32 << 20
	stepFiles = 16
	// bufferBytes is how much is copied at once. A low rate shortens that down to minCopyBytes.
	bufferBytes  = 1 << 20
	minCopyBytes = 64 << 10
)

var buffers = sync.Pool{New: func() any { return new([bufferBytes]byte) }}

// task is the work for one log.
type task struct {
	group           wal.GroupID
	offsets         []sharedlog.Claim
	sort            *partitionlog.Sort // nil until it has begun
	failed          error
	needsCheckpoint bool // after its last flush
}

// pass is a queue of tasks.
type pass struct {
	tasks       []*task
	files       []choice
	copied      bool // anything, so far
	preload     preload
	urgent      bool
	forSpace    bool // it may use the reserve
	oneStepEach bool
}

// newPass returns the pass that sorts the chosen files. It leaves out those that the error is about.
func newPass(shared *partitionlog.Shared, chosen plan) (_ pass, failed error) {
	offsets := map[wal.GroupID][]sharedlog.Claim{}
	for _, c := range chosen.files {
		extents, err := shared.Store().Extents(c.File, c.onlyFragmented)
		failed = cmp.Or(failed, err)
		for _, e := range extents {
			offsets[e.Owner] = append(offsets[e.Owner], e.Claim)
		}
	}
	p := pass{tasks: newTasks(offsets), files: chosen.files, urgent: chosen.urgent, forSpace: chosen.forSpace}
	if chosen.cacheBytes > 0 {
		p.preload = newPreload(shared.Store(), chosen.files, chosen.cacheBytes)
	}
	return p, failed
}

func newTasks(offsets map[wal.GroupID][]sharedlog.Claim) (tasks []*task) {
	for _, group := range slices.Sorted(maps.Keys(offsets)) {
		tasks = append(tasks, &task{group: group, offsets: offsets[group]})
	}
	return tasks
}

func (p *pass) groups() (groups []wal.GroupID) {
	for _, t := range p.tasks {
		groups = append(groups, t.group)
	}
	return groups
}

// scheduleRetry is called after a pass. If that was throttled and has copied batches, whatever it has left in
// its files is tried as soon as its checkpoints should be made, and not only after retryTime.
func (p *pass) scheduleRetry(now time.Time) {
	for _, f := range p.files {
		if p.copied && !p.urgent {
			f.tried = now.Add(lookInterval - retryTime)
		}
	}
	p.files = nil
}

// newRequests returns the pass over the logs that have asked for the sorter. Each gets one step, so that a
// large compacted topic does not hold up the others. A log with more to sort asks again at its checkpoint.
func newRequests(groups []wal.GroupID) pass {
	p := pass{oneStepEach: true}
	for _, group := range groups {
		p.tasks = append(p.tasks, &task{group: group})
	}
	return p
}

// outcome is the result of a step.
type outcome struct {
	bytes     int64 // copied
	preloaded int64
	flush     *flush // that the copies need; nil if no log has had a turn
}

// step preloads files, or copies up to about limit bytes into at most maxFiles segment files.
func (p *pass) step(shared *partitionlog.Shared, limit int64, maxFiles int) (o outcome) {
	if len(p.tasks) > 0 {
		buffer := buffers.Get().(*[bufferBytes]byte)
		defer buffers.Put(buffer)
		if o.preloaded = p.preload.step(shared.Store(), limit, buffer[:]); o.preloaded == 0 {
			o = p.copy(shared, limit, maxFiles, buffer[:min(bufferBytes, max(limit, minCopyBytes))])
			p.copied = p.copied || o.bytes > 0
		}
	}
	if len(p.tasks) == 0 {
		p.preload.evict(shared.Store())
	}
	return o
}

func (p *pass) copy(shared *partitionlog.Shared, limit int64, maxFiles int, buffer []byte) (o outcome) {
	f := new(flush)
	defer func() {
		if o.flush == nil { // It has panicked, or has no tasks.
			f.close()
		}
	}()
	for files := 0; len(p.tasks) > 0 && o.bytes < limit && files < maxFiles; {
		t := p.tasks[0]
		if t.sort == nil {
			t.sort = shared.BeginSort(t.group, t.offsets)
		}
		if t.sort == nil {
			p.tasks = p.tasks[1:]
			continue
		}
		f.tasks, t.sort.Cold, t.needsCheckpoint = append(f.tasks, t), p.preload.cold, false
		for !t.sort.Done() && t.failed == nil && o.bytes < limit && files+t.sort.Files() < maxFiles {
			var bytes int64
			bytes, t.failed = t.sort.Copy(buffer)
			o.bytes += bytes
		}
		files += max(1, t.sort.Files())
		if t.sort.Done() || t.failed != nil || p.oneStepEach {
			p.tasks, f.finished = p.tasks[1:], append(f.finished, t)
		}
	}
	if len(f.tasks) > 0 {
		o.flush = f
	}
	return o
}
