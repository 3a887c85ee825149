package chunks

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// ErrUnusable says that an object is missing or is not what was uploaded, so reading it again will not help.
var ErrUnusable = errors.New("cannot be used")

// ErrNothingInCommon says that a chunk has no whole batch within the offsets of a segment.
var ErrNothingInCommon = errors.New("the objects have no batch in common")

// Source is an object that a restore takes records from: a chunk, or a segment of tiered storage.
type Source struct {
	manifest.Range
	Name         string // of a segment: without the suffix
	Bytes        int64
	MaxTimestamp int64

	Chunk   *manifest.Chunk // nil for a segment
	Segment partitionlog.RemoteID
	Open    []manifest.OpenTransaction `json:",omitempty"` // whose records are left out of a segment
}

// ChunkSource returns the source for a chunk of a partition.
func ChunkSource(root string, of partitionlog.Origin, c manifest.Chunk) Source {
	return Source{
		Range: manifest.Range{Start: c.Base, End: c.End}, Name: Name(root, of, c.ChunkID),
		Bytes: c.Bytes, MaxTimestamp: c.MaxTimestamp, Chunk: &c,
	}
}

// SegmentSource returns the source for a remote segment of a partition.
func SegmentSource(root string, of partitionlog.Origin, s partitionlog.RemoteSegment) Source {
	return Source{
		Range: manifest.Range{Start: int64(s.Base), End: int64(s.End)}, Name: archive.Name(root, of, s.RemoteID),
		Bytes: s.Bytes, MaxTimestamp: s.MaxTimestamp, Segment: s.RemoteID,
	}
}

// Read calls fn with the committed batches as chunks have them, a few megabytes at a time, after
// verifying their checksums. It may skip batches below from. A checksum mismatch may be corruption in transit
// and causes one more read, so fn can see a batch twice. Read returns ErrUnusable, or an error of the bucket
// or of fn.
func (s *Source) Read(ctx context.Context, b bucket.Bucket, from int64, fn func([]batch.Batch) error,
) error {
	open := newOpenSet(s.Open)
	return s.readCommitted(ctx, b, from, func(batches []batch.Batch) error {
		return fn(stripped(slices.DeleteFunc(batches, open.has)))
	})
}

// Newer counts the committed records of a segment that a cut lacks, from an offset on, and reports whether
// any of them is in a transaction. Its errors are those of Read.
func (s *Source) Newer(ctx context.Context, b bucket.Bucket, from int64, cut *manifest.Cut,
) (records int64, transactional bool, err error) {
	open, next := newOpenSet(cut.Open), protocol.Offset(max(from, cut.Stable()))
	err = s.readCommitted(ctx, b, int64(next), func(batches []batch.Batch) error {
		for _, newer := range batches {
			if newer.NextOffset() > next && (int64(newer.BaseOffset()) >= cut.End || open.has(newer)) {
				records, next = records+int64(newer.Count()), newer.NextOffset()
				transactional = transactional || newer.IsTransactional()
			}
		}
		return nil
	})
	return records, transactional, err
}

// Contradicts reports whether a segment has other records than a chunk, by the last batch of the chunk that
// lies in the segment. A batch that has lost records proves nothing. Its errors are ErrNothingInCommon
// and those of Read.
func (s *Source) Contradicts(ctx context.Context, b bucket.Bucket, chunk *Source) (bool, error) {
	isWhole := func(b batch.Batch) bool { return b.Count() > b.LastOffsetDelta() }
	saved := manifest.Fingerprint{Offset: -1}
	err := chunk.Read(ctx, b, s.Start, func(batches []batch.Batch) error {
		for _, next := range batches {
			if isWhole(next) && int64(next.BaseOffset()) < s.End && int64(next.NextOffset()) > s.Start {
				saved = fingerprintOf(next)
			}
		}
		return nil
	})
	if err != nil || saved.Offset < 0 {
		return false, cmp.Or(err, ErrNothingInCommon)
	}
	differs, errCompared := true, errors.New("the rest of the segment is not needed")
	err = s.Read(ctx, b, min(saved.Offset, s.End-1), func(batches []batch.Batch) error {
		for _, next := range batches {
			if found := fingerprintOf(next); found.Offset >= saved.Offset {
				differs = found.Offset > saved.Offset || isWhole(next) && found != saved
				return errCompared
			}
		}
		return nil
	})
	if errors.Is(err, errCompared) {
		err = nil
	}
	return differs && err == nil, err
}

