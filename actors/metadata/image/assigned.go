package image

import (
	"maps"
	"slices"
)

// Assigned counts what a broker will host when all reassignments are complete.
type Assigned struct{ Replicas, Witnesses int }

// AssignedTo returns the counts of a broker, without looking at the partitions.
func (i *Image) AssignedTo(broker int32) Assigned { return i.assigned[broker] }

// recount updates the counts for a topic whose partitions change. Either version may be nil.
func (i *Image) recount(before, after *Topic) {
	var old, next []Partition
	if before != nil {
		old = before.Partitions
	}
	if after != nil {
		next = after.Partitions
	}
	i.partitions += len(next) - len(old)
	i.assigned = maps.Clone(i.assigned)
	for index := range max(len(old), len(next)) {
		if index < min(len(old), len(next)) && sameVoters(&old[index], &next[index]) {
			continue
		}
		if index < len(old) {
			i.count(&old[index], -1)
		}
		if index < len(next) {
			i.count(&next[index], 1)
		}
	}
}

func sameVoters(a, b *Partition) bool {
	return a.Witness == b.Witness && len(a.Removing) == len(b.Removing) && slices.Equal(a.Replicas, b.Replicas)
}

// count adds a partition to the counts, or subtracts it. Nobody else may see the map yet.
func (i *Image) count(p *Partition, sign int) {
	for _, voter := range p.Voters() {
		counts := i.assigned[voter.Broker()]
		if voter.Witness() {
			counts.Witnesses += sign
		} else {
			counts.Replicas += sign
		}
		if i.assigned[voter.Broker()] = counts; counts == (Assigned{}) {
			delete(i.assigned, voter.Broker())
		}
	}
}
