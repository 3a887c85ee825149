package image

import (
	"slices"

	"github.com/chronik-go/chronik/storage/wal"
)

// Invariant: what lost commands have given out is not given out again, although nobody knows those commands.
//
// When the metadata continues after a loss, it skips SkippedGroups ids of Raft groups, and keeps the first of
// them. So the id of a group shows whether a loss may have hidden its creation, or later changes of its
// topic.
//
// For example, a recovery makes a partition continue at offset 2^30. Then a majority loses that command, and
// the replica loses its new records. The next recovery starts from the same image and the same log, and would
// give out offset 2^30 again. Likewise a partition whose creation is lost would start at offset 0 again when
// it is added a second time, and groups would skip its records up to their committed offsets.

const (
	// SkippedGroups is more than the Raft groups that lost commands can plausibly have created.
	SkippedGroups = 1 << 20
	// forgottenGroups is more than the recoveries of one partition that one loss can plausibly hide.
	forgottenGroups = 3
	// maxCountedLosses keeps the forgotten groups of one recovery far below maxFormer.
	maxCountedLosses = 16
)

// GroupsToSkip returns how many ids of groups the metadata skips after a loss. The lost commands may include
// the skips of earlier losses, so each salvage that the image has no skip for counts as a loss too.
func GroupsToSkip(i *Image, salvages int) uint32 {
	return uint32(min(max(1, salvages-len(i.groupSkips)), maxCountedLosses)) * SkippedGroups
}

// lossesAfter returns how often the metadata has continued after a loss since it created a group.
func (i *Image) lossesAfter(group wal.GroupID) int {
	earlier, _ := slices.BinarySearch(i.groupSkips, uint64(group)+1)
	return len(i.groupSkips) - earlier
}

// FollowsLoss reports whether a group was created after a loss of the metadata.
func FollowsLoss(i *Image, group wal.GroupID) bool { return i.lossesAfter(group) < len(i.groupSkips) }

// IsUnknownGroup reports whether the metadata has never given out the id of a group. Lost commands may have.
func IsUnknownGroup(i *Image, group wal.GroupID) bool {
	return group >= i.nextGroup || slices.ContainsFunc(i.groupSkips, func(first uint64) bool {
		return first <= uint64(group) && uint64(group) < first+SkippedGroups
	})
}

// takeForgottenGroups returns unused ids that stand for the groups which lost commands may have given to a
// partition after a known one. The terms and the offsets of a new group rise with the number of former ones.
func (i *Image) takeForgottenGroups(known wal.GroupID) (groups []wal.GroupID) {
	for range min(i.lossesAfter(known), maxCountedLosses) * forgottenGroups {
		groups = append(groups, i.takeGroup())
	}
	return groups
}

// MayHaveLostPartitions reports whether lost commands may have added partitions to a topic. A copy takes its
// offsets from its source, so it does not count.
func MayHaveLostPartitions(i *Image, topic *Topic) bool {
	return i.lossesAfter(firstGroup(topic)) > 0 && !HasSource(topic)
}

func firstGroup(topic *Topic) wal.GroupID {
	first := topic.Partitions[0]
	return slices.Min(append([]wal.GroupID{first.Group}, first.Former...))
}

// skipLostPartitions makes each new partition of a topic start like one whose recovery has lost all records.
// It has as many initial voters as a recovery can have, so that no record is acknowledged on one disk.
func (i *Image) skipLostPartitions(topic *Topic, added []Partition) error {
	for at, p := range added {
		p.Former = i.takeForgottenGroups(firstGroup(topic))
		brokers := p.Brokers()
		next, err := i.withNewGroup(p, brokers[:min(len(brokers), maxSeeds)], brokers)
		if err != nil {
			return err
		}
		next.Skips, next.Pinned, next.DesiredReplicas = true, p.Pinned, p.DesiredReplicas
		added[at] = next
	}
	return nil
}
