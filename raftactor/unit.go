package raftactor

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/walactor"
)

// State is the state of a unit.
//
//	state     means                                      left by
//	running   core and applier work                      failure → failed; Stop → stopping
//	failed    a panic or hang; the actors are ending     their end → waiting or given up; Stop → stopping
//	waiting   for a backoff, or for its disk             time → running; Stop → removing, or gone
//	given up  past its restart limit, or beyond help     like waiting, but only Stop if beyond help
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
	gone        bool      // the actors of this incarnation are terminated
	awaitsDisk  bool      // it is built again when its disk is back
	cause       error     // of the last failure
	failures    *failures // nil until the first failure
	repair      repair
	stops       []Stop // to be answered when it is gone
	status      *group.Status
	ticks       int         // reviews since it began to run, or failed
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

func (u *unit) key() replicaKey { return replicaKey{u.spec.Group, u.spec.Replica} }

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
// write-ahead log is gone and with it, soon, its disk or the node.
func isFinal(err error) bool {
	var contradiction *group.StateError
	dataLost, _ := isDataLoss(err)
	return dataLost || errors.As(err, &contradiction) || errors.Is(err, walactor.ErrFailed)
}
