package walactor

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/storage/wal"
)

// Placer writes the data of large entries of a group to the place where the group's machine will need it in
// the end, so that the log does not have to store it as well. It gets every update of its group, in order,
// before the update is written.
type Placer interface {
	// Follow looks at the next update of the group. Data of entries that has at least so many bytes may get a
	// place elsewhere; with 0 nothing may. It reports whether something has. round is that of the frame which
	// the update becomes part of: what an update of the same round drops is not dropped yet, and its data must
	// stay.
	Follow(u *wal.Update, round uint64, atLeast int) bool
	// Write writes the data that has got a place, makes it durable, and records the place in Entry.At. It
	// runs on another goroutine than Follow and Forget, but no two methods run at the same time. After an
	// error it is not tried again.
	Write() error
	// Abandon leaves to the log what Write has not made durable: it has panicked, or was never called.
	Abandon()
	// Forget says that the log refers to nothing any more that is not applied yet.
	Forget()
}

// Beginner is a Placer that can do the first half of Write by itself. A child that has several lets all of
// them begin before it waits for the first, so the disk writes their files side by side.
type Beginner interface {
	// Begin writes the data and has the disk begin with it, or leaves that to Write. Write or Abandon
	// follows; Write reports what has failed.
	Begin()
}

const (
	// largeEntry is the size from which data is written elsewhere. Smaller data is cheaper in one write with
	// all the rest.
	largeEntry = 16 << 10
	// flooded is an amount that only a flooded partition has at a time. One with a few megabytes a second
	// stays below it, and gets its answers without another sync.
	flooded = 256 << 10
	// manyGroups is how many groups with large entries share the disk when none of them may ever have so much at
	// a time. Then leastShare is enough: all wait for the disk, which has less to do if they write once.
	manyGroups = 16
	leastShare = 32 << 10
	// shares bounds the files that a large round syncs.
	shares = 256
)

// placing decides which groups write their data elsewhere: another file costs another sync, so there must
// be enough in it.
type placing struct {
	bytes int64                 // Config.PlaceBytes
	large map[wal.GroupID]int64 // scratch: bytes of large entries that may be written elsewhere
	most  []wal.GroupID         // scratch: those groups, by how much that is
}

func newPlacing(bytes int64) placing { return placing{bytes: bytes, large: map[wal.GroupID]int64{}} }

// entryBytes returns from which size on an entry is large; negative: none is.
func (p *placing) entryBytes() int64 { return min(cmp.Or(p.bytes, largeEntry), largeEntry) }

// enough returns how much of large entries a group must have in a round of so many bytes, while so many have
// some.
func (p *placing) enough(round int64, groups int) int64 {
	switch {
	case p.bytes != 0:
		return p.bytes
	case groups < manyGroups:
		return flooded
	}
	return min(max(round/shares, leastShare), flooded)
}

// largeBytes returns how much of an update may be written elsewhere.
func (p *placing) largeBytes(m *Append) int64 {
	if m.Placer == nil || m.Inline || m.followed || p.bytes < 0 {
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

// choose returns the groups of a round for which it pays, among those that may, while others are under way;
// those with the most come first. They and large are valid until the next call.
func (p *placing) choose(b *batch, underWay int, may func(wal.GroupID) bool) []wal.GroupID {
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
