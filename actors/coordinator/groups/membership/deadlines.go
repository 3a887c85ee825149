package membership

import (
	"iter"
	"time"

	"github.com/chronik-go/chronik/internal/evidence"
)

// fenceRetryDelay is the delay before a member is fenced again if its removal could not be written.
const fenceRetryDelay = time.Second

// Timers are the deadlines of a member, zero for none. Each is a result of SetDeadline.
type Timers struct {
	Session    time.Time // for the next heartbeat
	Rebalance  time.Time // for revoking partitions or tasks
	Join, Sync time.Time // for a classic member's JoinGroup and SyncGroup
}

func (t *Timers) first() time.Time { return First(t.Session, t.Rebalance, t.Join, t.Sync) }

// volatile is the state of a member that is not in the log.
type volatile[R any] struct {
	Timers
	reports R
}

func (g *Group[M, P, A, R]) volatileOf(id string) *volatile[R] {
	v := g.volatile[id]
	if v == nil {
		v = &volatile[R]{}
		g.volatile[id] = v
	}
	return v
}

// Timers returns the deadlines of a member.
func (g *Group[M, P, A, R]) Timers(id string) *Timers { return &g.volatileOf(id).Timers }

// Reports returns what the group remembers of a member's reports.
func (g *Group[M, P, A, R]) Reports(id string) *R { return &g.volatileOf(id).reports }

// SetDeadline notes a deadline that is being set, and returns it.
func (g *Group[M, P, A, R]) SetDeadline(deadline time.Time) time.Time {
	g.newDeadline = First(g.newDeadline, deadline)
	return deadline
}

// RenewSession restarts the session timeout of a member. A classic member has a timeout of its own.
func (g *Group[M, P, A, R]) RenewSession(now time.Time, one P, timeout time.Duration) {
	m := one.common()
	if m.Classic != nil {
		timeout = time.Duration(m.Classic.SessionMillis) * time.Millisecond
	}
	g.Timers(m.ID).Session = g.SetDeadline(now.Add(timeout))
}

// EndSessions lets the sessions of all members expire now.
func (g *Group[M, P, A, R]) EndSessions(now time.Time) {
	for _, id := range g.MemberIDs() {
		g.Timers(id).Session = g.SetDeadline(now)
	}
}

// WatchRevocation starts or cancels a member's rebalance timeout after a heartbeat. The timeout runs while
// the member is awaited: it has to revoke something, or to acknowledge something before that can be revoked.
func (g *Group[M, P, A, R]) WatchRevocation(now time.Time, before, after P, awaited bool) {
	m := after.common()
	switch timers := g.Timers(m.ID); {
	case !awaited:
		timers.Rebalance = time.Time{}
	case timers.Rebalance.IsZero() || !m.sameAssignment(before.common()):
		timers.Rebalance = g.SetDeadline(now.Add(m.Rebalance))
	}
}

// Expired yields the members with an expired deadline, in the order of their ids. The caller removes each.
func (g *Group[M, P, A, R]) Expired(now time.Time) iter.Seq[P] {
	return func(yield func(P) bool) {
		for _, id := range g.MemberIDs() {
			m, v := g.Members.Get(id), g.volatileOf(id)
			if !passed(now, v.first()) {
				continue
			}
			cause := evidence.RebalanceTimeout
			if passed(now, v.Session) {
				cause = evidence.SessionTimeout
			}
			g.NoteCause(g.GroupEpoch, m.common().Identify(), cause, nil)
			*v = volatile[R]{Timers: Timers{Session: g.SetDeadline(now.Add(fenceRetryDelay))}}
			if !yield(m) {
				return
			}
		}
	}
}

// Next returns the time at which a member next expires, or zero if there is no deadline. It scans all
// members.
func (g *Group[M, P, A, R]) Next() (next time.Time) {
	for id, v := range g.volatile {
		if g.Members.Get(id) != nil { // Otherwise it has left, but that is not written yet.
			next = First(next, v.first())
		}
	}
	return next
}

// NextNewDeadline returns the earliest deadline that was set since the previous call, or zero if there is
// none. A caller that has already scheduled a tick for the older deadlines uses it to avoid scanning all
// members.
func (g *Group[M, P, A, R]) NextNewDeadline() time.Time {
	first := g.newDeadline
	g.newDeadline = time.Time{}
	return first
}

// First returns the earliest non-zero deadline, or zero if there is none.
func First(deadlines ...time.Time) time.Time {
	var first time.Time
	for _, one := range deadlines {
		if !one.IsZero() && (first.IsZero() || one.Before(first)) {
			first = one
		}
	}
	return first
}

func passed(now, deadline time.Time) bool { return !deadline.IsZero() && !now.Before(deadline) }
