package manifest

import (
	"encoding/hex"
	"fmt"
	"time"
)

// Records are the committed records of a partition from Start up to, and without, End. Offsets between the
// chunks have no records. The first chunk may begin before Start.
type Records struct {
	Start  int64   `json:"start"`
	End    int64   `json:"end"`
	Chunks []Chunk `json:"chunks,omitempty"` // ascending
	// Open are the transactions whose records the chunks lack, because they were open at the cut.
	Open []OpenTransaction `json:"open,omitempty"`

	// Group is the Raft group of the partition. After an unclean recovery there is another one, which may have
	// other records at the same offsets.
	Group uint64 `json:"group"`
	// Compacted is the offset below which no key occurs twice in the chunks.
	Compacted int64 `json:"compacted,omitempty"`
	// Mapped is the offset below which a record may have replaced an earlier one that the chunks lack. The
	// records before an offset are the state of the partition at that offset only from Mapped on.
	Mapped int64 `json:"mapped,omitempty"`
	// Refreshed is when the chunks were last compared with the whole log.
	Refreshed time.Time `json:"refreshed"`
}

// ChunkID has the parts of the name of a chunk's object.
type ChunkID struct {
	Base     int64  `json:"base"`
	End      int64  `json:"end"`
	Owner    uint32 `json:"owner"`    // of the backup that uploaded the chunk
	Sequence uint64 `json:"sequence"` // of that backup
	Sum      string `json:"sum"`      // the first SumBytes of the object's SHA-256, in hexadecimal
}

// SumBytes is the length of a chunk's checksum.
const SumBytes = 16

// MaxChunkBytes bounds a chunk. One that consists of the largest possible batch stays below it.
const MaxChunkBytes = 256 << 20

// Chunk is an object with the committed records from offset Base up to End.
type Chunk struct {
	ChunkID
	Bytes        int64       `json:"bytes"`
	MaxTimestamp int64       `json:"max_timestamp"` // in milliseconds; -1 if no record has one
	Last         Fingerprint `json:"last"`          // of its last batch
}

// Fingerprint identifies a batch by its last offset and the CRC that it has without a producer.
type Fingerprint struct {
	Offset int64  `json:"offset"`
	CRC    uint32 `json:"crc"`
}

// Range is the half-open offset range [Start, End).
type Range struct {
	Start int64 `json:"start"`
	End   int64 `json:"end"`
}

// Uploads describes the segments that a tiered partition has in the bucket.
type Uploads struct {
	Ranges       []Range `json:"ranges"` // ascending; more than one where a restore has left gaps
	MaxTimestamp int64   `json:"max_timestamp"`
	// FirstTimestamp is the largest one in the first segment, which retention.ms removes first.
	FirstTimestamp int64 `json:"first_timestamp"`
	// Last is the newest segment; older backups lack it. A cluster that goes back to an older copy uploads other
	// segments with the same offsets, and this one tells which of them belong to the backup.
	Last SegmentID `json:"last,omitzero"`
}

// SegmentID has the parts of the name of a segment's objects.
type SegmentID struct {
	Base   int64  `json:"base"`
	End    int64  `json:"end"`
	Owner  uint32 `json:"owner"`
	Group  uint32 `json:"group"`
	Unique uint32 `json:"unique"`
}

// AllChunks returns the chunks of r, which may be nil.
func (r *Records) AllChunks() []Chunk {
	if r == nil {
		return nil
	}
	return r.Chunks
}

// Bytes returns the size of the chunks of r, which may be nil.
func (r *Records) Bytes() (sum int64) {
	for _, chunk := range r.AllChunks() {
		sum += chunk.Bytes
	}
	return sum
}

// NewestRecord returns the largest timestamp among the topic's records in the bucket, or the zero time.
func (t *Topic) NewestRecord() time.Time {
	newest := int64(-1)
	for _, p := range t.Partitions {
		if p.Uploads != nil {
			newest = max(newest, p.Uploads.MaxTimestamp)
		}
		for _, chunk := range p.Records.AllChunks() {
			newest = max(newest, chunk.MaxTimestamp)
		}
	}
	if newest < 0 {
		return time.Time{}
	}
	return time.UnixMilli(min(newest, lastJSONMillis)).UTC()
}

// lastJSONMillis is the end of the year 9999. Producers may set later timestamps, which JSON cannot hold.
const lastJSONMillis = 253402300799999

// Valid reports whether a backup can have given a chunk this id.
func (id ChunkID) Valid() bool {
	sum, err := hex.DecodeString(id.Sum)
	return err == nil && len(sum) == SumBytes && id.Base >= 0 && id.End > id.Base
}

// check validates the invariants that a restore relies on. r may be nil.
func (r *Records) check() error {
	if r != nil && (r.Start < 0 || r.End < r.Start) {
		return fmt.Errorf("its records go from %d to %d", r.Start, r.End)
	}
	next := int64(0)
	for _, c := range r.AllChunks() {
		if !c.Valid() || c.Base < next || c.End > r.End || c.Bytes <= 0 || c.Bytes > MaxChunkBytes {
			return fmt.Errorf("its chunk from %d to %d is invalid", c.Base, c.End)
		}
		next = c.End
	}
	return nil
}
