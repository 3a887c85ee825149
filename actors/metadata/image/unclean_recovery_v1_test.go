package image_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/storage/wal"
)

func lose(id image.TopicID, lost int32, brokers []int32) *metadatapb.Command {
	command := reassign(id, brokers)
	command.GetReassignPartitions().Lost = []int32{lost}
	return command
}

// TestLostMajorityGetsAnotherGroup loses brokers, reassigns and completes at random. A partition has another group
// exactly when its old one may wait for the lost for ever; that one has a new number and begins in a later term;
// nobody who is lost is among its initial voters; and every image on the way survives its snapshot.
func TestLostMajorityGetsAnotherGroup(t *testing.T) {
	seed := seedOf(t)
	recovered := 0
	for k := range uint64(10) {
		rng := rand.New(rand.NewPCG(seed, k))
		i, _ := apply(t, cluster(t, 5), create("a", topicID(1), nil, []int32{1, 2, 3}))
		groups := []wal.GroupID{i.Topic("a").Partitions[0].Group}
		for step := range 200 {
			before := i.Topic("a").Partitions[0]
			brokers := []int32{1, 2, 3, 4, 5}
			rng.Shuffle(5, func(a, b int) { brokers[a], brokers[b] = brokers[b], brokers[a] })
			lost := brokers[4]
			command := lose(topicID(1), lost, brokers[:1+rng.IntN(3)])
			switch rng.IntN(4) {
			case 0:
				command, lost = reassign(topicID(1), brokers[:1+rng.IntN(3)]), 0
			case 1:
				command, lost = complete(topicID(1), targetOf(before)...), 0
			}
			next, event := i.Apply(command)
			i = next
			restored(t, encoded(t, i.Snapshot()))
			after := i.Topic("a").Partitions[0]
			reassigned, _ := event.(image.PartitionsReassigned)
			if (after.Group != before.Group) != (len(reassigned.Refounded) == 1) {
				t.Fatalf("seed %d, step %d: group %d after %d with %+v", seed, step, after.Group, before.Group, event)
			}
			for _, replica := range after.Lost {
				if !slices.Contains(after.Removing, replica) {
					t.Fatalf("seed %d, step %d: %x is lost and stays", seed, step, replica)
				}
			}
			if after.Group == before.Group {
				continue
			}
			recovered++
			if slices.Contains(groups, after.Group) || after.FirstTerm() <= before.FirstTerm() ||
				after.Former[0] != before.Group || len(after.Founders) > 2 {
				t.Fatalf("seed %d, step %d: %+v after %+v", seed, step, after, before)
			}
			groups = append(groups, after.Group)
			for _, voter := range after.Founders {
				if voter.Broker() == lost || !voter.Founder() {
					t.Fatalf("seed %d, step %d: %x is a seed after %+v lost %d", seed, step, voter, before, lost)
				}
			}
		}
	}
	if recovered == 0 {
		t.Fatal("no partition got another group: the test proves nothing")
	}
}
