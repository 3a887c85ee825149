package fetch

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/watchlist"
)

// A fetch looks only at the active partitions of its session, so the idle ones cost it nothing.
//
//	a partition that is  becomes  when
//	active               idle     a fetch finds nothing to tell the client about it
//	idle                 active   its log, its leadership or its config changes; a request names it
//	idle                 active   anything changes that applies to all partitions (conditions); or else after
//	                              fullCheckInterval, for what no event announces, such as an unfit follower
const (
	// A session with fewer partitions has none idle.
	minIdleSession = 9
	// A partition's applier wakes its idle sessions before it acknowledges a write. So a partition that has had
	// records lately is idle in only that many sessions, and its actor wakes the others.
	maxBusyWatchers   = 8
	fullCheckInterval = 5 * time.Second
)

// conditions has what the result of an idle partition depends on, apart from the partition itself.
type conditions struct {
	image     uint64 // its version
	access    *request.Access
	login     *int // see Actor.login
	rack      string
	version   int16
	committed bool
	isStalled bool
}

// idleSet has the idle partitions of a session.
type idleSet struct {
	entryList
	count int
	// watched has the partitions that changes has yet to report. The entry is nil for an active one.
	watched    map[*watchlist.Source]*entry
	conditions conditions
	checked    time.Time // when all partitions were last active
}

// check makes the partitions active that a fetch has to look at: those that have changed, or all.
func (s *session) check(now time.Time, current conditions, all bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	idle := &s.idle
	s.takeChanges(nil)
	isCluttered := len(idle.watched) > 2*len(s.byKey) // The client has forgotten these partitions.
	if age := now.Sub(idle.checked); !all && !isCluttered && current == idle.conditions && !current.isStalled &&
		age >= 0 && age < fullCheckInterval {
		return
	}
	for idle.checked, idle.conditions = now, current; idle.first != nil; {
		s.activate(idle.first)
	}
	for e := s.first; e != nil; e = e.next {
		e.isBusy = false
	}
	if isCluttered {
		s.changes.Swap(nil).Close()
		idle.watched = nil
	}
}

// takeChanges makes the changed partitions active, and passes them to fn, unless that is nil.
func (s *session) takeChanges(fn func(*entry)) {
	if s.idle.watched == nil {
		return
	}
	s.changes.Load().Take(func(source *watchlist.Source) {
		if e := s.idle.watched[source]; e != nil {
			if s.activate(e); fn != nil {
				fn(e)
			}
		}
		delete(s.idle.watched, source)
	})
	for s.isDropped.Load() && s.idle.first != nil { // Its list is closed, and a fetch may still wait.
		e := s.idle.first
		if s.activate(e); fn != nil {
			fn(e)
		}
	}
}

// activate puts an idle entry behind the active ones.
func (s *session) activate(e *entry) {
	if e.source != nil {
		s.idle.unlink(e)
		s.idle.watched[e.source], e.source = nil, nil
		s.idle.count--
		s.link(e)
	}
}

// maybeDeactivate makes the partition of an unchanged item idle, unless it has records for the client, or has
// changed since it was inspected. It reports whether it did.
func (s *session) maybeDeactivate(i *item) bool {
	e := i.entry
	if len(s.byKey) < minIdleSession || !i.isAtEnd || e.source != nil || s.byKey[e.key] != e {
		return false
	}
	source := i.replica.Changes()
	if s.idle.watched == nil {
		s.idle.watched = map[*watchlist.Source]*entry{}
		s.changes.Store(new(watchlist.List))
	}
	if s.isDropped.Load() || source.Version() != i.version {
		return false
	}
	if _, isWatched := s.idle.watched[source]; !isWatched {
		if e.isBusy && source.Watchers() >= maxBusyWatchers || !s.changes.Load().Watch(source, i.version) {
			return false
		}
	}
	s.unlink(e)
	s.idle.link(e)
	s.idle.watched[source], e.source = e, source
	s.idle.count++
	return true
}

// withoutIdle makes those partitions of a fetch idle for which it has nothing, and returns the other items.
func (s *scope) withoutIdle(items []item) []item {
	if s.session == nil || s.full {
		return items
	}
	s.session.mutex.Lock()
	defer s.session.mutex.Unlock()
	if s.session.epoch != s.epoch || len(s.session.byKey) < minIdleSession {
		return items
	}
	return slices.DeleteFunc(items, func(i item) bool {
		return i.isUnchanged() && s.session.maybeDeactivate(&i)
	})
}

// partitionsChanged signals that idle partitions of a delayed fetch have changed.
type partitionsChanged struct{}

// IsReply implements kit.Reply: the client may have left meanwhile.
func (partitionsChanged) IsReply() {}

func (a *Actor) conditionsOf(w *pendingFetch) conditions {
	return conditions{
		image: a.env.Image().Version(), access: a.env.Access(), login: a.login, rack: w.limits.rack,
		version: w.limits.version, committed: w.limits.committed, isStalled: a.env.IsStalled(),
	}
}

// watchIdle has a delayed fetch woken when one of its idle partitions changes.
func (a *Actor) watchIdle(c *kit.Context, w *pendingFetch) {
	s := w.scope.session
	if s == nil {
		return
	}
	if a.wake == nil {
		self := c.Self()
		a.wake = func() { self.Tell(partitionsChanged{}) }
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.idle.count > 0 && s.epoch == w.scope.epoch {
		s.changes.Load().OnChange(a.wake)
	}
}

// addChanged adds the idle partitions that have changed to a delayed fetch, as woken items. It leaves them to
// a later fetch of the session, if there is one.
func (a *Actor) addChanged(w *pendingFetch) {
	s := w.scope.session
	if s == nil {
		return
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.epoch != w.scope.epoch {
		return
	}
	var changed []*entry
	s.takeChanges(func(e *entry) { changed = append(changed, e) })
	r := a.resolver()
	for _, e := range changed {
		w.woken, w.items = append(w.woken, len(w.items)), append(w.items, r.item(e))
	}
	if len(changed) > 0 {
		w.limitToTenants(a.env.FetchAccount(a.client))
	}
}
