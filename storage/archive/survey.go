package archive

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// TopicFolder is a topic as the names in a bucket tell it.
type TopicFolder struct {
	Name       string // ends in a tilde if it was too long for a folder and is cut
	ID         [16]byte
	Partitions int32 // one more than the highest that has a folder
}

// TopicNames returns the topics that have a folder, without their Partitions, for one request to the bucket.
func TopicNames(ctx context.Context, b bucket.Bucket, claim Claim) ([]TopicFolder, error) {
	names, err := b.Folders(ctx, topicsIn(claim.Root))
	if err != nil {
		return nil, err
	}
	var topics []TopicFolder
	for _, name := range names {
		if topic, id, ok := parseTopicFolder(name); ok {
			topics = append(topics, TopicFolder{Name: topic, ID: id})
		}
	}
	return topics, nil
}

// Found is a segment of which both objects are in the bucket.
type Found struct {
	partitionlog.RemoteID
	Bytes int64 // of the .log
}

// Chain returns the segments that make up a partition, by their names alone. Their ends ascend; neighbours
// may overlap, and where objects are missing there is a gap.
//
// What it overlooks is removed later, and a listing has no checksum. So it lists twice.
func Chain(ctx context.Context, b bucket.Bucket, claim Claim, topic string, id [16]byte, partition int32,
) ([]Found, error) {
	folder := Folder(claim.Root, partitionlog.Origin{Topic: topic, TopicID: id, Partition: partition})
	var chains [2][]Found
	for i := range chains {
		objects, err := b.List(ctx, folder)
		if err != nil {
			return nil, err
		}
		chains[i] = chain(whole(objects))
	}
	if !slices.Equal(chains[0], chains[1]) {
		return nil, fmt.Errorf("%s in %s changes while it is listed: is the former cluster still running?",
			folder, b)
	}
	return chains[0], nil
}

// whole returns the segments that have both objects.
func whole(objects []bucket.Object) []Found {
	indexed := map[partitionlog.RemoteID]bool{}
	var found []Found
	for _, object := range objects {
		switch id, suffix, ok := Parse(object.Name); {
		case ok && suffix == SuffixIndex:
			indexed[id] = true
		case ok && suffix == SuffixLog:
			found = append(found, Found{id, object.Bytes})
		}
	}
	return slices.DeleteFunc(found, func(one Found) bool { return !indexed[one.RemoteID] })
}

// chain chooses among segments. Those of one Raft group have the same records where they overlap, since only
// committed ones are uploaded. But a later owner, or a group that took the place of a lost one, gave other
// records the offsets behind those that it found, so what an earlier one has there does not count.
func chain(found []Found) []Found {
	slices.SortFunc(found, func(a, b Found) int {
		return cmp.Or(cmp.Compare(b.Owner, a.Owner), cmp.Compare(b.Group, a.Group), cmp.Compare(a.Base, b.Base))
	})
	var valid []Found
	limit, lowest := protocol.Offset(math.MaxInt64), protocol.Offset(math.MaxInt64)
	for i, one := range found {
		if i > 0 && (one.Owner != found[i-1].Owner || one.Group != found[i-1].Group) {
			limit = lowest
		}
		if lowest = min(lowest, one.Base); one.End <= limit {
			valid = append(valid, one)
		}
	}
	slices.SortFunc(valid, func(a, b Found) int {
		return cmp.Or(cmp.Compare(a.Base, b.Base), cmp.Compare(b.End, a.End), cmp.Compare(a.Unique, b.Unique))
	})
	var chosen []Found
	for _, one := range valid {
		if len(chosen) == 0 || one.End > chosen[len(chosen)-1].End {
			chosen = append(chosen, one)
		}
	}
	return chosen
}
