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
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Options name the directory of a stopped node. All fields after NodeID may be zero.
type Options struct {
	FS           vfs.FS
	Dir, WALDir  string
	NodeID       int32
	WALFileBytes int64
	// Disks are the absolute paths of the other directories of data_dirs.
	Disks []string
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

	parent      datadir.Parent // of Dir
	hasShards   bool
	hasLostHome bool // see lost_home.go
}

func (o *Options) storage(fs vfs.FS) storage.Config {
	return storage.Config{
		FS: fs, Dir: o.Dir, WALDir: o.WALDir, NodeID: o.NodeID, WALFileBytes: o.WALFileBytes,
		Claims: partition.Claims, Parent: o.parent,
	}
}

func (o *Options) logDir() string { return cmp.Or(o.WALDir, path.Join(o.Dir, "wal")) }

// Verify reads the directories of a node and changes nothing. Damage is no error; a running node is.
func Verify(ctx context.Context, o Options) (Report, error) {
	if owner := datadir.LostOwner(o.FS, o.Dir, o.Disks); owner != "" {
		return o.verifyLostHome(ctx, owner)
	}
	w, err := newPlans(ctx, o)
	if err != nil {
		return Report{}, err
	}
	return w.summary(), w.close()
}

// Salvage gives up what Verify reports as lost, and replaces the other damaged files. It may be interrupted
// at any moment, and repeated. The caller must have checked that the directory belongs to a node.
func Salvage(ctx context.Context, o Options) (Report, error) {
	if report, err := o.maybeInherit(ctx); err != nil {
		return report, err
	}
	report, changed, err := o.resumeAll()
	if err == nil && (len(changed) == 0 || o.hasShards) {
		var rest Report
		var more []Options
		if rest, more, err = o.run(ctx); len(changed) == 0 || rest.NeedsSalvage {
			report.merge(rest)
		}
		changed = append(changed, more...)
	}
	for _, directory := range changed {
		if err != nil {
			break
		}
		// That restores the small files, as a start does.
		stopped, failure := storage.OpenStopped(directory.storage(o.FS))
		if failure != nil {
			return report, fmt.Errorf("the old files are in %s, but the node cannot start: %w",
				report.SetAside, failure)
		}
		err = stopped.Close()
	}
	return report, err
}

// resumeAll completes or discards the interrupted salvages of all shards, and returns those that it has
// completed.
func (o *Options) resumeAll() (report Report, completed []Options, err error) {
	report = newReport()
	err = changeDir(o.FS, o, func(home *datadir.Dir) error {
		resumed, err := o.resume()
		if report.merge(resumed); resumed.NeedsSalvage {
			completed = append(completed, *o)
		}
		for _, found := range shard.Find(o.FS, home, o.Disks) {
			further := o.of(found)
			if o.hasShards = true; err != nil || !further.exists(further.folder()) {
				continue
			}
			err = changeDir(o.FS, &further, func(*datadir.Dir) (err error) {
				resumed, err = further.resume()
				return err
			})
			if report.merge(resumed); err == nil && resumed.NeedsSalvage {
				completed, err = append(completed, further), forgetMark(home, found.ID)
			}
		}
		return err
	})
	return report, completed, err
}

// run plans and carries out a salvage, and returns the directories that it has changed.
func (o *Options) run(ctx context.Context) (_ Report, changed []Options, err error) {
	w, err := newPlans(ctx, *o)
	if err != nil {
		return Report{}, nil, err
	}
	defer func() { err = errors.Join(err, w.close()) }()
	report, plans := w.summary(), w.inCommitOrder()
	if !report.NeedsSalvage {
		return report, nil, nil
	}
	if report.AccessLost && !o.AcceptLostAccess {
		return report, nil, ErrAccessLost
	}
	for _, p := range plans {
		err = cmp.Or(err, p.checkSpace())
	}
	if err == nil && o.Confirm != nil {
		err = o.Confirm(report)
	}
	if err != nil {
		return report, nil, err
	}
	journals, err := stageAll(ctx, plans)
	if err == nil {
		err = w.noteLossReport()
	}
	if err != nil {
		return report, nil, fmt.Errorf("nothing was given up: %w", err)
	}
	for i, p := range plans {
		if err := p.complete(journals[i]); err != nil {
			return report, nil, fmt.Errorf("the salvage is not complete, so run it again: %w", err)
		}
		p.report, changed = journals[i].Report, append(changed, p.Options)
	}
	return w.summary(), changed, nil
}

func stageAll(ctx context.Context, plans []*plan) (journals []*journal, err error) {
	for _, p := range plans {
		j, err := p.stage(ctx)
		if err != nil {
			for _, staged := range plans {
				err = errors.Join(err, staged.discard())
			}
			return nil, err
		}
		journals = append(journals, j)
	}
	return journals, nil
}

// complete commits the salvage of one shard, and brings the data directory's records of shards up to date.
func (p *plan) complete(j *journal) error {
	if err := p.commit(j); err != nil {
		return err
	}
	var err error
	if p != p.home() {
		err = p.changeHome(func(home *datadir.Dir) error { return forgetMark(home, p.found.ID) })
	} else if p.listLost {
		err = p.changeHome(p.replaceList)
	}
	if err != nil {
		return err
	}
	return p.finish(j)
}
