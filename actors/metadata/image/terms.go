package image

import "slices"

// A leader epoch is a Raft term. Clients remember epochs for longer than a Raft group lives, and accept no
// leader whose epoch is below one that they have seen (KIP-320). So a group that continues another log starts
// far above the epochs of that log. This holds after an unclean recovery, and for a copy: a topic that an
// import, a restore or a mirror has created. A mirror that adopts a topic raises its BaseTerm, and the
// leaders of its groups then raise their terms.
//
//	| the original's epochs | sourceMargin | copied records | records of clients ...
//	                                       <--- CopyGap --->^ BaseTerm
//
// A copied record gets the term of its leader less CopyGap. The first epoch above BaseTerm in the log thus
// begins at the fork offset, where the copy has stopped following the original, and nothing else has to store
// that offset. Copied records cannot share one epoch: replicas tell batches apart by offset and epoch.

const (
	// termsPerGroup is more than the elections of one Raft group.
	termsPerGroup = 1 << 20
	// sourceMargin lets the original go on with three unclean recoveries after its epochs were read.
	sourceMargin = 4 * termsPerGroup
	// CopyGap is how far the epoch of a copied record is below the term in which it was appended.
	CopyGap = 2 * termsPerGroup
	// MinBaseTerm is the BaseTerm of a copy whose original has had no election.
	MinBaseTerm = sourceMargin + CopyGap

	// The following limits keep leader epochs within 31 bits. Beyond maxFormer the oldest groups are forgotten.
	maxFormer    = 1<<11 - 2
	maxFirstTerm = 1 + maxFormer*termsPerGroup
	maxBaseTerm  = maxFirstTerm - 1 - 32*termsPerGroup
)

// FirstTerm returns the first term of the partition's group.
func (p Partition) FirstTerm() uint64 {
	return min(p.BaseTerm+1+uint64(len(p.Former)-p.truncations())*termsPerGroup, maxFirstTerm)
}

// GroupsAfter returns how many groups have replaced the one of a partition in which a term was.
func GroupsAfter(p Partition, term uint64) int {
	behind := p.FirstTerm() - min(term, p.FirstTerm())
	return min(len(p.Former), int((behind+termsPerGroup-1)/termsPerGroup))
}

// FirstTerm returns the highest first term of the topic's partitions.
func (t *Topic) FirstTerm() (highest uint64) {
	for _, p := range t.Partitions {
		highest = max(highest, p.FirstTerm())
	}
	return highest
}

// BaseTermAbove returns the BaseTerm for a copy of a topic that has reached a leader epoch. Clients may also
// have read an earlier copy of that topic, so the result is above the epochs of all deleted copies too.
func (i *Image) BaseTermAbove(epoch uint64) uint64 {
	return min(max(epoch+sourceMargin, i.deletedTerm+termsPerGroup)+CopyGap, maxBaseTerm)
}

// ClearsEpoch reports whether the epochs of the topic's copied records are safely above a leader epoch of its
// original, or as high as they can be.
func (t *Topic) ClearsEpoch(epoch uint64) bool {
	least := min(epoch+termsPerGroup+CopyGap, maxBaseTerm)
	return !slices.ContainsFunc(t.Partitions, func(p Partition) bool { return p.BaseTerm < least })
}

// WithoutFreshEpochs returns the names of the topics, sorted, whose leader epochs could not be raised above
// those of the log that they continue.
func WithoutFreshEpochs(i *Image) (names []string) {
	for topic := range i.Topics() {
		if slices.ContainsFunc(topic.Partitions, func(p Partition) bool { return p.BaseTerm >= maxBaseTerm }) {
			names = append(names, topic.Name)
		}
	}
	slices.Sort(names)
	return names
}

// HasDeletedCopy reports whether a topic that was created as a copy has ever been deleted.
func (i *Image) HasDeletedCopy() bool { return i.deletedTerm > 0 }
