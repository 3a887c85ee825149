package image_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// forceReconfigure is what follows from what the members of the group of a partition have told.
func forceReconfigure(id image.TopicID, s *metadatapb.Succession, brokers ...int32) *metadatapb.Command {
	command := reassign(id, brokers)
	command.GetReassignPartitions().GetPartitions()[0].Succession = s
	return command
}

func TestTheNewGroupStartsWithTheNamedSeeds(t *testing.T) {
	i, _ := apply(t, cluster(t, 5), create("a", topicID(1), nil, []int32{1, 2, 3}))
	before := i.Topic("a").Partitions[0]
	seeds := []uint64{uint64(before.Replicas[2]), uint64(before.Replicas[0])}
	i, event := apply(t, i, forceReconfigure(topicID(1), &metadatapb.Succession{Group: uint64(before.Group), Found: true, Heirs: seeds}, 1, 4, 5))
	after := i.Topic("a").Partitions[0]
	if !slices.Equal(image.BrokersOf(after.Founders), []int32{3, 1}) || !slices.Equal(image.BrokersOf(after.Target()), []int32{1, 4, 5}) ||
		after.Former[0] != before.Group || after.Group == before.Group || after.FirstTerm() <= before.FirstTerm() {
		t.Errorf("got %+v after %+v", after, before)
	}
	if got := event.(image.PartitionsReassigned).Refounded; len(got) != 1 || !slices.Equal(got[0].Kept, []int32{3, 1}) {
		t.Errorf("got %+v", got)
	}
	if !slices.Equal(image.BrokersOf(restored(t, encoded(t, i.Snapshot())).Topic("a").Partitions[0].Founders), []int32{3, 1}) {
		t.Error("the snapshot has other initial voters")
	}
}

func TestARecoveryPassesOverThoseThatLostMetadataMayHaveHad(t *testing.T) {
	recovered := func(i *image.Image) (*image.Image, image.Partition) {
		group := uint64(i.Topic("a").Partitions[0].Group)
		i, _ = apply(t, i, forceReconfigure(topicID(1), &metadatapb.Succession{Group: group, Found: true, Skips: true}, 1))
		return i, i.Topic("a").Partitions[0]
	}
	kept, _ := apply(t, cluster(t, 3), create("a", topicID(1), nil, []int32{1}))
	lost, _ := recovered(kept)
	_, forgotten := recovered(lost)
	if got := image.GroupsAfter(forgotten, 1); got != 2 {
		t.Errorf("two recoveries skip %d times", got)
	}
	skip := &metadatapb.AllocateProducerIds{Count: 1, SkippedGroups: image.SkippedGroups}
	kept, _ = apply(t, kept, &metadatapb.Command{Kind: &metadatapb.Command_AllocateProducerIds{AllocateProducerIds: skip}})
	kept = restored(t, encoded(t, kept.Snapshot()))
	if image.IsUnknownGroup(kept, forgotten.Former[1]) || !image.IsUnknownGroup(kept, forgotten.Group) {
		t.Error("want only the groups of the lost commands to be unknown, so that their tiered segments stay")
	}
	kept, next := recovered(kept)
	if next.FirstTerm() <= forgotten.FirstTerm() || image.GroupsAfter(next, 1) <= image.GroupsAfter(forgotten, 1) {
		t.Errorf("got %+v, which is not beyond %+v", next, forgotten)
	}
	if _, later := recovered(kept); image.GroupsAfter(later, next.FirstTerm()) != 1 {
		t.Errorf("the loss counts again in %+v", later)
	}
}

func TestASecondLossOfTheMetadataPassesOverAFirstThatItHides(t *testing.T) {
	kept, _ := apply(t, cluster(t, 3), create("a", topicID(1), nil, []int32{1}))
	skipsAfter := func(salvages int) int {
		skip := &metadatapb.AllocateProducerIds{Count: 1, SkippedGroups: image.GroupsToSkip(kept, salvages)}
		i, _ := apply(t, kept, &metadatapb.Command{Kind: &metadatapb.Command_AllocateProducerIds{AllocateProducerIds: skip}})
		recovery := &metadatapb.Succession{Group: uint64(i.Topic("a").Partitions[0].Group), Found: true, Skips: true}
		i, _ = apply(t, i, forceReconfigure(topicID(1), recovery, 1))
		return image.GroupsAfter(i.Topic("a").Partitions[0], 1)
	}
	if first, second := skipsAfter(1), skipsAfter(2); second <= first {
		t.Errorf("a recovery skips %d times after the first loss, and %d times after the second", first, second)
	}
}

