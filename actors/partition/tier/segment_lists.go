package tier

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// addList stores a segment list under a new name, and adds it to the inventory of its folder.
func addList(ctx context.Context, b bucket.Bucket, inventory *archive.Inventory, list archive.SegmentList,
) error {
	list.Unique = max(1, kit.Random.Uint32())
	list, err := list.Put(ctx, b, inventory.Folder)
	if err == nil {
		inventory.Add(list)
	}
	return err
}

// recordAdoption lists the adopted segments of a partition if the bucket does not: a version that wrote no
// lists has restored the partition, or somebody has removed the list.
func (s *partitionCleanup) recordAdoption(ctx context.Context) error {
	remote := s.view.Remote()
	list := s.newList(archive.Adopted)
	list.End = remote.AdoptedEnd
	earlier := func(object archive.SegmentObject) bool { return object.ID.Owner < s.ownership.Owner }
	missing := !s.inventory.HasAdoption() && slices.ContainsFunc(s.inventory.Objects, earlier)
	for _, segment := range remote.Segments {
		// A cluster that has taken its bucket back has segments of its former number, and has adopted none.
		if segment.End <= remote.AdoptedEnd || segment.Owner < s.ownership.Owner {
			list.Segments, list.End = append(list.Segments, segment.RemoteID), max(list.End, segment.End)
			missing = missing || !s.inventory.IsAdopted(segment.RemoteID)
		}
	}
	if !missing || remote.Number == 0 {
		return nil
	}
	return addList(ctx, s.options.Prefix.Bucket(), s.inventory, list)
}

func (s *partitionCleanup) newList(kind archive.ListKind) archive.SegmentList {
	return archive.SegmentList{Kind: kind, Owner: s.ownership.Owner, Group: uint32(s.replica.Group)}
}

// reclaimAbandoned takes the segments that the partition uses off the lists of abandoned ones. That happens
// when a node gets its newer data directory back after it has run on an older copy. What it has
// uploaded in between is abandoned in their place.
func (s *partitionCleanup) reclaimAbandoned(ctx context.Context) error {
	b, changed := s.options.Prefix.Bucket(), false
	used := func(id partitionlog.RemoteID) bool { return s.referred[id] }
	for _, list := range s.inventory.Lists {
		ours := list.Kind == archive.Abandoned && list.Owner == s.ownership.Owner
		if !ours || !slices.ContainsFunc(list.Segments, used) {
			continue
		}
		rest := s.newList(archive.Abandoned)
		rest.Segments = slices.DeleteFunc(slices.Clone(list.Segments), used)
		for _, object := range s.inventory.Objects {
			if s.isUnused(object.ID) && object.ID.End > list.Segments[0].Base {
				rest.Segments = append(rest.Segments, object.ID)
			}
		}
		if rest.Segments = slices.Compact(rest.Segments); len(rest.Segments) > 0 {
			if err := addList(ctx, b, s.inventory, rest); err != nil {
				return err
			}
		}
		if err := b.Remove(ctx, list.Name(s.inventory.Folder)); err != nil {
			return err
		}
		changed = true
	}
	if changed {
		return errMoved // The inventory is out of date, so the cleanup begins again.
	}
	return nil
}

// recordAbandoned lists the uploads that the partition has forgotten, so that they are never removed. What an
// interrupted upload leaves has the same records as the log. If an object has others, the log has gone back
// to an older state, and the bucket may have the only copy of them. The comparison needs the local records,
// which is why a new leader uploads nothing before its first cleanup.
func (s *partitionCleanup) recordAbandoned(ctx context.Context, compared map[string]bool) (err error) {
	list, diverged := s.newList(archive.Abandoned), false
	for _, object := range s.inventory.Objects {
		if !s.isUnused(object.ID) || object.ID.End <= s.view.LocalStart() {
			continue
		}
		list.Segments = append(list.Segments, object.ID)
		if !diverged && !compared[object.Name] {
			if diverged, err = s.diverges(ctx, object); err != nil {
				return err
			}
		}
	}
	if !diverged {
		return nil
	}
	list.Segments = slices.Compact(list.Segments)
	return addList(ctx, s.options.Prefix.Bucket(), s.inventory, list)
}

// compareAttempts is how often bytes from the bucket have to differ, since they may change on the way.
const compareAttempts = 3

// diverges reports whether an object ends with a batch that the log does not have. It compares the headers,
// which have the offsets, the leader epoch and the checksum of the records.
func (s *partitionCleanup) diverges(ctx context.Context, object archive.SegmentObject) (bool, error) {
	if object.ID.End > s.view.End() {
		return true, nil
	}
	if object.Suffix != archive.SuffixLog || s.replica.Config().Log.Compact { // Compaction changes batches.
		return false, nil
	}
	region, err := s.view.Read(object.ID.End-1, 1, true)
	if errors.Is(err, partitionlog.ErrOffsetOutOfRange) {
		return false, errMoved
	}
	if err != nil {
		return false, err
	}
	defer region.Release()
	local, remote := make([]byte, batch.HeaderSize), make([]byte, batch.HeaderSize)
	if n, err := region.ReadAt(local, 0); n < len(local) {
		return false, err
	}
	header, ok := batch.PeekHeader(local)
	if !ok || int64(header.Size) > object.Bytes {
		return true, nil
	}
	for range compareAttempts {
		err := s.options.Prefix.Bucket().ReadAt(ctx, object.Name, remote, object.Bytes-int64(header.Size))
		if errors.Is(err, bucket.ErrMissing) {
			return false, nil
		}
		if errors.Is(err, partitionlog.ErrChanged) {
			break
		}
		if err != nil || bytes.Equal(local, remote) {
			return false, err
		}
	}
	return true, nil
}
