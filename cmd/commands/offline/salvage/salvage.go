package salvage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Options name the directory of a stopped node. All fields after NodeID may be zero.
type Options struct {
	FS           vfs.FS
	Dir, WALDir  string
	NodeID       int32
	WALFileBytes int64
	// GiveUp names partitions, as in orders-3, whose damaged batches no other replica and no bucket has either.
	GiveUp []string
	// AcceptLostAccess permits a salvage in spite of Report.AccessLost.
	AcceptLostAccess bool
	// Settings are those of the node. They show whether it controls access.
	Settings *config.Config
	// InternalPartitions has the configured sizes of the coordinators' topics, in case the metadata is lost.
	InternalPartitions map[string]int32
	// ListBucket returns the uploaded segments of a partition whose table of them is lost.
	ListBucket func(partitionlog.Origin) ([]partitionlog.RemoteSegment, error)
	// Confirm is called before Salvage gives anything up. An error ends it.
	Confirm func(Report) error
}

func (o *Options) storage(fs vfs.FS) storage.Config {
	return storage.Config{
		FS: fs, Dir: o.Dir, WALDir: o.WALDir, NodeID: o.NodeID, WALFileBytes: o.WALFileBytes,
		Claims: partition.Claims,
	}
}

func (o *Options) logDir() string { return cmp.Or(o.WALDir, path.Join(o.Dir, "wal")) }

// Verify reads a data directory and changes nothing. Damage is no error; a running node is.
func Verify(ctx context.Context, o Options) (Report, error) {
	p, err := newPlan(ctx, o)
	if err != nil {
		return Report{}, err
	}
	return p.report, p.close()
}

// Salvage gives up what Verify reports as lost, and replaces the other damaged files. It may be interrupted
// at any moment, and repeated. The caller must have checked that the directory belongs to a node.
func Salvage(ctx context.Context, o Options) (Report, error) {
	report, err := o.resume()
	if err == nil && !report.NeedsSalvage {
		report, err = o.run(ctx)
	}
	if err != nil || !report.NeedsSalvage {
		return report, err
	}
	stopped, err := storage.OpenStopped(o.storage(o.FS)) // That restores the small files, as a start does.
	if err != nil {
		return report, fmt.Errorf("the old files are in %s, but the node cannot start: %w", report.SetAside, err)
	}
	return report, stopped.Close()
}

func (o *Options) run(ctx context.Context) (_ Report, err error) {
	p, err := newPlan(ctx, *o)
	if err != nil {
		return Report{}, err
	}
	defer func() { err = errors.Join(err, p.close()) }()
	if !p.report.NeedsSalvage {
		return p.report, nil
	}
	if p.report.AccessLost && !o.AcceptLostAccess {
		return p.report, ErrAccessLost
	}
	if err = p.checkSpace(); err == nil && o.Confirm != nil {
		err = o.Confirm(p.report)
	}
	if err != nil {
		return p.report, err
	}
	j, err := p.stage(ctx)
	if err != nil {
		return p.report, fmt.Errorf("nothing was given up: %w", errors.Join(err, o.discard()))
	}
	if err = p.commit(j); err == nil {
		err = o.finish(j)
	}
	if err != nil {
		return p.report, fmt.Errorf("the salvage is not complete, so run it again: %w", err)
	}
	return j.Report, nil
}
