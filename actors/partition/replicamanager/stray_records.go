package replicamanager

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/events"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// unknownGroups are the Raft groups of topics that neither exist nor are known to be deleted. The WAL may
// have the last copy of their records, so each group is removed only after these are saved in a stray
// directory. A group whose records cannot be saved stays in the WAL, and the next start tries again.
type unknownGroups struct {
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

// loadUnknownGroup begins with the first group of a queue.
func (a *Actor) loadUnknownGroup(c *kit.Context, queue []wal.GroupID) {
	for len(queue) > 0 && a.isNamed(queue[0]) { // The metadata has named the group meanwhile.
		queue = queue[1:]
	}
	if a.unknown = (unknownGroups{queue: queue}); len(queue) > 0 {
		a.shardOf(queue[0]).WAL.Tell(walactor.Load{Group: queue[0], ReplyTo: c.Self()})
	}
}

// isNamed reports whether the metadata says what becomes of a group on this node.
func (a *Actor) isNamed(id wal.GroupID) bool {
	return a.tracked[id] != nil && (!a.mayHaveGoneBack() || a.local(id) != nil || !a.witnessCore(id).IsZero())
}

func (a *Actor) onUnknownGroupLoaded(c *kit.Context, m walactor.Loaded) {
	u := &a.unknown
	switch {
	case len(u.queue) == 0 || u.queue[0] != m.Group || u.copy != nil: // An earlier manager has asked.
	case m.Err != nil:
		a.finishUnknownGroup(c, m.Err)
	default:
		_, entries := group.Proposals(m.State, 0)
		u.copy = a.on(a.shardOf(m.Group)).NewStrayCopy(m.Group, m.State.Checkpoint.Machine, entries)
		a.onCopyStray(c)
	}
}

func (a *Actor) onCopyStray(c *kit.Context) {
	u := &a.unknown
	if u.copy == nil {
		return
	}
	if u.copy.Done() {
		a.finishUnknownGroup(c, nil)
		return
	}
	var err error
	a.guard(func() { err = u.copy.Step() })
	switch {
	case err == nil:
		a.timers.Tell(c, copyStray{})
	case errors.Is(err, partitionlog.ErrNotSetAside) && u.waits < maxStrayWaits:
		u.waits++
		a.timers.After(c, strayWait, copyStray{})
	default:
		a.finishUnknownGroup(c, err)
	}
}

// finishUnknownGroup removes the first group unless its copy has failed, and goes on with the next.
func (a *Actor) finishUnknownGroup(c *kit.Context, err error) {
	u := &a.unknown
	if err != nil {
		c.Log().Error().Err(err).Uint64("group", uint64(u.queue[0])).
			Msg("cannot save the records of an unknown partition; they stay in the write-ahead log")
	} else if u.copy.Dir != "" {
		c.Log().Warn().Str("kept", u.copy.Dir).
			Msg("saved the records of an unknown partition; remove them once nobody needs them")
		saved := events.OfNode(events.RecordsSetAside, a.options.NodeID, "has set aside the records of partitions")
		saved.Count = 1
		c.Publish(saved.Because("the metadata does not know them; its log names the folders"))
	}
	if err == nil && !a.isNamed(u.queue[0]) {
		a.removeGroup(a.shardOf(u.queue[0]), u.queue[0], kit.Address{})
		a.release(u.queue[0])
	}
	a.loadUnknownGroup(c, u.queue[1:])
}
