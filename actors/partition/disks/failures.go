package disks

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/shard"
)

// While the node runs, its health monitor finds the disks that hang. Before and afterwards a disk fails if
// one call takes too long.
const (
	openLimit = 10 * time.Second
	// StopLimit is short, because a disk that fails at the stop only costs a replay of its WAL.
	StopLimit = 2 * time.Second
)

// onFailed takes the disk of a shard offline, unless the failure is one of the node.
func (a *actor) onFailed(c *kit.Context, site shard.Site, err error) {
	if a.failsAlone(site, err) {
		c.Log().Error().Err(err).Str("shard", site.Path()).
			Msg("shard cannot be opened; its replicas are offline, and the node goes on without it")
		a.options.Layout.FailAlone(site, err)
		at := slices.IndexFunc(a.children, func(child *child) bool { return child.site == site })
		a.children[at].stopped = true
		c.Stop(c.Self().Child(a.children[at].name))
		a.maybeAnnounce(c)
		return
	}
	if site.Condition == nil || a.shards == nil && isMistake(site, err) {
		a.fail(c, err)
		return
	}
	site.Condition.Fail(err)
	a.stopFailed(c)
}

// failsAlone reports whether a shard inside the data directory was refused for something that says nothing
// about the disk, the metadata or the other shards: it is missing, or its WAL is damaged.
func (a *actor) failsAlone(site shard.Site, err error) bool {
	if a.shards != nil || site.Condition != nil || !site.Used {
		return false
	}
	_, isDamaged := errors.AsType[*storage.DamagedShardError](err)
	_, isMissing := errors.AsType[*datadir.RefusedError](datadir.CheckMounted(a.options.Home.FS, site.Path()))
	return isDamaged || isMissing
}

// isMistake reports whether a disk that this node has never used is refused for what it holds, or may not be
// written. Then data_dirs or data_dir is wrong, and the operator is there to correct it.
func isMistake(site shard.Site, err error) bool {
	_, refused := errors.AsType[*datadir.RefusedError](err)
	return !site.Used && site.Number == 0 && (refused || errors.Is(err, fs.ErrPermission))
}

func (a *actor) onChildFailed(c *kit.Context, m kit.ChildFailed) {
	for _, child := range a.children {
		if child.name == m.Who.Name() {
			a.onFailed(c, child.site, fmt.Errorf("the shard %s failed: %v", child.site.Path(), m.Reason))
		}
	}
}

// stopFailed stops the shards of the disks that have failed, whoever has found that.
func (a *actor) stopFailed(c *kit.Context) {
	for _, child := range a.children {
		err := child.site.Condition.Failure()
		if err == nil || child.stopped {
			continue
		}
		if child.site.Number == 0 {
			c.Log().Error().Err(err).Str("disk", child.site.Disk).
				Msg("disk has failed; its replicas are offline, and the node goes on without it")
			a.options.Raft.Tell(raftactor.DisksChanged{})
		}
		child.stopped = true
		c.Stop(c.Self().Child(child.name))
	}
	a.maybeAnnounce(c)
}
