package quota

import (
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
)

// limits is the set of quotas that is in effect on this node.
type limits struct {
	set      *quotas.Set
	replaced chan struct{} // closed when another set is in effect
}

// Refresh puts changed quotas into effect, and wakes those who wait on Changed. Every use of a quota does the
// same, but a node whose clients are all muted has no such use.
func (q *Manager) Refresh() { q.limits() }

// Changed returns a channel that is closed at the next change of any quota.
func (q *Manager) Changed() <-chan struct{} { return q.limits().replaced }

// Wait returns a client's throttle time under the current quotas.
func (q *Manager) Wait(k quotas.Key, who Who) time.Duration {
	account := q.Account(k)
	_, wait, _ := account.Left(who)
	return wait
}

// limits returns the newest quotas, after it has converted the meters to them.
func (q *Manager) limits() *limits {
	t := q.table
	if current := t.limits.Load(); current.set == q.read() {
		return current
	}
	t.mutex.Lock()
	defer t.mutex.Unlock()
	old, set := t.limits.Load(), q.read() // Read under the mutex, so that an older set never follows a newer.
	if old.set == set {
		return old
	}
	t.convert(set, q.time())
	next := &limits{set: set, replaced: make(chan struct{})}
	t.limits.Store(next)
	close(old.replaced)
	return next
}

// convert replaces the meters whose rate differs in set, and drops those without a limit. An account that is
// about to charge at the old rate finds its meter gone, and looks the limit up again. The caller holds the
// mutex.
func (t *table) convert(set *quotas.Set, now time.Duration) {
	t.evictIdle(now)
	for of, m := range t.meters {
		switch rate := of.rateIn(set); rate {
		case m.rate:
		case 0:
			m.paid.Store(gone)
			delete(t.meters, of)
			t.weight -= of.weight()
		default:
			t.meters[of] = m.successor(now, rate)
		}
	}
	for k, shared := range t.overflow { // Their debts were charged at many rates, and cannot be converted.
		shared.paid.Store(gone)
		t.overflow[k] = new(meter)
	}
}

// rateIn returns the limit of the clients that share the entry's meter, or 0 if there is none. That limit is
// set for the entity itself, or with defaults in the place of its names, in the order of quotas.Set.Limit.
func (e entry) rateIn(set *quotas.Set) float64 {
	for _, user := range withDefault(e.entity.User) {
		for _, clientID := range withDefault(e.entity.ClientID) {
			for _, ip := range withDefault(e.entity.IP) {
				if rate, found := set.Of(quotas.Entity{User: user, ClientID: clientID, IP: ip}).Of(e.key); found {
					return rate
				}
			}
		}
	}
	return 0
}

func withDefault(name quotas.Name) []quotas.Name {
	if name.Given() {
		return []quotas.Name{name, quotas.Default}
	}
	return []quotas.Name{name}
}
