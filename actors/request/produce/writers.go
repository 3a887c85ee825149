package produce

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// keepIdle is how long a write actor without a request is kept at least. It is stopped within twice that.
const keepIdle = time.Second

// Writers are the write actors of one parent. An actor that has answered its request takes the next one,
// which saves a spawn and a stop. The zero value is ready for use.
type Writers struct {
	idle       []*writer // The last one is used next.
	unused     int       // the least length of idle since the last Sweep
	isSweeping bool
}

// writer is what a parent knows of a write actor.
type writer struct {
	address kit.Address
	// next passes a request to the actor, which takes it at its next message. That is usually the reply to a
	// proposal, so the request needs no message of its own.
	next atomic.Pointer[Gather]
}

// Sweep is the timer message of a parent for Writers.Sweep.
type Sweep struct{}

// Begin gives a request to a write actor, and returns that. It calls spawn if none is idle. The caller then
// proposes the appends, or waits for Verified if they were unverified. The gather belongs to the actor.
func (ws *Writers) Begin(slot uint64, gather *Gather, timeout time.Duration, spawn func(kit.Spec) kit.Address,
) kit.Address {
	gather.slot, gather.timeout, gather.began = slot, timeout, gather.hints.env.Now()
	last := len(ws.idle) - 1
	if last < 0 {
		w := new(writer)
		w.next.Store(gather)
		w.address = spawn(kit.Spec{
			New:   func() kit.Actor { return &Actor{writer: w} },
			Hang:  kit.HangPolicy{Then: kit.Replace, Affects: kit.OneCaller},
			Brief: true, Queued: true,
		})
		return w.address
	}
	w, isUnverified := ws.idle[last], gather.Unverified()
	ws.idle, ws.unused = slices.Delete(ws.idle, last, last+1), min(ws.unused, last)
	if w.next.Store(gather); isUnverified {
		w.address.Tell(verify{})
	}
	return w.address
}

// OnDone takes back the actor of a request. The parent must not call it for a request that it has already
// answered, because the actor may have failed.
func (ws *Writers) OnDone(c *kit.Context, m Done) {
	if m.idle == nil {
		return
	}
	if ws.idle = append(ws.idle, m.idle); !ws.isSweeping {
		ws.scheduleSweep(c)
	}
}

func (ws *Writers) scheduleSweep(c *kit.Context) {
	ws.unused, ws.isSweeping = len(ws.idle), true
	c.After(keepIdle, Sweep{})
}

// Sweep stops the actors that have had no request since the last sweep.
func (ws *Writers) Sweep(c *kit.Context) {
	for _, w := range ws.idle[:ws.unused] {
		c.Stop(w.address)
	}
	if ws.idle = slices.Delete(ws.idle, 0, ws.unused); len(ws.idle) > 0 {
		ws.scheduleSweep(c)
	} else {
		*ws = Writers{}
	}
}

// OnFailed forgets a child that has failed, if it is an idle write actor.
func (ws *Writers) OnFailed(who kit.Address) {
	ws.idle = slices.DeleteFunc(ws.idle, func(w *writer) bool { return w.address.Equal(who) })
	ws.unused = min(ws.unused, len(ws.idle))
}
