package raftactor

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// State is the state of a unit.
//
//	state     means                                      left by
//	running   core and applier work                      failure → failed; Stop → stopping
//	failed    a panic; the actors are being stopped      they are gone → waiting or given up; Stop → stopping
//	waiting   backoff before it is built again          time → running; Stop → removing, or gone
//	given up  offline                                    Stop → removing, or gone
//	stopping  the actors are being stopped               they are gone → removing, or gone
//	removing  the tombstone is being written             written → gone
type State uint8

// States of a unit.
const (
	Running State = iota
	Failed
	Waiting
	GivenUp
	Stopping
	Removing
)

var stateNames = [...]string{"running", "failed", "waiting", "offline", "stopping", "removing"}

func (s State) String() string { return stateNames[s] }

// unit is a core with its applier, over all its incarnations.
type unit struct {
	spec        Spec
	address     kit.Address
	incarnation uint32
	state       State
	gone        bool // the actors of this incarnation are terminated
	awake       bool
	tickPlace   int           // in the list of awake units
	cause       error         // of the last failure
	restarts    *kit.Restarts // nil until the first failure
	stops       []Stop        // to be answered when it is gone
	status      *group.Status
	wanted      *atomic.Pointer[group.Want]
	opened      atomic.Bool // this process has had the machine open
}

// open opens the machine, in the applier's turn. Only one that was open before counts as rebuilt, however
// often the unit has failed: until then its files are as the last process, or an operator, has left them.
func (u *unit) open(state []byte, rebuild bool) (applier.Machine, error) {
	machine, err := u.spec.Open(state, rebuild)
	if err == nil {
		u.opened.Store(true)
	}
	return machine, err
}

// The restart policy for a failed unit. The first backoff is short, since most callers wait less than a
// second for a leader.
const (
	restartLimit  = 5
	restartWithin = 30 * time.Second
	restartMin    = 50 * time.Millisecond
	restartMax    = 5 * time.Second
)

// restartDelay returns how long to wait before a failed unit is rebuilt, or false to take it offline.
//
// A full disk is no fault of the unit, and heals when checkpoints, retention or an operator make room; a lack
// of file descriptors heals when clients leave. So the unit tries again without end, at a pace that costs
// nothing.
func (u *unit) restartDelay(now time.Time) (wait time.Duration, again bool) {
	switch {
	case isFinal(u.cause):
		return 0, false
	case errors.Is(u.cause, wal.ErrNoSpace), vfs.IsNoSpace(u.cause):
		return restartMax, true
	}
	if u.restarts == nil {
		u.restarts = &kit.Restarts{Limit: restartLimit, Within: restartWithin, Min: restartMin, Max: restartMax}
	}
	return u.restarts.Failed(now)
}

// remove reports whether any waiting Stop asks to remove the group from the WAL.
func (u *unit) remove() bool {
	return slices.ContainsFunc(u.stops, func(s Stop) bool { return s.Remove })
}

// asError returns the reason of a panic as an error.
func asError(reason any) error {
	if err, ok := reason.(error); ok {
		return err
	}
	return fmt.Errorf("panic: %v", reason)
}

// isDataLoss reports whether err says that a replica has lost data, and whether the operator has accepted the
// loss.
func isDataLoss(err error) (dataLost, accepted bool) {
	if reason, is := errors.AsType[*applier.DataLossError](err); is {
		return true, reason.Accepted
	}
	return false, false
}

// isFinal reports whether building the unit again cannot help: its state is contradictory, or the
// write-ahead log is gone and with it, soon, the node.
func isFinal(err error) bool {
	var contradiction *group.StateError
	dataLost, _ := isDataLoss(err)
	return dataLost || errors.As(err, &contradiction) ||
		errors.Is(err, walactor.ErrFailed) || errors.Is(err, kit.ErrStopped)
}
