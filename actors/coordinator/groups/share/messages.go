package share

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// Describe asks for the group as ShareGroupDescribe shows it.
type Describe struct{}

// Partitions asks for the partitions whose share state is initialized. The result is a records.Partitions.
type Partitions struct{}

// AlterOffsets reinitializes the share state of partitions at the given start offsets, creating the group if
// necessary. The result is an Outcomes with a code for each partition.
type AlterOffsets struct {
	Partitions []TopicPartition
	Finished   Deltas
}

// Deltas has, by the keys that At returns, the finished ranges with which partitions are initialized. Only
// their leaders read them; see admintag.FinishedTag.
type Deltas map[TopicPartition][]byte

// DeleteOffsets deletes the group's share state for topics. The result is an Outcomes, which omits the topics
// that had no state.
type DeleteOffsets struct{ Topics []records.TopicID }

// TopicPartition is a partition, with the start offset for initializing its share state.
type TopicPartition struct {
	Topic     records.TopicID
	Partition int32
	Start     int64 // -1: use the group's share.auto.offset.reset
}

// StateOp is an operation that initializes or deletes the group's share state at the leaders of some
// partitions. The caller sends the requests and reports their results with Group.Finish.
type StateOp struct {
	Number     uint64
	Drop       bool  // true: delete the state; false: initialize it
	Epoch      int32 // state epoch of an initialization
	Partitions []TopicPartition
	Finished   Deltas
}

// Outcomes holds the result of a StateOp for each partition. Its keys come from At and have no start offset.
type Outcomes map[TopicPartition]protocol.Code

// At returns the key of a partition in Outcomes.
func At(topic records.TopicID, index int32) TopicPartition {
	return TopicPartition{Topic: topic, Partition: index}
}

// Failure returns the first error in topic and partition order, None if there is none.
func (o Outcomes) Failure() protocol.Code {
	failed := make([]TopicPartition, 0, len(o))
	for at, code := range o {
		if code != protocol.None {
			failed = append(failed, at)
		}
	}
	if len(failed) == 0 {
		return protocol.None
	}
	first := slices.MinFunc(failed, func(a, b TopicPartition) int {
		return cmp.Or(bytes.Compare(a.Topic[:], b.Topic[:]), cmp.Compare(a.Partition, b.Partition))
	})
	return o[first]
}
