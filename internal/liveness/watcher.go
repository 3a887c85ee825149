package liveness

import (
	"sync"
	"sync/atomic"

	"github.com/petermattis/goid"
)

// Watcher observes the steps of one goroutine.
type Watcher struct {
	goroutine int64
	advanced  atomic.Bool
}

// watchers are those of the whole process.
var watchers struct {
	count       atomic.Int32
	byGoroutine sync.Map // int64 → *Watcher
}

// Advance notes that the calling goroutine has completed a step. A loop that may never end must not call it.
func Advance() {
	if watchers.count.Load() > 0 {
		advanceCaller()
	}
}

// maxChain is the length of the longest chain of waiting goroutines that a step reaches. It also ends the
// cycles that appear for a moment when a lock changes hands.
const maxChain = 4

func advanceCaller() { advance(goid.Get(), maxChain) }

func advance(goroutine int64, chain int) {
	if w, watched := watchers.byGoroutine.Load(goroutine); watched {
		w.(*Watcher).advanced.Store(true)
	}
	if list := waits.list.Load(); list != nil && chain > 0 {
		for _, w := range *list {
			if w.owner.goroutine.Load() == goroutine {
				advance(w.waiter, chain-1)
			}
		}
	}
}

// Watch begins to observe the goroutine with an id of package goid, in the place of any earlier Watcher. The
// caller must call Stop once.
func Watch(goroutine int64) *Watcher {
	w := &Watcher{goroutine: goroutine}
	watchers.byGoroutine.Store(goroutine, w)
	watchers.count.Add(1)
	return w
}

// Advanced reports whether the goroutine has completed a step since the last call, or since Watch.
func (w *Watcher) Advanced() bool { return w.advanced.Swap(false) }

// Stop ends the observation.
func (w *Watcher) Stop() {
	watchers.byGoroutine.CompareAndDelete(w.goroutine, w)
	watchers.count.Add(-1)
}
