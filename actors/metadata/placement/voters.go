package placement

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

const (
	// maxVoters bounds the voters of the metadata log. With more, each change would wait for more disks.
	maxVoters = 5
	// minVoters is the smallest number of voters that tolerates a failure.
	minVoters = 3
)

// Voters returns the Raft ids of the voters and the learners that the metadata log should have. Replicas for
// which without returns true are always learners; without may be nil.
//
// The brokers vote in the order in which they joined, so that the voters rarely change. Failed brokers are
// left out if enough others remain. With three racks or more there are only as many voters as keep a quorum
// without any one rack: racks a, a, b and c have three.
func Voters(i *image.Image, without func(image.ReplicaID) bool) (voters, learners []uint64) {
	all := bySeniority(i)
	chosen := slices.DeleteFunc(slices.Clone(all), func(b *image.Broker) bool {
		return without != nil && without(b.Replica())
	})
	if i.AllRegistered() { // Until then the racks are not known.
		running := slices.DeleteFunc(slices.Clone(chosen), func(b *image.Broker) bool { return b.Failed })
		if len(running) >= minVoters {
			chosen = running
		}
		chosen = acrossRacks(chosen)
	}
	chosen = chosen[:min(len(chosen), maxVoters)]
	for _, broker := range all {
		if slices.Contains(chosen, broker) {
			voters = append(voters, uint64(broker.Replica()))
		} else {
			learners = append(learners, uint64(broker.Replica()))
		}
	}
	return voters, learners
}

// bySeniority lists the initial voters first, including those that have not registered, since they may be
// running. The other brokers follow in the order of their first registration.
func bySeniority(i *image.Image) []*image.Broker {
	all, initial := i.Brokers(), i.Founders()
	for _, id := range initial {
		if i.Broker(id) == nil {
			all = append(all, &image.Broker{ID: id, Incarnation: 1})
		}
	}
	joined := func(b *image.Broker) uint64 {
		if _, is := slices.BinarySearch(initial, b.ID); is {
			return 0
		}
		return b.Joined
	}
	slices.SortFunc(all, func(a, b *image.Broker) int {
		return cmp.Or(cmp.Compare(joined(a), joined(b)), cmp.Compare(a.ID, b.ID))
	})
	return all
}

// acrossRacks returns the largest choice of brokers in which no rack holds the quorum, or all brokers if
// there is no such choice.
func acrossRacks(brokers []*image.Broker) []*image.Broker {
	racks := rackNumbers(brokers)
	for size := maxVoters; size >= minVoters; size-- {
		var chosen []*image.Broker
		inRack := make(map[int]int)
		for at, broker := range brokers {
			if inRack[racks[at]]++; holdsQuorum(inRack[racks[at]], size) {
				continue
			}
			if chosen = append(chosen, broker); len(chosen) == size {
				return chosen
			}
		}
	}
	return brokers
}
