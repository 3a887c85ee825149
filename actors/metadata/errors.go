package metadata

import (
	"context"
	"errors"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Errors that concern the state of the metadata log rather than the content of a request.
var (
	errTimedOut = &protocol.Error{
		Code:    protocol.RequestTimedOut,
		Message: "The change was not confirmed in time; it may still be made.",
	}
	errNeeded = &protocol.Error{
		Code: protocol.RequestTimedOut,
		Message: "The broker cannot leave yet: the metadata log needs its vote until enough others can be " +
			"reached and have caught up.",
	}
	errLostLeadership = &protocol.Error{
		Code:    protocol.RequestTimedOut,
		Message: "The controller changed before the change was confirmed; it may still be made.",
	}
	errBusy = &protocol.Error{
		Code:    protocol.RequestTimedOut,
		Message: "Too many changes are under way; this one was not begun.",
	}
	errNotController = &protocol.Error{
		Code:    protocol.NotController,
		Message: "This broker does not lead the metadata log.",
	}
	errRegistration = &protocol.Error{Code: protocol.InvalidRegistration} // compares by code
	errRemoved      = &protocol.Error{
		Code:    protocol.BrokerIDNotRegistered,
		Message: discovery.RemovedReason,
	}
	errJoins         = errors.New("this node was started with join, so it never bootstraps a cluster")
	errClusterKnown  = errors.New("this node belongs to a cluster or is bootstrapping one already")
	errNoProducerIDs = &protocol.Error{
		Code:    protocol.CoordinatorLoadInProgress,
		Message: "Producer ids are being allocated.",
	}
)

// callerError converts an error of the Raft group or of a mailbox to the error that the caller gets. The
// controller's errors are returned unchanged.
func callerError(err error) error {
	var answer *protocol.Error
	switch {
	case err == nil || errors.As(err, &answer):
		return err
	case errors.Is(err, group.ErrLostLeadership), errors.Is(err, kit.ErrOutcomeUnknown):
		return errLostLeadership
	case errors.Is(err, context.DeadlineExceeded):
		return errTimedOut
	case notBegun(err):
		return errNotController
	case errors.Is(err, group.ErrBusy):
		return errBusy
	}
	return err
}

// notBegun reports whether a proposal certainly did not enter the log and may be tried again.
func notBegun(err error) bool {
	var notLeader group.ErrNotLeader
	return errors.As(err, &notLeader) || errors.Is(err, kit.ErrStopped) || errors.Is(err, group.ErrStillVoter)
}
