package registry

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/protocol"
)

// pendingSync is a Sync that waits first for the confirmed end of the log, and then for the records up to it.
type pendingSync struct {
	Sync
	timer     kit.Reminder
	end       protocol.Offset
	confirmed bool
	done      bool
}

func (p *pendingSync) finish(snapshot Snapshot, err error) {
	if !p.done {
		p.done = true
		p.timer.Stop()
		p.ReplyTo.Tell(Synced{Snapshot: snapshot, Err: err})
	}
}

func (a *Actor) onSync(c *kit.Context, m Sync) {
	if len(a.syncs) >= maxSyncs {
		m.Refuse(ErrBusy)
		return
	}
	one := &pendingSync{Sync: m}
	one.timer.Set(c, RequestTimeout, syncExpired{one})
	a.syncs = append(a.syncs, one)
}

// maybeConfirm asks for the end of the log once for all waiting requests. A request that arrives later needs
// the next call, because this call may miss a write that is acknowledged in between.
func (a *Actor) maybeConfirm(c *kit.Context) {
	if a.log.confirming {
		return
	}
	waiting := slices.DeleteFunc(slices.Clone(a.syncs), func(one *pendingSync) bool { return one.confirmed })
	if len(waiting) == 0 {
		return
	}
	a.log.confirming = true
	known := a.log.end
	then := func(c *kit.Context, r response) {
		if a.log.confirming = false; r.err != nil {
			a.pause(c, r.err)
			return
		}
		if r.End < known { // The only replica has lost its disk.
			c.Guard(a.discardState)
			return
		}
		a.log.learn(r)
		a.log.readDue, a.lastErr = a.log.readDue || !a.log.caughtUp, nil
		for _, one := range waiting {
			one.confirmed, one.end = true, r.End
		}
	}
	switch {
	case a.topic != nil:
		a.call(c, a.leader(), requestHeader{opConfirm, a.log.position()}, nil, then)
	default:
		// Another node may have created the topic. In that case the barrier brings the topic into the image, and
		// refreshImage discards this call.
		a.submit(c, controller.ReadBarrier(), then)
	}
}

func (a *Actor) answerSyncs() {
	snapshot, err := a.options.Store.snapshot()
	a.syncs = slices.DeleteFunc(a.syncs, func(one *pendingSync) bool {
		switch {
		case !one.confirmed:
		case a.log.caughtUp && a.log.next >= one.end:
			one.finish(snapshot, err)
		case a.log.readErr != nil:
			one.finish(Snapshot{}, a.findProblem())
		}
		return one.done
	})
}
