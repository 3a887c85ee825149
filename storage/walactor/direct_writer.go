package walactor

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/storage/wal"
)

// DirectWriter writes the data of a group's large entries directly to its final position in the state
// machine's files, so that the WAL stores only a reference. It receives every update of its group, in order,
// before the update is written.
type DirectWriter interface {
	// Follow inspects the next update of the group. It may assign file positions to entries of at least
	// atLeast bytes, or to none if atLeast is 0, and reports whether it did. round identifies the frame of
	// the update. Entries that an update of the same round truncates are not durably gone, so their data must
	// not be overwritten.
	Follow(u *wal.Update, round uint64, atLeast int) bool
	// Write writes the entries that have been assigned a position, fsyncs them, and records the position in
	// Entry.At. It runs on another goroutine than Follow and Forget, but no two methods run concurrently. It
	// is not retried after an error.
	Write() error
	// Abandon makes the WAL store the assigned entries inline, because Write has panicked or was never
	// called.
	Abandon()
	// Forget is called when the WAL no longer refers to the data of any unapplied entry.
	Forget()
}

// WriteStarter is a DirectWriter that can write without waiting for the fsync. A child with several writers
// starts all of them before it waits for the first, so that the disk writes their files in parallel.
type WriteStarter interface {
	// Begin writes the data and starts its write-back, or leaves both to Write. Write or Abandon follows, and
	// Write reports any error.
	Begin()
}

const (
	// largeEntry is the minimum size of an entry for a direct write. Smaller entries are cheaper in the
	// shared frame.
	largeEntry = 16 << 10
	// heavyLoadBytes is an amount per turn that only a partition under heavy load reaches. A partition with a
	// few megabytes per second stays below it, and so does not wait for a second fsync.
	heavyLoadBytes = 256 << 10
	// From manyGroups groups with large entries on, none of them may ever reach heavyLoadBytes. Then
	// minGroupBytes is enough: all groups wait for the disk, which has less to do if data is written once.
	manyGroups    = 16
	minGroupBytes = 32 << 10
	// maxFilesPerRound bounds the files that a large round syncs.
	maxFilesPerRound = 256
)

// directPolicy selects the groups for direct writes. Each file costs another fsync, so a group needs enough
// data.
type directPolicy struct {
	bytes int64                 // Config.DirectWriteBytes
	large map[wal.GroupID]int64 // scratch: bytes of large entries that may be written elsewhere
	most  []wal.GroupID         // scratch: those groups, by how much that is
}

func newDirectPolicy(bytes int64) directPolicy {
	return directPolicy{bytes: bytes, large: map[wal.GroupID]int64{}}
}

// entryBytes returns from which size on an entry is large; negative: none is.
func (p *directPolicy) entryBytes() int64 { return min(cmp.Or(p.bytes, largeEntry), largeEntry) }

// enough returns how many bytes of large entries a group needs for a direct write, given the bytes of the
// round and the number of groups with large entries.
func (p *directPolicy) enough(round int64, groups int) int64 {
	switch {
	case p.bytes != 0:
		return p.bytes
	case groups < manyGroups:
		return heavyLoadBytes
	}
	return min(max(round/maxFilesPerRound, minGroupBytes), heavyLoadBytes)
}

// largeBytes returns how much of an update may be written elsewhere.
func (p *directPolicy) largeBytes(m *Append) int64 {
	if m.DirectWriter == nil || m.Inline || m.followed || p.bytes < 0 {
		return 0
	}
	large := int64(0)
	for i := range m.Update.Entries {
		if size := int64(len(m.Update.Entries[i].Data)); size >= p.entryBytes() {
			large += size
		}
	}
	return large
}

// choose returns the groups in b that satisfy may and have enough data for a direct write, largest first.
// underWay is the number of groups that already have a direct write. The result and p.large are valid until
// the next call.
func (p *directPolicy) choose(b *batch, underWay int, may func(wal.GroupID) bool) []wal.GroupID {
	clear(p.large)
	for i := range b.appends {
		m := &b.appends[i]
		if bytes := p.largeBytes(m); bytes > 0 && b.errs[i] == nil && may(m.Update.Group) {
			p.large[m.Update.Group] += bytes
		}
	}
	if len(p.large) == 0 {
		return nil
	}
	enough := p.enough(b.bytes, underWay+len(p.large))
	maps.DeleteFunc(p.large, func(_ wal.GroupID, bytes int64) bool { return bytes < enough })
	p.most = slices.AppendSeq(p.most[:0], maps.Keys(p.large))
	slices.SortFunc(p.most, func(a, b wal.GroupID) int {
		return cmp.Or(cmp.Compare(p.large[b], p.large[a]), cmp.Compare(a, b))
	})
	return p.most
}
