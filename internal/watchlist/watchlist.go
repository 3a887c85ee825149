package watchlist

import (
	"slices"
	"sync"
	"sync/atomic"
)

// Source is something that changes. The zero value is ready, and any goroutine may use it.
type Source struct {
	version   atomic.Uint64
	isWatched atomic.Bool
	mu        sync.Mutex
	lists     []*List
}

// Version returns a number for List.Watch. The caller gets it before it reads the state of the source.
func (s *Source) Version() uint64 { return s.version.Load() }

// Changed adds the source to the lists that watch it, and ends those watches. The caller has published the
// new state before.
//
// No change is lost: Changed raises the version and then reads isWatched, and Watch sets isWatched and then
// reads the version. Whichever comes second sees the other's write.
func (s *Source) Changed() {
	if s.version.Add(1); !s.isWatched.Load() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, list := range s.lists {
		list.add(s)
	}
	s.isWatched.Store(false) // not before, or another call could return while a list lacks the source
	clear(s.lists)
	s.lists = s.lists[:0]
}

// Watchers returns about how many lists the next call of Changed has to add the source to.
func (s *Source) Watchers() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.lists)
}

// List collects the sources that have changed. The zero value is ready, and any goroutine may use it.
type List struct {
	isClosed atomic.Bool
	mu       sync.Mutex
	changed  []*Source
	wake     func()
}

// Watch has the next change of a source added to the list. It returns false, and watches nothing, if the
// source has changed since it had that version. The list must not watch the source already.
func (l *List) Watch(s *Source, version uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isWatched.Store(true); s.version.Load() != version {
		return false
	}
	if len(s.lists) == cap(s.lists) { // Room for as many again keeps these searches rare.
		s.lists = slices.DeleteFunc(s.lists, func(other *List) bool { return other.isClosed.Load() })
		s.lists = slices.Grow(s.lists, len(s.lists))
	}
	s.lists = append(s.lists, l)
	return true
}

func (l *List) add(s *Source) {
	l.mu.Lock()
	wake := l.wake
	if l.wake = nil; !l.isClosed.Load() {
		l.changed = append(l.changed, s)
	}
	l.mu.Unlock()
	if wake != nil {
		wake()
	}
}

// Take calls fn for the sources that have changed, in that order, and empties the list. It also cancels
// OnChange. fn must not use the list.
func (l *List) Take(fn func(*Source)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.changed {
		fn(s)
	}
	clear(l.changed)
	l.changed, l.wake = l.changed[:0], nil
}

// OnChange calls wake once, as soon as the list is not empty or is closed. wake must neither block nor use a
// Source.
func (l *List) OnChange(wake func()) {
	l.mu.Lock()
	waits := len(l.changed) == 0 && !l.isClosed.Load()
	if waits {
		l.wake = wake
	}
	l.mu.Unlock()
	if !waits {
		wake()
	}
}

// Close ends all watches. The sources forget the list when they change, or get further watchers.
func (l *List) Close() {
	l.mu.Lock()
	l.isClosed.Store(true)
	wake := l.wake
	l.changed, l.wake = nil, nil
	l.mu.Unlock()
	if wake != nil {
		wake()
	}
}
