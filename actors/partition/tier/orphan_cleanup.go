package tier

import (
	"cmp"
	"context"
	"sync"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// findings are the differences between the objects of a partition and the segments that it refers to.
type findings struct {
	missing []partitionlog.RemoteSegment // the first segments that lack an object, or bytes of their log

	suspects map[string]bool // found unreferenced for the first time, or needed by a backup
	garbage  []string        // found unreferenced twice, and so safe to delete
	orphans  int             // number of objects that only the operator may delete
	damaged  error           // why none may be removed: a segment list or a backup cannot be read
}

// partitionCleanup compares the folder of a partition with a view of its log that is newer than the listing.
type partitionCleanup struct {
	*partitionTask
	inventory *archive.Inventory
	view      *partitionlog.View
	referred  map[partitionlog.RemoteID]bool
}

// cleanup lists the partition's folder and returns its unreferenced objects. before holds the suspects of the
// previous cleanup.
func (e *partitionTask) cleanup(ctx context.Context, before map[string]bool) (findings, error) {
	uploaded := e.replica.View().Remote().Segments
	inventory, err := archive.ReadInventory(ctx, e.options.Prefix.Bucket(), e.ownership, e.replica.Origin())
	if err != nil {
		return findings{}, err
	}
	missing := inventory.Missing(uploaded, segmentsPerCheck)
	if len(inventory.Objects) == 0 || inventory.Damaged != nil {
		return findings{missing: missing, damaged: inventory.Damaged}, nil
	}
	// The listing may include uploads of a later leader. In that case this leadership check fails.
	if err := e.propose(ctx, group.Confirm{Term: uint64(e.epoch)}); err != nil {
		return findings{}, err
	}
	s := partitionCleanup{e, inventory, e.replica.View(), map[partitionlog.RemoteID]bool{}}
	if leadership := e.replica.Leadership(); !leadership.Ready || leadership.Epoch != e.epoch {
		return findings{}, errMoved // the view may be that of a log which is being rebuilt
	}
	for _, segment := range s.view.Remote().Segments {
		s.referred[segment.RemoteID] = true
	}
	found, err := s.run(ctx, before)
	found.missing = missing
	return found, err
}

func (s *partitionCleanup) run(ctx context.Context, before map[string]bool) (findings, error) {
	if err := s.recordAdoption(ctx); err != nil {
		return findings{}, err
	}
	if err := s.reclaimAbandoned(ctx); err != nil {
		return findings{}, err
	}
	if err := s.recordAbandoned(ctx, before); err != nil {
		return findings{}, err
	}
	found := findings{suspects: map[string]bool{}, orphans: len(s.inventory.Orphans(true))}
	kept := sync.OnceValues(func() (archive.Kept, error) { return s.options.Kept(ctx, s.replica.TopicID) })
	isSuspended := s.options.Prefix.CheckRemovals() != nil
	for _, object := range s.inventory.Objects {
		if !s.isUnused(object.ID) {
			continue
		}
		stays := isSuspended || !before[object.Name]
		if !stays && !s.isDuplicate(object.ID) {
			isKept, err := kept()
			if err != nil {
				found.damaged = err
			}
			stays = err != nil || isKept(s.replica.Partition, object)
		}
		if stays {
			found.suspects[object.Name] = true
		} else {
			found.garbage = append(found.garbage, object.Name)
		}
	}
	return found, nil
}

// isDuplicate reports whether the segments of the log have all offsets of an unused one, as after an
// interrupted upload. No backup needs it then, except one of an earlier Raft group, which takes no segments
// of this one.
func (s *partitionCleanup) isDuplicate(id partitionlog.RemoteID) bool {
	return id.Group == uint32(s.replica.Group) && archive.Covers(s.view.Remote().Segments, id)
}

// isUnused reports whether this log has written or adopted a segment, and does not refer to it. A partition
// that has lost all its replicas and began empty knows nothing of what was uploaded before, and that may be
// the only copy.
func (s *partitionCleanup) isUnused(id partitionlog.RemoteID) bool {
	if s.referred[id] || !s.inventory.Owns(id) {
		return false
	}
	remote := s.view.Remote()
	first := cmp.Or(remote.FirstGroup, uint32(s.replica.Group))
	if s.inventory.IsAdopted(id) { // A cluster that takes its bucket back adopts without a restore.
		return (remote.Restored || s.inventory.Adopter() >= first) && id.End <= s.view.Start()
	}
	return id.Group >= first
}

// noteFindings keeps the result of a cleanup, and logs what the operator has to look at.
func (a *actor) noteFindings(c *kit.Context, d *uploadState, found findings) {
	if found.orphans > d.orphans {
		event := c.Log().Warn().Str("topic", d.replica.Topic).Int32("partition", d.replica.Partition)
		a.warnOfOrphans(event, found.orphans)
	}
	if found.damaged != nil {
		a.log.Error().Err(found.damaged).Msg("cannot remove what has expired from the bucket")
	}
	if check := a.checks.replicas[d.replica]; check != nil {
		check.missing = found.missing
	}
	// The leader before may be in the middle of an upload, which the first cleanup of a term does not see.
	d.needsCleanup = d.needsCleanup || !d.compared || found.damaged != nil
	d.findings, d.compared = found, true
}

func (a *actor) warnOfOrphans(event *zerolog.Event, objects int) {
	event.Stringer("bucket", a.options.Prefix.Bucket()).Int("objects", objects).
		Msg("the bucket has objects that no partition uses; they stay, see chronik-server backup orphans")
}

// deletesPerCheck is how many objects are deleted after one ownership check.
const deletesPerCheck = 100

// remove removes objects as long as the bucket belongs to this cluster. In the order of a listing an index
// goes before its log, so no restore takes half a segment for a whole one.
func remove(ctx context.Context, prefix *archive.Prefix, m *metrics, names []string) error {
	for i, name := range names {
		if i%deletesPerCheck == 0 {
			ownership, err := prefix.Confirm(ctx)
			if err != nil {
				return err
			}
			if !ownership.Settled {
				return archive.ErrUnsettled
			}
		}
		m.deletes.Inc()
		if err := prefix.Bucket().Remove(ctx, name); err != nil {
			m.deleteErrors.Inc()
			return err
		}
	}
	return nil
}
