package replicamanager

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// unknownGroups are the Raft groups of topics that neither exist nor are known to be deleted. The WAL may
// have the last copy of their records, so each group is removed only after these are saved in a stray
// directory. A group whose records cannot be saved stays in the WAL, and the next start tries again.
type unknownGroups struct {
	cluster *clusterView
	index   *groupIndex
	places  *shardPlaces

	queue []wal.GroupID
	copy  *partitionlog.StrayCopy // of the first group, once it is loaded
	waits int                     // how often that copy has waited for the renaming of its directory
}

// copyStray runs the next step of the copy. The manager handles other messages between two steps.
type copyStray struct{}

// The replica of a new topic of the same name renames the directory itself, when it opens its log. The copy
// waits for that at most maxStrayWaits times.
const (
	strayWait     = time.Second
	maxStrayWaits = 60
)

// load begins with the first group of a queue.
func (u *unknownGroups) load(c *kit.Context, queue []wal.GroupID) {
	for len(queue) > 0 && u.isNamed(queue[0]) { // The metadata has named the group meanwhile.
		queue = queue[1:]
	}
	if u.queue, u.copy, u.waits = queue, nil, 0; len(queue) > 0 {
		u.places.shardOf(queue[0]).WAL.Tell(walactor.Load{Group: queue[0], ReplyTo: c.Self()})
	}
}

// isNamed reports whether the metadata says what becomes of a group on this node.
func (u *unknownGroups) isNamed(id wal.GroupID) bool {
	return u.index.tracked[id] != nil &&
		(!u.cluster.mayHaveGoneBack() || u.index.local(id) != nil || !u.index.witnessCore(id).IsZero())
}

func (u *unknownGroups) onLoaded(c *kit.Context, m walactor.Loaded) {
	switch {
	case len(u.queue) == 0 || u.queue[0] != m.Group || u.copy != nil: // An earlier manager has asked.
	case m.Err != nil:
		u.finish(c, m.Err)
	default:
		_, entries := group.Proposals(m.State, 0)
		u.copy = u.places.on(u.places.shardOf(m.Group)).NewStrayCopy(m.Group, m.State.Checkpoint.Machine, entries)
		u.onCopyStray(c)
	}
}

func (u *unknownGroups) onCopyStray(c *kit.Context) {
	if u.copy == nil {
		return
	}
	if u.copy.Done() {
		u.finish(c, nil)
		return
	}
	var err error
	c.Guard(func() { err = u.copy.Step() })
	switch {
	case err == nil:
		c.Self().Tell(copyStray{})
	case errors.Is(err, partitionlog.ErrNotSetAside) && u.waits < maxStrayWaits:
		u.waits++
		c.After(strayWait, copyStray{})
	default:
		u.finish(c, err)
	}
}

// finish removes the first group unless its copy has failed, and goes on with the next.
func (u *unknownGroups) finish(c *kit.Context, err error) {
	if err != nil {
		c.Log().Error().Err(err).Uint64("group", uint64(u.queue[0])).
			Msg("cannot save the records of an unknown partition; they stay in the write-ahead log")
	} else if u.copy.Dir != "" {
		c.Log().Warn().Str("kept", u.copy.Dir).
			Msg("saved the records of an unknown partition; remove them once nobody needs them")
		saved := events.OfNode(events.RecordsSetAside, u.cluster.self, "has set aside the records of partitions")
		saved.Count = 1
		c.Publish(saved.Because("the metadata does not know them; its log names the folders"))
	}
	if err == nil && !u.isNamed(u.queue[0]) {
		u.places.removeGroup(u.places.shardOf(u.queue[0]), u.queue[0], kit.Address{})
		u.places.release(u.queue[0])
	}
	u.load(c, u.queue[1:])
}
