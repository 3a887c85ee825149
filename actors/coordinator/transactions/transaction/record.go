package transaction

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"
)

// State is the state of a transactional id. The numbers are those of Kafka's format.
type State int8

// States. See the package comment.
const (
	Empty             State = 0
	Ongoing           State = 1
	PrepareCommit     State = 2
	PrepareAbort      State = 3
	CompleteCommit    State = 4
	CompleteAbort     State = 5
	Dead              State = 6
	PrepareEpochFence State = 7
)

var stateNames = []string{
	"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead",
	"PrepareEpochFence",
}

// String returns the name that Kafka's tools show.
func (s State) String() string { return stateNames[s] }

// Valid reports whether there is such a state.
func (s State) Valid() bool { return s >= 0 && int(s) < len(stateNames) }

// StateOf returns the state of a name, false if there is none.
func StateOf(name string) (State, bool) {
	i := slices.Index(stateNames, name)
	return State(i), i >= 0
}

// Prepared reports whether the outcome is decided and the markers are being written.
func (s State) Prepared() bool { return s == PrepareCommit || s == PrepareAbort }

// Open reports whether a transaction has begun, and not ended in all its partitions.
func (s State) Open() bool { return s == Ongoing || s.Prepared() }

// TopicPartition is a partition that takes part in a transaction.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// Compare orders partitions by topic and index.
func (p TopicPartition) Compare(other TopicPartition) int {
	return cmp.Or(strings.Compare(p.Topic, other.Topic), cmp.Compare(p.Partition, other.Partition))
}

// Values that stand for "none".
const (
	NoProducerID int64 = -1
	NoEpoch      int16 = -1
	NoTime       int64 = -1
)

// Producer is the id and epoch that a producer writes with.
type Producer struct {
	ID    int64
	Epoch int16
}

// NoProducer means no producer.
var NoProducer = Producer{NoProducerID, NoEpoch}

// maxEpoch is the highest epoch that a producer is given. The one above it is for fencing.
const maxEpoch = math.MaxInt16 - 1

func (p Producer) exhausted() bool { return p.Epoch >= maxEpoch }

// Versions of the transaction protocol, which are levels of the feature transaction.version (KIP-890).
const (
	Version0 int16 = 0
	Version2 int16 = 2
)

// Record is the state of a transactional id in the log. It is immutable.
type Record struct {
	Producer      Producer
	Previous      int64 // producer id before the last change
	Next          int64 // producer id after this transaction, if the epochs are exhausted
	LastEpoch     int16 // previous producer epoch, by which retries are recognized
	TimeoutMillis int32
	State         State
	Partitions    []TopicPartition // sorted
	Started       int64            // Unix milliseconds
	Updated       int64            // Unix milliseconds
	ClientVersion int16            // protocol version of the last transaction
	// Recovered says that an unclean recovery may have lost records with later epochs of this producer id.
	Recovered bool
}

// none is the record of an id that was never used.
var none = Record{
	Producer: NoProducer, Previous: NoProducerID, Next: NoProducerID, LastEpoch: NoEpoch, Started: NoTime,
}

// Has reports whether a partition is part of the transaction.
func (r *Record) Has(p TopicPartition) bool {
	_, found := slices.BinarySearchFunc(r.Partitions, p, TopicPartition.Compare)
	return found
}

// SetPartitions sorts, deduplicates and stores the partitions of a record under construction.
func (r *Record) SetPartitions(partitions []TopicPartition) {
	slices.SortFunc(partitions, TopicPartition.Compare)
	r.Partitions = slices.Compact(partitions)
}

// with returns the union of the record's partitions and more, and whether any partition was added.
func (r *Record) with(more []TopicPartition) ([]TopicPartition, bool) {
	var all Record
	all.SetPartitions(append(slices.Clone(r.Partitions), more...))
	return all.Partitions, len(all.Partitions) > len(r.Partitions)
}

// timedOut reports whether a transaction has taken longer than its producer allows.
func (r *Record) timedOut(now time.Time) bool {
	return r.State == Ongoing && r.Started+int64(r.TimeoutMillis) < now.UnixMilli()
}

// expired reports whether the id may be removed because it was not used for long.
func (r *Record) expired(now time.Time, retention time.Duration) bool {
	rests := r.State == Empty || r.State == CompleteCommit || r.State == CompleteAbort
	return rests && r.Updated <= now.Add(-retention).UnixMilli()
}
