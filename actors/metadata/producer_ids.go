package metadata

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/raftactor/applier"
)

const (
	// blockSize is how many producer ids a broker takes from the metadata log at once, as in Kafka: a
	// thousand new producers cost one write.
	blockSize = 1000

	// maxWaitingForIDs limits the requests that wait for a block.
	maxWaitingForIDs = 10_000

	// SkippedProducerIDs is more than lost entries can plausibly have given out.
	SkippedProducerIDs = 1 << 30
)

// firstIDOf returns the first producer id of a block, given its serial number from the metadata log:
//
//	| 0 | 1 | range, 30 random bits | serial number, 32 bits |
//
// Producers outlive clusters, and if two had one id, the batches of one could be dropped as duplicates. The
// serial number keeps the ids of one history of the metadata apart. The set bit keeps them from the ids of
// Kafka and of older versions, which count from 0. The range keeps them from the ids of other histories.
//
// Each block draws its range. A range that the cluster stored would come back with an old copy of a data
// directory, which a node cannot always detect.
func firstIDOf(serial int64) int64 {
	const ranges = 1<<30 - 1 // A block may end in the next range.
	return image.MinRangedProducerID + int64(kit.Random.Uint64()%ranges)<<32 + int64(uint32(serial))
}

// SkipEntry returns an entry that takes the producer ids and the ids of Raft groups of lost entries; see
// group.Skip. i is the newest image that this node has, and entries follow it, since a salvaged replica has
// applied nothing after its checkpoint. salvages bounds the losses so far, including this one.
func SkipEntry(i *image.Image, entries []applier.Entry, salvages int) []byte {
	return skipEntry(i, entries, SkippedProducerIDs, salvages)
}

// SkipGroupsEntry is SkipEntry for a voter whose own log is intact, and that continues without the others.
// Its replicas have all that it has assigned to them, so it does not count for MayHaveGoneBack.
func SkipGroupsEntry(i *image.Image, entries []applier.Entry) []byte {
	return skipEntry(i, entries, blockSize, 1)
}

func skipEntry(i *image.Image, entries []applier.Entry, producerIDs int32, salvages int) []byte {
	for _, entry := range entries {
		if command, err := metadatapb.DecodeCommand(entry.Data); err == nil { // The applier reports others.
			i, _ = i.Apply(command)
		}
	}
	skip := &metadatapb.AllocateProducerIds{Count: producerIDs, SkippedGroups: image.GroupsToSkip(i, salvages)}
	return metadatapb.EncodeCommand(&metadatapb.Command{
		Kind: &metadatapb.Command_AllocateProducerIds{AllocateProducerIds: skip}, Format: image.SalvageFormat,
	})
}

// producerIDs is this broker's block of producer ids and the requests that wait for the next one.
//
//	state     event            next
//	stocked   ask              stocked, or empty with the last id
//	empty     ask              asking: the caller waits
//	asking    ask              asking: the caller waits, or is refused when too many do
//	asking    block            stocked, or asking when more wait than the block has
//	asking    failure          empty: all who wait are refused
type producerIDs struct {
	next, end int64
	waiting   *kit.Stash // has requests exactly while a block is being allocated
}

// ask answers, queues or rejects a request. It reports whether a new block has to be allocated.
func (p *producerIDs) ask(m AllocateProducerID) (needBlock bool) {
	if p.next < p.end {
		m.ReplyTo.Tell(ProducerIDAllocated{Token: m.Token, ID: p.next})
		p.next++
		return false
	}
	if !p.waiting.Add(m) {
		m.ReplyTo.Tell(ProducerIDAllocated{Token: m.Token, Err: errNoProducerIDs})
		return false
	}
	return p.waiting.Len() == 1
}

// stock takes a block and answers the waiting requests. It reports whether another block is needed.
func (p *producerIDs) stock(first, count int64) (needBlock bool) {
	p.next, p.end = first, first+count
	for _, message := range p.waiting.Take() {
		needBlock = p.ask(message.(AllocateProducerID)) || needBlock
	}
	return needBlock
}

// refuse fails the waiting requests. The next request
// tries again.
func (p *producerIDs) refuse() {
	for _, message := range p.waiting.Take() {
		m := message.(AllocateProducerID)
		m.ReplyTo.Tell(ProducerIDAllocated{Token: m.Token, Err: errNoProducerIDs})
	}
}
