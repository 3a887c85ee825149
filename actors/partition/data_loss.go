package partition

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// suffixLost is the suffix of the marker file with which an operator accepts the loss of a replica's data.
//
// A node refuses to start if the data of a partition is missing or belongs to another partition, because an
// operator has probably moved or copied files and can restore them. If that is impossible, an empty file
// named <partition directory>.lost lets the node serve its other partitions, with this replica offline.
const suffixLost = ".lost"

// checkPresent returns an error if the directory of a replica that has a checkpoint is missing. Opening the
// log would create an empty one in its place.
func (o *Options) checkPresent(r *Replica) error {
	exists, err := partitionlog.Exists(o.FS, r.Dir)
	switch {
	case err != nil:
		return fmt.Errorf("open log of %s: %w", r.Name(), err)
	case exists:
		return nil
	}
	return o.dataLossError(r, fmt.Errorf("directory %s is missing", r.Dir))
}

// isDataLoss reports whether a log failed to open because its files are missing, corrupt or another
// partition's, rather than because of an I/O error.
func isDataLoss(err error) bool {
	_, damaged := errors.AsType[*partitionlog.CorruptError](err)
	_, foreign := errors.AsType[*partitionlog.ForeignError](err)
	return damaged || foreign || vfs.IsNotExist(err)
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
		"file %s%s)", err, r.Name(), r.Dir, suffixLost)}
}
