package fetcher

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/progress"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

// Assignment is what a fetcher is to copy. It is immutable.
type Assignment struct {
	Partitions    []Partition
	FetchBytes    int32 // the size of a response
	KeepRetention bool  // see image.Mirror
}

// Partition is a partition of an Assignment. If any field changes, the fetcher begins again with it.
type Partition struct {
	Replica  *partition.Replica
	Progress *progress.Partition
	Term     protocol.LeaderEpoch // in which this node leads it
	Since    uint64               // see partition.CopyState

	SourceID    image.TopicID // zero if the source has no topic ids
	SourceEpoch int32         // the current one, or -1
}

// Reassigned says that Options.Assignment has changed.
type Reassigned struct{}

// Outdated tells the parent that the source's leaders may have changed, or that a partition has failed.
type Outdated struct{}

// wake ends backoffs, and pauses for the bandwidth limit.
type wake struct{}

// tick repeats the steps that have failed, and records which compacted partitions are current.
type tick struct{}
