package applier

import (
	"errors"
	"fmt"
)

// ErrLostLeadership says that the outcome of a proposal is unknown; see group.ErrLostLeadership.
var ErrLostLeadership = errors.New("lost leadership, the outcome is unknown")

// ErrLowDisk is returned by a Snapshotter that has no disk space for a snapshot. The transfer is repeated
// after a pause. The machine may have deleted data that the sender no longer has.
var ErrLowDisk = errors.New("disk is nearly full")

// unknownOutcome is the answer to a proposal that had entered the log when the replica was stopped.
func unknownOutcome(err error) error { return fmt.Errorf("%w: %w", ErrLostLeadership, err) }
