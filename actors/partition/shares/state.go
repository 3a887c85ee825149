package shares

import "github.com/chronik-go/chronik/protocol"

// RecordState is the delivery state of a record in a share group. The values are Kafka's.
type RecordState int8

// The states of records.
const (
	Available    RecordState = 0 // can be acquired
	Acquired     RecordState = 1 // locked by a share consumer; kept only in the leader's memory
	Acknowledged RecordState = 2 // accepted
	Archiving    RecordState = 3 // being written to the dead-letter queue
	Archived     RecordState = 4 // will not be delivered again
)

// Final reports whether a record in this state is never delivered again.
func (s RecordState) Final() bool { return s >= Acknowledged }

// Batch is a run of offsets with the same state and the same number of deliveries.
type Batch struct {
	First, Last protocol.Offset // both included
	State       RecordState     // never Acquired
	Deliveries  int16
}

// State is the durable state of one share-partition. It is immutable.
type State struct {
	Epoch int32 // the state epoch, which grows whenever the state is reset
	// Start is the share-partition start offset: all records below it are complete. It is -1 until it is
	// set.
	Start protocol.Offset
	// Batches are ascending, do not overlap, and none is below Start. A record in no batch has never been
	// delivered, or its first delivery is not settled yet.
	Batches []Batch
}

// Complete returns how many records from Start on are done.
func (s *State) Complete() int64 {
	n := int64(0)
	for _, b := range s.Batches {
		n += b.complete()
	}
	return n
}

// IsComplete reports whether nothing is left to do for the records.
func (b Batch) IsComplete() bool { return b.State == Acknowledged || b.State == Archived }

func (b Batch) complete() int64 {
	if b.IsComplete() {
		return int64(b.Last - b.First + 1)
	}
	return 0
}
