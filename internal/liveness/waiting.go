package liveness

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/petermattis/goid"
)

// Owner names the goroutine that does a piece of work for which others may wait. The zero value names none.
type Owner struct{ goroutine atomic.Int64 }

// Claim makes the calling goroutine the owner.
func (o *Owner) Claim() { o.goroutine.Store(goid.Get()) }

// Await waits until done is closed. Meanwhile the caller advances whenever the owner does.
func (o *Owner) Await(done <-chan struct{}) {
	select {
	case <-done:
	default:
		defer o.beginWait().end()
		<-done
	}
}

// Mutex is a sync.Mutex for a lock that is held while a disk works. Goroutines that wait for it advance
// whenever its holder does.
type Mutex struct {
	mu     sync.Mutex
	holder Owner
}

// Lock implements sync.Locker.
func (m *Mutex) Lock() {
	if !m.mu.TryLock() {
		waiting := m.holder.beginWait()
		m.mu.Lock()
		waiting.end()
	}
	m.holder.Claim()
}

// TryLock locks the mutex if that needs no wait, and reports whether it did.
func (m *Mutex) TryLock() bool {
	locked := m.mu.TryLock()
	if locked {
		m.holder.Claim()
	}
	return locked
}

// Unlock implements sync.Locker.
func (m *Mutex) Unlock() { m.mu.Unlock() }

// wait says that a goroutine waits for an owner.
type wait struct {
	owner  *Owner
	waiter int64
}

// waits are those of the whole process.
var waits struct {
	mu   sync.Mutex              // is held to replace the list
	list atomic.Pointer[[]*wait] // nil before the first wait
}

func (o *Owner) beginWait() *wait {
	w := &wait{owner: o, waiter: goid.Get()}
	changeWaits(func(list []*wait) []*wait { return append(list, w) })
	return w
}

func (w *wait) end() {
	changeWaits(func(list []*wait) []*wait {
		return slices.DeleteFunc(list, func(other *wait) bool { return other == w })
	})
}

// changeWaits replaces the list by an edited copy.
func changeWaits(edit func([]*wait) []*wait) {
	waits.mu.Lock()
	defer waits.mu.Unlock()
	var list []*wait
	if old := waits.list.Load(); old != nil {
		list = slices.Clone(*old)
	}
	waits.list.Store(new(edit(list)))
}
