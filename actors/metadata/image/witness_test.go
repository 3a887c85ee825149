package image_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

func seat(id image.TopicID, seat *metadatapb.Seat) *metadatapb.Command {
	return &metadatapb.Command{Kind: &metadatapb.Command_SeatWitnesses{
		SeatWitnesses: &metadatapb.SeatWitnesses{Id: id[:], Seats: []*metadatapb.Seat{seat}}}}
}

// withWitness makes topic "a" with one partition on brokers 1 and 2 and its witness on 3.
func withWitness(t *testing.T) *image.Image {
	t.Helper()
	command := create("a", topicID(1), nil, []int32{1, 2})
	command.GetCreateTopic().Partitions[0].Witness = new(int32(3))
	i, _ := apply(t, cluster(t, 5), command)
	return i
}

func TestWitnessIsAnInitialVoterAndNoReplica(t *testing.T) {
	p := withWitness(t).Topic("a").Partitions[0]
	if !slices.Equal(p.Brokers(), []int32{1, 2}) || p.Witness.Broker() != 3 || !p.Witness.Witness() {
		t.Fatalf("got the replicas %x and the witness %x", p.Replicas, p.Witness)
	}
	if !slices.Equal(p.Founders, p.Voters()) || len(p.Founders) != 3 || !p.Witness.Founder() {
		t.Errorf("initial voters %x, voters %x", p.Founders, p.Voters())
	}
}

func TestWitnessMakesWayForReplicas(t *testing.T) {
	for what, test := range map[string]struct {
		brokers []int32
		stays   bool
	}{
		"one replica":                     {[]int32{1}, false},
		"three replicas":                  {[]int32{1, 2, 4}, false},
		"a replica on its broker":         {[]int32{1, 3}, false},
		"another replica somewhere else":  {[]int32{1, 4}, true},
		"the same replicas, turned round": {[]int32{2, 1}, true},
	} {
		i := withWitness(t)
		before := i.Topic("a").Partitions[0].Witness
		i, _ = apply(t, i, reassign(topicID(1), test.brokers))
		p := i.Topic("a").Partitions[0]
		dismissed := p.Witness == 0 && slices.Equal(p.Dismissed, []image.ReplicaID{before})
		if stays := p.Witness == before && len(p.Dismissed) == 0; stays != test.stays || dismissed == test.stays {
			t.Errorf("%s: witness %x, dismissed %x", what, p.Witness, p.Dismissed)
		}
	}
}

func TestSeatsThatDoNotFitAreRejected(t *testing.T) {
	i := withWitness(t)
	for _, broker := range []int32{1, 3, 9} { // a replica, the witness, nobody
		rejects(t, i, seat(topicID(1), &metadatapb.Seat{Broker: &broker}))
	}
	rejects(t, i, seat(topicID(1), &metadatapb.Seat{Partition: 1, Broker: new(int32(4))}))
	i, _ = apply(t, i, reassign(topicID(1), []int32{1, 4}))
	rejects(t, i, seat(topicID(1), &metadatapb.Seat{Broker: new(int32(5))})) // replicas come and leave
}

// TestWitnessesAreNeverUsedTwice seats, dismisses, moves and wipes at random. No id comes back, nobody has a
// witness beside a replica of the same partition, and every image survives its snapshot.
func TestWitnessesAreNeverUsedTwice(t *testing.T) {
	seed := seedOf(t)
	for k := range uint64(30) {
		rng := rand.New(rand.NewPCG(seed, k))
		i := withWitness(t)
		gone := map[image.ReplicaID]bool{}
		directory := byte(10)
		for step := range 300 {
			before := i.Topic("a").Partitions[0]
			var command *metadatapb.Command
			switch rng.IntN(6) {
			case 0:
				brokers := []int32{1, 2, 3, 4, 5}
				rng.Shuffle(5, func(a, b int) { brokers[a], brokers[b] = brokers[b], brokers[a] })
				command = reassign(topicID(1), brokers[:1+rng.IntN(3)])
			case 1:
				command = complete(topicID(1), targetOf(before)...)
			case 2:
				command = seat(topicID(1), &metadatapb.Seat{Broker: new(1 + rng.Int32N(5))})
			case 3:
				command = seat(topicID(1), &metadatapb.Seat{Dismiss: true})
			case 4:
				var left []uint64
				for _, one := range before.Dismissed {
					left = append(left, uint64(one))
				}
				command = seat(topicID(1), &metadatapb.Seat{Left: left})
			default:
				directory++
				command = register(1+rng.Int32N(5), directory)
			}
			i, _ = i.Apply(command)
			p := i.Topic("a").Partitions[0]
			now := append(slices.Clone(p.Dismissed), p.Witness)
			for _, one := range now {
				if one != 0 && gone[one] {
					t.Fatalf("step %d: witness %x is back after %v", step, one, command)
				}
			}
			for _, one := range append(slices.Clone(before.Dismissed), before.Witness) {
				gone[one] = !slices.Contains(now, one)
			}
			restored, err := image.FromSnapshot(i.Snapshot())
			if err != nil {
				t.Fatalf("step %d: after %v: %v", step, command, err)
			}
			if string(encoded(t, restored.Snapshot())) != string(encoded(t, i.Snapshot())) {
				t.Fatalf("step %d: another image after its snapshot", step)
			}
		}
	}
}
