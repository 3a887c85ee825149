package protocol

// Offset is the position of a record within its partition, counted in records from 0.
type Offset int64

// LeaderEpoch increases with each leader election of a partition. It equals the term of the partition's Raft
// group.
type LeaderEpoch int32

// NoOffset and NoLeaderEpoch are the values on the wire for a missing offset or epoch.
const (
	NoOffset      Offset      = -1
	NoLeaderEpoch LeaderEpoch = -1
)
