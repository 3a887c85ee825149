package raftactor

import (
	"errors"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Damage is the condition of the files of an open machine.
type Damage uint8

// The zero value of Damage means that none is known.
const (
	Patchable   Damage = iota + 1 // The owner of the machine may yet repair it.
	Unpatchable                   // The machine, an applier.Recopier, has to be copied again.
)

const (
	// yieldTicks is the number of reviews after which a damaged leader hands over, and between its attempts.
	yieldTicks = 3
	// openAttempts is how often Open has to fail in a row until the files count as unreadable.
	openAttempts = 2
)

// Recopy describes a replica of this node that is being copied again.
type Recopy struct {
	Name       string
	Unreadable error // why its files cannot be opened, or nil
	Err        error // see group.RecopyStatus
}

// Recopies is updated by the host, and any goroutine may read it.
type Recopies struct {
	running   atomic.Pointer[[]Recopy]
	stalled   atomic.Pointer[[]string]
	completed atomic.Int64
}

// Running returns the unfinished copies.
func (r *Recopies) Running() []Recopy {
	if running := r.running.Load(); running != nil {
		return *running
	}
	return nil
}

// Stalled returns group.Stall.Describe of the salvaged replicas that find no leader.
func (r *Recopies) Stalled() []string {
	if stalled := r.stalled.Load(); stalled != nil {
		return *stalled
	}
	return nil
}

// Register adds the metrics to a registry.
func (r *Recopies) Register(registry prometheus.Registerer) {
	registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "chronik_recopies", Help: "Damaged replicas of this node that have to be copied again.",
	}, func() float64 { return float64(len(r.Running())) }), prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "chronik_recopies_completed_total", Help: "Damaged replicas that were replaced by a new copy.",
	}, func() float64 { return float64(r.completed.Load()) }))
}

// repair is what the host knows of the damage of a unit.
type repair struct {
	damagedFor  int // in reviews
	failedOpens int
	unreadable  *applier.UnreadableError // set while the unit runs with a substitute for its machine
	reopening   bool
}

func (u *unit) inRepair() bool { return u.repair.damagedFor > 0 || u.status.Recopy() != nil }

// reviewDamage advances the repair of a unit by one review, and returns its condition.
func (h *host) reviewDamage(u *unit, damage Damage) condition {
	r := &u.repair
	if r.unreadable != nil {
		damage = Unpatchable
	}
	if r.damagedFor++; damage == 0 {
		r.damagedFor = 0
	}
	if u.state == Running && u.inRepair() {
		u.address.Tell(group.Repair{
			Yield:  damage != 0 && r.damagedFor%yieldTicks == 0 || damage == Unpatchable && u.status.Recopy() == nil,
			Recopy: damage == Unpatchable && (r.unreadable != nil || u.status.View().Peers > 0),
		})
	}
	if damage == 0 {
		return healthy
	}
	return damaged
}

func (h *host) publishRecopies(units []*unit) {
	var running []Recopy
	var stalled []string
	for _, u := range units {
		if stall := u.status.Stall(); stall != 0 {
			stalled = append(stalled, stall.Describe(u.spec.Name))
		}
		recopy, status := Recopy{Name: u.spec.Name}, u.status.Recopy()
		if status != nil {
			recopy.Err = status.Err
		}
		if u.repair.unreadable != nil {
			recopy.Unreadable = u.repair.unreadable
		}
		if status != nil || recopy.Unreadable != nil {
			running = append(running, recopy)
		}
	}
	h.config.Recopies.running.Store(&running)
	h.config.Recopies.stalled.Store(&stalled)
}

// noteUnreadable decides whether the next incarnation of a failed unit runs with a substitute.
func (h *host) noteUnreadable(c *kit.Context, u *unit) {
	cause, is := errors.AsType[*applier.UnreadableError](u.cause)
	if !is {
		u.repair.failedOpens, u.repair.unreadable = 0, nil
		return
	}
	if u.repair.failedOpens++; u.repair.failedOpens >= openAttempts {
		u.repair.unreadable = cause
		h.takeOffline(c, u)
	}
}

// reopen stops a unit, which terminated then starts again with its own machine.
func (h *host) reopen(c *kit.Context, m group.Reopen) {
	u := h.names[m.Name]
	if u == nil || u.incarnation != m.Incarnation || u.state != Running || u.repair.reopening {
		return
	}
	u.repair.reopening, u.repair.unreadable = true, nil
	if m.Repaired {
		u.repair.failedOpens = 0
		h.config.Recopies.completed.Add(1)
		u.describe(c.Log().Warn()).Msg("replacing a damaged replica with its new copy")
	}
	c.Stop(u.address)
}
