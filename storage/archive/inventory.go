package archive

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// SegmentObject is an object that belongs to a segment: its .log, its .index, or a half-written one of them.
type SegmentObject struct {
	bucket.Object
	ID     partitionlog.RemoteID
	Suffix string
}

// Kept reports whether a backup needs an object of a partition that no longer uses it.
type Kept func(partition int32, object SegmentObject) bool

// KeepAll is the Kept that needs every object.
func KeepAll(int32, SegmentObject) bool { return true }

// Inventory is the content of the folder of one partition, as one owner sees it. It leaves out the objects
// with names that no cluster gives.
type Inventory struct {
	Folder  string
	Objects []SegmentObject // sorted by name, so an index comes before its log
	Lists   []SegmentList   // of all owners
	// Damaged says why a list of this owner cannot be used. Nothing in the folder may be removed then.
	Damaged error

	owner     uint32
	ambiguous error // says why a list of abandoned segments cannot be used, whoever wrote it
	adopted   map[partitionlog.RemoteID]bool
	adopter   uint32 // the newest Raft group of the owner that has adopted
	abandoned map[partitionlog.RemoteID]bool
}

// ReadInventory lists the folder of a partition and reads its segment lists.
func ReadInventory(ctx context.Context, b bucket.Bucket, ownership Ownership, of partitionlog.Origin,
) (*Inventory, error) {
	folder := Folder(ownership.Root, of)
	objects, err := b.List(ctx, folder)
	if err != nil {
		return nil, err
	}
	return inventoryOf(ctx, b, ownership, folder, objects)
}

// ReadInventories is ReadInventory for all partitions of a topic that have a folder, with one listing.
func ReadInventories(ctx context.Context, b bucket.Bucket, ownership Ownership, topic TopicFolder,
) ([]*Inventory, error) {
	top := FolderOfTopic(ownership.Root, topic.Name, topic.ID)
	objects, err := b.List(ctx, top)
	if err != nil {
		return nil, err
	}
	folders := map[string][]bucket.Object{}
	for _, object := range objects {
		if folder := path.Dir(object.Name); path.Dir(folder) == top && isPartitionFolder(folder) {
			folders[folder] = append(folders[folder], object)
		}
	}
	var all []*Inventory
	for _, folder := range slices.Sorted(maps.Keys(folders)) {
		one, err := inventoryOf(ctx, b, ownership, folder, folders[folder])
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

func inventoryOf(ctx context.Context, b bucket.Bucket, ownership Ownership,
	folder string, objects []bucket.Object,
) (*Inventory, error) {
	v := &Inventory{Folder: folder, owner: ownership.Owner, abandoned: map[partitionlog.RemoteID]bool{}}
	for _, object := range objects {
		if path.Dir(object.Name) != folder {
			continue
		}
		if id, suffix, ok := Parse(object.Name); ok {
			v.Objects = append(v.Objects, SegmentObject{object, id, suffix})
		} else if list, ok := parseListName(object.Name); ok {
			if err := v.readList(ctx, b, list); err != nil {
				return nil, err
			}
		}
	}
	return v, nil
}

func (v *Inventory) readList(ctx context.Context, b bucket.Bucket, named SegmentList) error {
	list, err := named.read(ctx, b, v.Folder)
	if err == nil {
		v.Add(list)
		return nil
	}
	if !errors.Is(err, errDamagedList) && !errors.Is(err, bucket.ErrMissing) {
		return err
	}
	if named.Owner == v.owner {
		v.Damaged = err
	}
	if named.Kind == Abandoned {
		v.ambiguous = err
	}
	return nil
}

// Add takes a stored list into account. A partition that has lost all its replicas adopts again, so only the
// adoption by its newest Raft group counts.
func (v *Inventory) Add(list SegmentList) {
	v.Lists = append(v.Lists, list)
	if list.Owner != v.owner || list.Kind == Adopted && list.Group < v.adopter {
		return
	}
	set := v.abandoned
	if list.Kind == Adopted {
		if v.adopted == nil || list.Group > v.adopter {
			v.adopted, v.adopter = map[partitionlog.RemoteID]bool{}, list.Group
		}
		set = v.adopted
	}
	for _, id := range list.Segments {
		set[id] = true
	}
}

// Partition returns the index of the partition.
func (v *Inventory) Partition() int32 {
	index, _ := strconv.ParseInt(path.Base(v.Folder), 10, 32) // Only such folders have an inventory.
	return int32(index)
}

// Missing returns up to limit of the segments that lack an object, or whose log has another size.
func (v *Inventory) Missing(segments []partitionlog.RemoteSegment, limit int) []partitionlog.RemoteSegment {
	sizes := make(map[string]int64, len(v.Objects))
	for _, object := range v.Objects {
		sizes[path.Base(object.Name)] = object.Bytes
	}
	var missing []partitionlog.RemoteSegment
	for _, s := range segments {
		name := stem(s.RemoteID)
		if len(missing) < limit && (sizes[name+SuffixIndex] == 0 || sizes[name+SuffixLog] != s.Bytes) {
			missing = append(missing, s)
		}
	}
	return missing
}

// HasAdoption reports whether the owner has recorded which segments it has adopted.
func (v *Inventory) HasAdoption() bool { return v.adopted != nil }

// Adoptions returns the lists of the segments that the owner has adopted.
func (v *Inventory) Adoptions() []SegmentList {
	return slices.DeleteFunc(slices.Clone(v.Lists), func(list SegmentList) bool {
		return list.Kind != Adopted || list.Owner != v.owner
	})
}

// Adopter returns the Raft group whose adoption counts.
func (v *Inventory) Adopter() uint32 { return v.adopter }

// IsAdopted reports whether the owner has adopted a segment.
func (v *Inventory) IsAdopted(id partitionlog.RemoteID) bool { return v.adopted[id] }

// Owns reports whether the owner may remove a segment once no partition refers to it: the owner has adopted
// it, or has written and not abandoned it.
func (v *Inventory) Owns(id partitionlog.RemoteID) bool {
	return v.Damaged == nil && (v.adopted[id] || id.Owner == v.owner && !v.abandoned[id])
}

// HasOwnList reports whether the owner has written a list. If so, it removes all lists of the folder after
// the last segment of a deleted topic.
func (v *Inventory) HasOwnList() bool {
	return slices.ContainsFunc(v.Lists, func(list SegmentList) bool { return list.Owner == v.owner })
}
