package salvage

import (
	"context"
	"errors"
	"slices"

	"github.com/chronik-go/chronik/cmd/commands/offline/overlay"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/datadir"
)

// A single node that has lost its data directory still has the replicas on its other disks. An empty
// directory inherits them (datadir.Dir.Inherit), and is then salvaged as an older copy that knows nothing.

var (
	errHomeLost = errors.New("nothing was changed: data_dir is empty or new, and data_dirs has the replicas " +
		"of another one; mount it if it exists; if it is lost for good, salvage with --give-up " + metadataName)
	errMemberLostHome = errors.New("data_dir is empty or new, and data_dirs has the replicas of a node of a " +
		"cluster: mount it; if it is lost for good, empty all disks, so that the node copies from the others")
)

// inherit lets the data directory take over the shards of a lost one.
func (o *Options) inherit(owner string) error {
	home, err := storage.OpenStopped(o.storage(o.FS))
	if err != nil {
		return err
	}
	return errors.Join(home.Dir.Inherit(owner, o.Disks), home.Close())
}

// verifyLostHome returns what is left after the loss of the data directory, and changes nothing.
func (o Options) verifyLostHome(ctx context.Context, owner string) (Report, error) {
	o.FS, o.hasLostHome = overlay.New(o.FS), true
	if err := o.inherit(owner); err != nil {
		return Report{}, err
	}
	w, err := newPlans(ctx, o)
	if err != nil {
		return Report{}, err
	}
	if o.Settings != nil && (len(o.Settings.Peers) > 1 || o.Settings.Join != "") || w.hasReplicatedGroup() {
		return Report{}, errors.Join(errMemberLostHome, w.close())
	}
	return w.summary(), w.close()
}

func (w *whole) hasReplicatedGroup() bool {
	for _, p := range w.plans {
		for _, g := range p.groups {
			if _, replicated := group.Salvaged(g); replicated && len(g.Checkpoint.ConfState) > 0 {
				return true
			}
		}
	}
	return false
}

// maybeInherit begins the salvage of a node that has lost its data directory, once the operator agrees.
func (o *Options) maybeInherit(ctx context.Context) (Report, error) {
	owner := datadir.LostOwner(o.FS, o.Dir, o.Disks)
	if owner == "" {
		return Report{}, nil
	}
	report, err := o.verifyLostHome(ctx, owner)
	switch {
	case err != nil:
	case !slices.Contains(o.GiveUp, metadataName):
		err = errHomeLost
	case !o.AcceptLostAccess:
		err = ErrAccessLost
	case o.Confirm != nil:
		err = o.Confirm(report)
	}
	if err != nil {
		return report, err
	}
	o.Confirm, o.hasLostHome = nil, true
	return report, o.inherit(owner)
}
