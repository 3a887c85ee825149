package jobs

import (
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// A backup usually keeps the chunks of the previous backup and adds the new records. Compaction makes two
// ways of doing that wrong:
//
//	a chunk has k=1; the log gets a tombstone for k,    k would come back. So if tombstones may be gone from
//	and purges it before the next chunk is read         what is read, the whole log is read again.
//
//	the backup is to end at offset 10; k=1 at 5 is      k would be lost. Compaction is limited to prevent it.
//	removed for k=2 at 12 before it is read             If it happens anyway, the partition gives up the cut,
//	                                                    and its end moves beyond all such records.
//
// Chunks lack the transactions that were open at their cut. When one of those has ended, the next backup
// reads the log again from its first record on.
//
// Records that the log has dropped stay in the kept chunks until a refresh, which reads the log again and
// uploads the chunks that differ. A few changed keys alter every chunk, so a refresh waits until it is cheap,
// halves the backup, or is due by refreshInterval. This file is pure.
const (
	refreshInterval   = 23 * time.Hour // The rest of the day is for the backup that prunes the old chunks.
	cheapRefreshBytes = 256 << 10

	// Small chunks at the end are merged, so that their number does not grow with each backup. That may upload
	// mergePercent of the partition again, or minMergeBytes; or a whole chunk if it has maxSmallChunks.
	maxSmallChunks = 24
	mergePercent   = 3
	minMergeBytes  = 16 << 10
	// A chunk ends at the first open transaction if it has this many offsets by then, since the next backup
	// uploads the chunk with that transaction again. For fewer, a second object costs more.
	minSplitOffsets = 100
	// largeChunkBytes is the size from which on a chunk keeps its boundaries in a refresh.
	largeChunkBytes = chunks.TargetBytes / 2
)

var (
	errDiverged = errors.New("the log has other records than at the backup before")
	errPurged   = errors.New("compaction keeps purging tombstones while the log is read")
	errPassed   = errors.New("compaction has passed the cut")
)

// increment turns the records of a partition in the previous backup into those of a new backup.
type increment struct {
	records manifest.Records // so far; reading goes on at their End
	log     chunks.Log       // as last seen
	end     int64            // where reading stops
	cut     *manifest.Cut    // nil if end may move
	expect  *manifest.Fingerprint

	large     []manifest.Chunk // old chunks after records.End whose boundaries a refresh keeps
	unchanged int64            // old chunks from this offset on are kept without reading the log
	newLeader bool             // the leader has changed since the cut
}

// newIncrement plans the backup of a log up to a cut, or without one up to its last stable offset. old is nil
// if there is nothing to continue, and stored reports whether a chunk is still in the bucket.
func newIncrement(old *manifest.Records, log chunks.Log, cut *manifest.Cut, now time.Time,
	stored func(manifest.Chunk) bool,
) *increment {
	n := &increment{log: log, end: log.Stable, cut: cut, records: manifest.Records{
		Start: log.Untiered, End: log.Untiered, Group: log.Group, Compacted: log.Compacted, Refreshed: now,
	}}
	if cut != nil {
		n.end, n.records.Open = cut.End, cut.Open
	}
	if old == nil || old.Group != log.Group || old.Start > log.Untiered {
		return n
	}
	kept := *old
	reopenEnded(&kept, n.records.Open)
	shortened := kept.End > n.end
	if trim(&kept, log.Untiered); shortened || len(kept.Chunks) == 0 {
		return n
	}
	n.expect = &kept.Chunks[len(kept.Chunks)-1].Last
	n.unchanged = max(log.Mapped, old.Mapped, log.Untiered)
	lost := slices.ContainsFunc(kept.Chunks, func(c manifest.Chunk) bool { return !stored(c) })
	if lost || missesTombstones(&kept, log) || refreshDue(&kept, log, now) {
		n.large = slices.DeleteFunc(slices.Clone(kept.Chunks), func(c manifest.Chunk) bool {
			return c.Bytes < largeChunkBytes || !stored(c)
		})
		return n
	}
	if n.records = kept; kept.End < n.end {
		n.reopenSmallChunks()
	}
	n.records.Chunks = slices.Clip(n.records.Chunks) // appending must not change old
	return n
}

// reopenEnded drops the records from the first transaction on that they lack and that is no longer open.
func reopenEnded(r *manifest.Records, open []manifest.OpenTransaction) {
	for i, transaction := range r.Open { // Both lists ascend, and new transactions come last.
		if i >= len(open) || open[i] != transaction {
			r.End = max(r.Start, min(r.End, transaction.First))
			break
		}
	}
	for last := len(r.Chunks) - 1; last >= 0 && r.Chunks[last].End > r.End; last-- {
		r.Chunks, r.End = r.Chunks[:last], max(r.Start, min(r.End, r.Chunks[last].Base))
	}
	r.Open = open
}

// trim drops the records before an offset.
func trim(r *manifest.Records, start int64) {
	r.Start, r.End = max(r.Start, start), max(r.End, start)
	for len(r.Chunks) > 0 && r.Chunks[0].End <= start {
		r.Chunks = r.Chunks[1:]
	}
}

// missesTombstones reports whether the log may have purged a tombstone after the end of some records that
// still have a value for its key.
func missesTombstones(r *manifest.Records, log chunks.Log) bool {
	return log.Purged > max(r.End, r.Compacted) && !planted.MissPurgedTombstones
}

func refreshDue(r *manifest.Records, log chunks.Log, now time.Time) bool {
	dropped := log.Compacted > r.Compacted || r.Chunks[0].Base < log.Start
	cheap := log.Bytes <= max(cheapRefreshBytes, r.Bytes()/2)
	return dropped && (cheap || now.Sub(r.Refreshed).Abs() >= refreshInterval)
}

// reopenSmallChunks drops chunks of similar sizes from the end, so that they are read again with the new
// records.
func (n *increment) reopenSmallChunks() {
	all := n.records.Chunks
	limit := min(max(n.records.Bytes()*mergePercent/100, minMergeBytes), chunks.TargetBytes)
	if int64(len(all)) >= n.records.Bytes()/largeChunkBytes+maxSmallChunks {
		limit = chunks.TargetBytes
	}
	first := len(all) - 1
	for sum := all[first].Bytes; first > 0; first-- {
		before := all[first-1]
		if before.Bytes > 2*sum || sum+before.Bytes > limit || before.Base < n.unchanged {
			break
		}
		sum += before.Bytes
	}
	if first < len(all)-1 {
		n.records.Chunks, n.records.End = all[:first], all[first].Base
	}
}

// next returns the offsets to read next, and false when the records are complete.
func (n *increment) next() (from, to int64, more bool) {
	r := &n.records
	for ; len(n.large) > 0; n.large = n.large[1:] {
		switch old := n.large[0]; {
		case old.End <= r.End:
		case old.Base > r.End:
			return r.End, old.Base, true
		case old.Base < r.End || old.Base < n.unchanged:
			return r.End, old.End, true
		default:
			r.Chunks, r.End = append(r.Chunks, old), old.End
		}
	}
	if n.cut != nil && r.End+minSplitOffsets <= n.cut.Stable() {
		return r.End, n.cut.Stable(), true
	}
	return r.End, n.end, r.End < n.end
}

// add takes the result of a read. After errDiverged or errPurged the log has to be read from its start, and
// after errPassed without the cut.
func (n *increment) add(saved chunks.Saved) error {
	r, before := &n.records, n.log
	n.log, n.expect = saved.After, nil
	if saved.Diverged || n.log.Group != r.Group {
		return errDiverged
	}
	r.Compacted = min(r.Compacted, max(r.End, saved.Before.Compacted)) // a new leader may have compacted less
	if missesTombstones(r, n.log) {
		return errPurged
	}
	n.newLeader = n.newLeader || n.log.Epoch != before.Epoch // It may have copied a compacted log.
	switch {
	case n.cut == nil && (n.log.Mapped > n.end || n.log.Epoch != before.Epoch):
		n.end = max(n.end, n.log.Stable)
	case n.cut == nil:
	case n.log.Mapped > n.cut.Stable(), n.newLeader && saved.Mapped > n.cut.Stable():
		return errPassed
	}
	if saved.Chunk.Base > r.End {
		trim(r, saved.Chunk.Base)
	}
	if saved.Chunk.Bytes > 0 {
		r.Chunks = append(r.Chunks, saved.Chunk)
	}
	r.End, r.Mapped = saved.Chunk.End, max(r.Mapped, min(saved.Mapped, n.end))
	return nil
}

// salvage returns the records for a backup that could not read to the end: those so far if they are a state
// that the partition has had and are newer than the old ones, else the old ones.
func (n *increment) salvage(old *manifest.Records) *manifest.Records {
	r := &n.records
	if len(r.Chunks) > 0 && r.Mapped <= r.End && (old == nil || r.End > old.End) {
		return r
	}
	return old
}
