package chunks

import (
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/coordinator"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// Request is one step of a backup or a restore. Exactly one of its fields is set. Nodes send requests and
// responses to each other as JSON, so their fields keep their names.
type Request struct {
	Describe []Partition `json:",omitempty"`
	Save     *Save       `json:",omitempty"`
	Load     *Load       `json:",omitempty"`

	// The steps of a cut, in their order.
	Limit   *Limit      `json:",omitempty"`
	Hold    *Hold       `json:",omitempty"`
	Sample  []Partition `json:",omitempty"`
	Release uint64      `json:",omitempty"` // the id of a Hold
	Compare []Confirm   `json:",omitempty"` // fails unless the node's replicas are in those epochs
	Confirm []Confirm   `json:",omitempty"` // has the leader ask a quorum
	Commits *Commits    `json:",omitempty"`

	// FindTransaction asks whether a partition that was created during a cut may have transactional records.
	FindTransaction *Partition `json:",omitempty"`

	// SaveSchemas has the new records of the registry's topic uploaded; see schemas.go.
	SaveSchemas *Partition `json:",omitempty"`
}

// Limit keeps the compaction of all replicas of some topics below their present last stable offset.
type Limit struct {
	Topics []manifest.TopicID
	For    time.Duration // 0 ends the limit, and says that the backup reads no more
}

// Hold has all transaction coordinators of a node keep back commit markers; see coordinator.Hold.
type Hold struct {
	ID     uint64
	For    time.Duration
	Ignore []transaction.TopicPartition `json:",omitempty"`
}

// Sample is the end of a partition, as its leader knows it.
type Sample struct {
	Error string `json:",omitempty"` // why the rest is not known
	Group uint64
	Epoch int32
	Start int64 // the log start offset
	manifest.Cut
}

// Confirm names the leader epoch in which a Sample was taken or a Hold was kept.
type Confirm struct {
	Partition
	Group uint64
	Epoch int32
}

// Commits asks for the offsets that transactions have committed in a partition of __consumer_offsets between
// two of its cuts.
type Commits struct {
	Partition
	Since, Until manifest.Cut
}

// Commit is an offset that a transaction has committed for a group.
type Commit struct {
	Group []byte
	Name  string // of the topic; Position.Topic is zero if the commit does not have the id
	manifest.Position
}

// Partition names a partition of this cluster.
type Partition struct {
	Topic manifest.TopicID
	Index int32
}

// Save asks for the next chunk of a partition to be uploaded.
type Save struct {
	Partition
	From, To int64 // the chunk may end before To, and begins after From if those records are gone
	Backup   manifest.Name
	Open     []manifest.OpenTransaction `json:",omitempty"` // whose records are left out
	// Known are chunks in the bucket that begin at From. One with the same content is used instead of an upload.
	Known []manifest.ChunkID
	// Expect is a batch that the log had at the previous backup. If the log has diverged, nothing is
	// uploaded.
	Expect *manifest.Fingerprint
}

// Load asks that the records of a source below the end of a range be appended at their offsets, as far as the
// partition lacks them. Without a source, the start and the end of the log are moved up to those of the
// range, and then the offsets up to Next are skipped.
type Load struct {
	Partition
	Source *Source
	Range  manifest.Range
	Next   int64 `json:",omitempty"`
}

// Response answers a Request.
type Response struct {
	Logs  []Log // answers Describe, in the same order
	Saved Saved
	// Unusable says why the records of a Load cannot be had; it is empty if the partition has them.
	Unusable string
	// BucketError says why the leader could not use the bucket, after all retries.
	BucketError string

	Samples []Sample `json:",omitempty"` // answers Sample, in the same order
	// Coordinators answers Hold and Release with those that have succeeded.
	Coordinators []coordinator.Holder `json:",omitempty"`
	Commits      []Commit             `json:",omitempty"`
	Compacted    bool                 `json:",omitempty"` // Commits are not known any more

	Transactional bool `json:",omitempty"` // answers FindTransaction
}

// Log is the state of a partition at its leader.
type Log struct {
	Error string // why the rest is not known

	Group         uint64
	Epoch         int32
	Start, Stable int64 // the log start offset and the last stable offset
	// Untiered is the offset from which on tiered storage does not have the records. Chunks begin there.
	Untiered int64
	Fork     int64 `json:",omitempty"` // where the records of a restored partition's original end
	Bytes    int64 // on the local disk
	Uploads  *manifest.Uploads
	// See partitionlog.CompactionState for these.
	Compacted, Mapped, Purged int64
}

// Saved answers Save.
type Saved struct {
	Diverged bool           // the log does not have the batch of Save.Expect
	Chunk    manifest.Chunk // has no bytes and no object if its offsets have no committed records
	Uploaded bool           // false if a known chunk had the same content
	Mapped   int64          // see manifest.Records
	// Before and After are the states of the log around the read.
	Before, After Log
}
