package report

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/events"
)

// Copied files are either a backup or a move to another disk. A peer that has kept its own files can tell
// which, since it refuses a backup. Peers that are copies of the same moment accept each other:
//
//	1, 2                                     3
//	are stopped and copied
//	acknowledge records together with 3
//	are restored, and form a quorum          is off
//	serve without those records              is removed, so it never refuses them ✗
//
// So a directory counts as a copy, across restarts, until one of these holds:
//
//	the other members                        the status
//	one that is no copy has accepted it      says nothing
//	all are copies too, or there are none    warns, and suspends removals from the bucket
//	one has been removed or replaced         has a report of loss
//
// Meanwhile the node serves, and the members that it waits for are a problem.

// copyCheck is the state of that check. Only the root actor changes it.
type copyCheck struct {
	seen   []string // the directories of peers that the copied files know
	others []int32  // the members that the copied files know

	awaited     atomic.Pointer[[]int32]   // the members that have yet to accept the copy; nil at first
	unconfirmed atomic.Pointer[time.Time] // the end of the warning
}

// beginCopyCheck must precede the links, which add to what the directory knows.
func (r *Reporter) beginCopyCheck() {
	if dir := r.Shards.Home().Dir; dir.Copied() {
		// A disk that takes no write must not keep the node from starting. The next start tries again.
		r.copy.others, r.copy.seen, _ = dir.KnownWhenCopied()
	}
}

// isCopy reports whether the word of this node proves nothing about the files of its peers.
func (r *Reporter) isCopy() bool {
	until := r.copy.unconfirmed.Load()
	return r.Shards.Home().Dir.Copied() || until != nil && r.Now().Before(*until)
}

// CheckCopy reports whether a copied data directory may be adopted, and returns the report of loss that has
// to be durable before that, or "". The image must have caught up.
func (r *Reporter) CheckCopy() (mayAdopt bool, loss string) {
	c, i := &r.copy, r.Current.Image()
	if c.awaited.Load() == nil {
		c.awaited.Store(new(slices.DeleteFunc(c.others, func(node int32) bool { return i.Broker(node) == nil })))
	}
	copies, isConfirmed := r.acceptingPeers()
	if isConfirmed {
		c.awaited.Store(new([]int32))
		return true, ""
	}
	awaited := slices.DeleteFunc(slices.Clone(*c.awaited.Load()), func(node int32) bool {
		return slices.Contains(copies, node)
	})
	c.awaited.Store(&awaited)
	mayReturn := func(node int32) bool {
		broker := i.Broker(node)
		return broker != nil && c.knows(image.TopicID(broker.Directory).String())
	}
	switch {
	case slices.ContainsFunc(awaited, mayReturn):
		return false, ""
	case len(awaited) > 0:
		loss = fmt.Sprintf("node %d has started from copied files, and the nodes %v are gone without having "+
			"confirmed them: if they are a backup, all partitions lack what was written after it", r.Node, awaited)
		return true, image.Report(loss, image.RetentionClause, image.BucketClause)
	}
	until := r.Now().Add(warningTime)
	c.unconfirmed.Store(&until)
	r.warnings.add(fmt.Sprintf("node %d has started from copied files, which no node with files of its own can "+
		"confirm: if they are a backup, what was written after it is gone", r.Node), sighting{until: until})
	if r.Backup.Load() == nil { // The node has no bucket.
		return true, ""
	}
	return true, image.Report(image.BucketClause, fmt.Sprintf("node %d has started from copied files, and "+
		"their original may still need the objects: give a clone another remote.url", r.Node))
}

func (c *copyCheck) knows(directory string) bool { return slices.Contains(c.seen, directory) }

// acceptingPeers returns the copies among the linked peers that have known this node, and whether any of
// those peers is no copy. A link comes up only if the peer accepts this node's directory.
func (r *Reporter) acceptingPeers() (copies []int32, isConfirmed bool) {
	if r.Peers == nil {
		return nil, false
	}
	for _, peer := range r.Peers.Contacts() {
		hello, isUp := r.Peers.Hello(peer.Node)
		told, isHeard := r.exchange.noticeOf(peer)
		switch {
		case !isUp || !peer.Up || !r.copy.knows(hello.Directory):
		case told.IsCopy:
			copies = append(copies, peer.Node)
		case isHeard:
			isConfirmed = true
		}
	}
	return copies, isConfirmed
}

// copyAlarms leaves out members that are linked, whose answer is on its way.
func (r *Reporter) copyAlarms() []admin.Alarm {
	awaited := r.copy.awaited.Load()
	if awaited == nil || !r.Shards.Home().Dir.Copied() {
		return nil
	}
	absent := slices.DeleteFunc(slices.Clone(*awaited), r.Alive)
	if len(absent) == 0 {
		return nil
	}
	return []admin.Alarm{admin.AlarmOf(events.CopiedFiles, r.Node).Saying(admin.ReportedKey+"copied",
		fmt.Sprintf("the cluster runs on copied files, and the nodes %v may have newer ones", absent))}
}
