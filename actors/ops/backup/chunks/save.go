package chunks

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/bucket"
)

// ownershipTTL is how long uploads rely on one check of bucket ownership.
const ownershipTTL = 10 * time.Second

// save reads the next chunk from the log, and uploads it unless the bucket has the same one.
func (l *Leader) save(ctx context.Context, r *Save) (Saved, error) {
	led, err := l.open(r.Partition)
	if err != nil {
		return Saved{}, err
	}
	if r.Expect != nil {
		if diverged, err := led.lacks(*r.Expect); diverged || err != nil {
			return Saved{Diverged: diverged, After: led.state}, err
		}
	}
	chunk, data, thinned, err := led.pack(max(r.From, led.state.Untiered), r.To, newOpenSet(r.Open))
	if err != nil {
		l.sampled.Delete(r.Partition) // Its segments may be gone, so the next attempt reads the present log.
		return Saved{}, err
	}
	after, err := l.open(r.Partition)
	if err != nil {
		return Saved{}, err
	}
	if after.log != led.log {
		return Saved{}, errReplaced
	}
	saved := Saved{Chunk: chunk, Before: led.state, After: after.state, Mapped: after.mappedFor(thinned)}
	if len(data) == 0 {
		return saved, nil
	}
	for _, known := range r.Known {
		if known.Base == chunk.Base && known.End == chunk.End && known.Sum == chunk.Sum {
			saved.Chunk.ChunkID = known
			return saved, nil
		}
	}
	saved.Chunk.Owner, saved.Chunk.Sequence, saved.Uploaded = r.Backup.Owner, r.Backup.Sequence, true
	name := func(root string) string { return Name(root, led.replica.Origin(), saved.Chunk.ChunkID) }
	if err := l.upload(ctx, name, data); err != nil {
		return Saved{}, bucketError{err}
	}
	return saved, nil
}

// pack returns the chunk that begins at an offset, its content, and scanned.thinned for its offsets.
func (l *leaderLog) pack(from, to int64, open openSet,
) (chunk manifest.Chunk, data []byte, thinned int64, err error) {
	chunk.Base, chunk.End, chunk.MaxTimestamp = from, from, batch.NoTimestamp
	var batches []batch.Batch
	for left := TargetBytes; chunk.End < to && left > 0; {
		found, bytes, err := l.read(protocol.Offset(chunk.End), protocol.Offset(to), left)
		if err != nil {
			return chunk, nil, 0, err
		}
		if bytes > left && chunk.End > from {
			break // This batch does not fit, so it begins the next chunk.
		}
		batches, left = append(batches, stripped(slices.DeleteFunc(found.committed, open.has))...), left-bytes
		chunk.End, thinned = min(int64(found.next), to), max(thinned, int64(found.thinned))
	}
	if len(batches) > 0 { // The log may start inside it. One that cannot be decoded is saved whole.
		if rest, err := batches[0].From(l.view.Start()); err == nil {
			batches[0] = rest
		}
	}
	for _, one := range batches {
		chunk.MaxTimestamp = max(chunk.MaxTimestamp, one.MaxTimestamp())
		chunk.Last = fingerprintOf(one)
		chunk.End = max(chunk.End, int64(one.NextOffset()))
	}
	data = slices.Concat(batches...)
	chunk.Bytes, chunk.Sum = int64(len(data)), sumOf(data)
	return chunk, data, thinned, nil
}

// mappedFor returns the offset below which the records lie that may have replaced those missing below
// thinned. A log that was copied, imported or restored does not know how far its origin was compacted.
func (l *leaderLog) mappedFor(thinned int64) int64 {
	switch {
	case thinned == 0:
		return 0
	case thinned > l.state.Mapped && l.replica.Config().Compact:
		return l.state.Stable
	}
	return l.state.Mapped
}

// upload stores a chunk. Its name has its checksum, so an object of that name is the same chunk.
func (l *Leader) upload(ctx context.Context, name func(root string) string, data []byte) error {
	if last, now := l.confirmed.Load(), time.Now(); last == nil || now.Sub(*last) > ownershipTTL {
		if _, err := l.prefix.Confirm(ctx); err != nil {
			return err
		}
		l.confirmed.Store(&now)
	}
	root, err := l.prefix.Root(ctx)
	if err != nil {
		return err
	}
	// The MD5 is left to Put, since an encrypted bucket has no use for that of the plain bytes.
	body := bucket.Body{ReaderAt: bytes.NewReader(data), Bytes: int64(len(data))}
	err = l.prefix.Bucket().Put(ctx, name(root), body)
	if errors.Is(err, bucket.ErrExists) {
		return nil
	}
	return err
}
