package coordinator

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// reads holds the requests that are answered from memory. Each waits for a leadership check that began
// after its arrival, because another leader may have been elected and accepted later offsets. One check is in
// flight at a time, and requests that arrive meanwhile share the next check.
type reads struct {
	token    uint64 // token of the check in flight; 0 if none
	since    time.Time
	inflight []groupactor.Ask
	next     []groupactor.Ask

	confirmed time.Time // when the last successful check began
	lastTurn  time.Time
	frozen    bool // The actor has stood still during the check in flight.
}

// freezeGap exceeds the time between two turns of a coordinator that waits; see coordinatorkit.Overdue.
const freezeGap = 2 * time.Second

// noteTurn tells a frozen node, whose check may have succeeded long ago, from a check that slow disks delay.
func (r *reads) noteTurn(now time.Time) {
	r.frozen = r.frozen || now.Sub(r.lastTurn).Abs() >= freezeGap
	r.lastTurn = now
}

// confirmTimeout is the time after which a leadership check fails, and its clients look for the coordinator.
const confirmTimeout = 5 * time.Second

// heartbeatLease is how long after a leadership check heartbeats are answered without another one. It is half
// of the shortest session that members may ask for by default.
const heartbeatLease = 3 * time.Second

// needsCheck reports whether a request has to wait for a leadership check.
func (r *reads) needsCheck(body any, now time.Time) bool {
	_, fetches := body.(groupactor.Fetch)
	return fetches || r.lacksLease(body, now)
}

// lacksLease reports whether a request is a heartbeat for which the last leadership check is too old.
func (r *reads) lacksLease(body any, now time.Time) bool {
	expired := now.Sub(r.confirmed).Abs() >= heartbeatLease
	switch request := body.(type) {
	case *kmsg.HeartbeatRequest:
		return expired
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return expired && request.MemberEpoch > 0
	case *kmsg.StreamsGroupHeartbeatRequest:
		return expired && request.MemberEpoch > 0
	}
	return false
}

func (r *reads) wait(m groupactor.Ask) { r.next = append(r.next, m) }

// answers reports whether m is the reply to the leadership check in flight.
func (r *reads) answers(m group.Proposed) bool { return r.token != 0 && r.token == m.Token }

// confirm starts a leadership check for the waiting requests, unless an earlier check is in flight.
func (a *Actor) confirm(c *kit.Context) {
	if len(a.reads.next) == 0 || a.reads.token != 0 {
		return
	}
	a.reads.token, a.reads.since, a.reads.frozen = a.proposals.Token(), c.Now(), false
	a.reads.inflight, a.reads.next = a.reads.next, nil
	check := group.Confirm{Term: uint64(a.options.Epoch)}
	group.Call(a.options.Replica.Core, confirmTimeout,
		group.Propose{Request: check, ReplyTo: c.Self(), Token: a.reads.token})
}

// onConfirmed passes on the requests that waited for the confirmation. Their group may have gone or failed
// since.
func (a *Actor) onConfirmed(c *kit.Context, now time.Time, err error) {
	inflight := a.reads.inflight
	a.reads.token, a.reads.inflight = 0, nil
	if err == nil {
		a.reads.confirmed = a.reads.since
	}
	a.catchUp()
	for _, m := range inflight {
		switch {
		case errors.Is(err, context.DeadlineExceeded):
			m.Answer(protocol.CoordinatorNotAvailable, nil)
		case err != nil:
			m.Answer(codeOf(err), nil)
		case a.reads.frozen && a.reads.lacksLease(m.Body, now):
			m.Answer(protocol.CoordinatorNotAvailable, nil)
		case a.reloading[m.Group]:
			m.Answer(protocol.CoordinatorLoadInProgress, nil)
		case a.activate(c, m.Group) == nil:
			m.Answer(groupactor.Missing(m.Body), nil)
		default:
			a.groups[m.Group].forward(now, m)
		}
	}
}