// readCommitted is Read for batches that keep their producers.
func (s *Source) readCommitted(ctx context.Context, b bucket.Bucket, from int64, fn func([]batch.Batch) error,
) error {
	split := func(data []byte, aborted []partitionlog.AbortedTransaction) error {
		found, err := scan(data, aborted, protocol.Offset(s.End))
		if err != nil {
			return fmt.Errorf("%w: %w", partitionlog.ErrChanged, err)
		}
		return fn(found.committed)
	}
	err := s.parts(ctx, b, from, split)
	if errors.Is(err, partitionlog.ErrChanged) {
		err = s.parts(ctx, b, from, split)
	}
	if errors.Is(err, bucket.ErrMissing) {
		return fmt.Errorf("%s %w: %w", s.Name, ErrUnusable, bucket.ErrMissing)
	}
	if errors.Is(err, partitionlog.ErrChanged) || errors.Is(err, bucket.ErrArchived) {
		return fmt.Errorf("%s %w: %w", s.Name, ErrUnusable, err)
	}
	return err
}

func (s *Source) parts(ctx context.Context, b bucket.Bucket, from int64,
	fn func([]byte, []partitionlog.AbortedTransaction) error,
) error {
	if s.Chunk != nil {
		data, err := b.Read(ctx, s.Name, manifest.MaxChunkBytes)
		if err != nil {
			return err
		}
		if sumOf(data) != s.Chunk.Sum {
			return partitionlog.ErrChanged
		}
		return fn(data, nil)
	}
	index, err := b.Read(ctx, s.Name+archive.SuffixIndex, partitionlog.MaxRemoteIndexBytes)
	if err != nil {
		return err
	}
	segment := partitionlog.RemoteScan{ID: s.Segment, Index: index, ReadAt: func(into []byte, at int64) error {
		return b.ReadAt(ctx, s.Name+archive.SuffixLog, into, at)
	}}
	return segment.Parts(protocol.Offset(from), fn)
}

func fingerprintOf(b batch.Batch) manifest.Fingerprint {
	return manifest.Fingerprint{Offset: int64(b.LastOffset()), CRC: b.CRC()}
}

func sumOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:manifest.SumBytes])
}

// scanned is the result of scan.
type scanned struct {
	committed []batch.Batch   // not aborted, no markers, and not empty
	next      protocol.Offset // after the last whole batch; 0 if there is none
	thinned   protocol.Offset // after the last batch with fewer records than offsets; 0 if there is none
}

// scan checks the whole batches in data that begin before an offset.
func scan(data []byte, aborted []partitionlog.AbortedTransaction, to protocol.Offset) (scanned, error) {
	listed := make([]kmsg.FetchResponseTopicPartitionAbortedTransaction, len(aborted))
	for i, one := range aborted {
		listed[i].ProducerID, listed[i].FirstOffset = one.ProducerID, int64(one.FirstOffset)
	}
	var found scanned
	for uncommitted := batch.NewAborted(listed); len(data) > 0 && found.next < to; {
		one, rest, err := batch.Split(data)
		if err != nil || one == nil { // a read of a log may end in the middle of a batch
			return found, err
		}
		if _, ok := batch.PeekHeader(one); !ok || !one.VerifyCRC() || one.BaseOffset() < found.next {
			return found, fmt.Errorf("the batch at offset %d is damaged", one.BaseOffset())
		}
		data, found.next = rest, one.NextOffset()
		if one.Count() <= one.LastOffsetDelta() {
			found.thinned = found.next
		}
		if !uncommitted.Hides(one) && one.Count() > 0 {
			found.committed = append(found.committed, slices.Clip(one))
		}
	}
	return found, nil
}

// stripped changes batches in place to the form that chunks have.
func stripped(batches []batch.Batch) []batch.Batch {
	for _, b := range batches {
		base := b.BaseOffset()
		b.Copied().Stamp(base, 0)
	}
	return batches
}

// openSet has the first offsets of the transactions that were open at a cut, by producer id.
type openSet map[int64]protocol.Offset

func newOpenSet(open []manifest.OpenTransaction) openSet {
	set := make(openSet, len(open))
	for _, transaction := range open {
		set[transaction.Producer] = protocol.Offset(transaction.First)
	}
	return set
}

// has reports whether a batch below the end of the cut belongs to one of the transactions.
func (s openSet) has(b batch.Batch) bool {
	first, open := s[b.ProducerID()]
	return open && b.IsTransactional() && b.LastOffset() >= first
}
