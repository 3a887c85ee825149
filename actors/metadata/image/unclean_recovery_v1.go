package image

import "slices"

// This file replays unclean recoveries in metadata format 1, whose commands only name the lost brokers.
// They are in logs that older versions have written, and must give the same image as they did there. Those
// versions guessed the voters from the image, which cannot really know them. See unclean_recovery.go for
// the current procedure.
//
//	remaining replicas    initial voters of the new group           its log
//	two or more           the first two, which both have to vote    the more up-to-date of theirs
//	one                   that replica                              that replica's
//	none                  the first of the new replicas             empty

// gone returns the replicas of a partition that will never come back: those that are known to be lost, and
// those on brokers that are lost now.
func (p Partition) gone(lost []int32) (gone []ReplicaID) {
	for _, replica := range p.Replicas {
		if slices.Contains(lost, replica.Broker()) || slices.Contains(p.Lost, replica) {
			gone = append(gone, replica)
		}
	}
	return gone
}

// hasQuorumWithout reports whether both the original and the target voters have a quorum without the
// replicas in gone.
func (p Partition) hasQuorumWithout(gone []ReplicaID) bool {
	for _, voters := range [][]ReplicaID{p.Original(), p.Target()} {
		if len(subtract(voters, gone)) <= len(voters)/2 {
			return false
		}
	}
	return true
}

// seedsWithout returns the replicas that seed a new group when the given brokers are lost. Original
// replicas are preferred to those that were still being added.
func (p Partition) seedsWithout(lost []int32) []ReplicaID {
	seeds := subtract(slices.Concat(p.Original(), p.Adding), p.gone(lost))
	return seeds[:min(len(seeds), maxSeeds)]
}