func TestAReportNamesAllPartitions(t *testing.T) {
	i, _ := apply(t, cluster(t, 1), create("a", topicID(1), nil, slices.Repeat([][]int32{{1}}, 22)...))
	lost := &metadatapb.ReassignPartitions{Id: reassign(topicID(1), nil).GetReassignPartitions().GetId()}
	for _, p := range i.Topic("a").Partitions {
		lost.Partitions = append(lost.Partitions, &metadatapb.Reassignment{
			Partition: p.Index, Brokers: []int32{1}, Reason: image.UncleanReason,
			Succession: &metadatapb.Succession{Group: uint64(p.Group), Found: true, Skips: true},
		})
	}
	i, _ = apply(t, i, &metadatapb.Command{
		Format: image.SalvageFormat, Kind: &metadatapb.Command_ReassignPartitions{ReassignPartitions: lost},
	})
	if got, _ := image.Losses(i); len(got) != 1 || !strings.HasSuffix(got[0].Text, "a-19 and 2 more (20, 21) lost all records") {
		t.Errorf("got %v", got)
	}
}

// TestStaleOrMalformedReconfigurationsAreRejected: the image decides nothing, and takes nothing else.
func TestStaleOrMalformedReconfigurationsAreRejected(t *testing.T) {
	i, _ := apply(t, cluster(t, 5), create("a", topicID(1), nil, []int32{1, 2, 3}))
	i, _ = apply(t, i, reassign(topicID(1), []int32{1, 2, 4}))
	p := i.Topic("a").Partitions[0]
	group, first, leaves := uint64(p.Group), uint64(p.Replicas[0]), uint64(p.Removing[0])
	for name, command := range map[string]*metadatapb.Command{
		"another group":               forceReconfigure(topicID(1), &metadatapb.Succession{Group: group + 1, Found: true}, 1),
		"a seed that is none":         forceReconfigure(topicID(1), &metadatapb.Succession{Group: group, Found: true, Heirs: []uint64{5 << 32}}, 1),
		"a seed twice":                forceReconfigure(topicID(1), &metadatapb.Succession{Group: group, Found: true, Heirs: []uint64{first, first}}, 1),
		"a seed that is lost":         forceReconfigure(topicID(1), &metadatapb.Succession{Group: group, Found: true, Lost: []uint64{leaves}, Heirs: []uint64{leaves}}, 1),
		"three seeds":                 forceReconfigure(topicID(1), &metadatapb.Succession{Group: group, Found: true, Heirs: numbers(p.Replicas[:3])}, 1),
		"seeds of a group that stays": forceReconfigure(topicID(1), &metadatapb.Succession{Group: group, Heirs: []uint64{first}}),
		"one that stays is lost":      forceReconfigure(topicID(1), &metadatapb.Succession{Group: group, Lost: []uint64{first}}),
		"no place to be":              forceReconfigure(topicID(1), &metadatapb.Succession{Group: group, Found: true}),
	} {
		if next, event := i.Apply(command); next.Topic("a") != i.Topic("a") {
			t.Errorf("%s: got %+v", name, event)
		}
	}
	i, _ = apply(t, i, forceReconfigure(topicID(1), &metadatapb.Succession{Group: group, Lost: []uint64{leaves}}))
	i, _ = apply(t, i, forceReconfigure(topicID(1), &metadatapb.Succession{Group: group, Lost: []uint64{leaves}}))
	if got := i.Topic("a").Partitions[0]; !slices.Equal(got.Lost, p.Removing) || got.Group != p.Group {
		t.Errorf("got %+v, want the replica on broker 3 lost", got)
	}
}

func numbers(replicas []image.ReplicaID) (ids []uint64) {
	for _, replica := range replicas {
		ids = append(ids, uint64(replica))
	}
	return ids
}
