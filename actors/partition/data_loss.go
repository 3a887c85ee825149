package partition

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// suffixLost is the suffix of the marker file with which an operator accepts the loss of a replica's data.
//
// A node refuses to start if the only replica of a partition is missing or belongs to another one, because
// an operator has probably moved or copied files and can restore them. If that is impossible, an empty file
// named <partition directory>.lost lets the node serve its other partitions, with this replica offline.
const suffixLost = ".lost"

// checkPresent returns an error if the directory of a replica that has a checkpoint is missing. Opening the
// log would create an empty one in its place.
func (o *Options) checkPresent(r *Replica) error {
	exists, err := partitionlog.Exists(o.FS, r.Dir)
	if err != nil || exists {
		return err
	}
	return fmt.Errorf("directory %s %w", r.Dir, errMissing)
}

var errMissing = errors.New("is missing")

// openError decides what follows from a log that cannot be opened: a new copy from other replicas, the end
// of the node, or another attempt.
func (o *Options) openError(r *Replica, state []byte, rebuild bool, err error) error {
	err = fmt.Errorf("open log of %s: %w", r.Name(), err)
	repairable := state != nil && r.hasPeers()
	switch {
	case vfs.IsNoSpace(err):
		return err
	case repairable && errors.Is(err, errMissing) && o.looksUnmounted(r):
		return &applier.DataLossError{Err: fmt.Errorf("%w, and %s is empty: is its volume mounted? (to copy the "+
			"partitions from the other nodes make an empty file %s%s)", err, o.LogDir, r.Dir, suffixLost)}
	case repairable:
		return &applier.UnreadableError{Err: err, Substitute: func(state []byte, _ bool) (applier.Machine, error) {
			return o.openSubstitute(r, state)
		}}
	case !rebuild && isDataLoss(err):
		return o.dataLossError(r, err)
	case state != nil:
		return fmt.Errorf("%w (if that lasts, stop the node and run chronik-server storage salvage)", err)
	}
	return err
}

// hasPeers reports whether the partition has other replicas with data.
func (r *Replica) hasPeers() bool {
	if want := r.Want(); want != nil && len(group.WithoutWitnesses(want.Voters)) > 1 {
		return true
	}
	return r.Replicated
}

// looksUnmounted reports whether r is not the only replica that misses its directory, and none is left.
func (o *Options) looksUnmounted(r *Replica) bool {
	o.firstMissing.CompareAndSwap(nil, r)
	names, _ := o.FS.List(o.LogDir) // A directory that cannot be listed is as suspect as an empty one.
	return len(names) == 0 && o.firstMissing.Load() != r
}

// isDataLoss reports whether a log failed to open because its files are missing, corrupt or another
// partition's, rather than because of an I/O error.
func isDataLoss(err error) bool {
	_, damaged := errors.AsType[*partitionlog.CorruptError](err)
	_, foreign := errors.AsType[*partitionlog.ForeignError](err)
	return damaged || foreign || vfs.IsNotExist(err) || errors.Is(err, errMissing)
}

// dataLossError wraps err so that it stops the node, or only this replica if the marker file exists.
func (o *Options) dataLossError(r *Replica, err error) error {
	if _, missing := o.FS.Stat(r.Dir + suffixLost); missing == nil {
		if o.ReportLoss != nil {
			o.ReportLoss(r.Name())
		}
		return &applier.DataLossError{Err: err, Accepted: true}
	}
	return &applier.DataLossError{Err: fmt.Errorf("%w (to serve the other partitions without %s make an empty "+
		"file %s%s; to keep what is left of it run chronik-server storage salvage)",
		err, r.Name(), r.Dir, suffixLost)}
}
