package replicamanager

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/bytereader"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// announcement tells the other nodes which partitions this node leads, with their ISR, and which it no
// longer leads. Its layout is drawn in the package comment.
type announcement struct {
	// first and last mark the beginning and the end of a full sync, in which a node lists all partitions
	// that it leads. Announcements between two full syncs carry only changes.
	first, last bool
	// ask requests a full sync in return, because earlier announcements of the receiver may have been lost.
	ask     bool
	changes []leadershipChange
}

// leadershipChange is the new leadership state of one Raft group.
type leadershipChange struct {
	group  wal.GroupID
	epoch  protocol.LeaderEpoch
	leads  bool    // true: the sender accepts appends; false: it stepped down in that epoch
	inSync []int32 // the ISR as ascending broker ids; only if leads is set
	learns []int32 // the learners, in the same form
}

const (
	announcementVersion = 1

	flagFirst = 1 << 0
	flagLast  = 1 << 1
	flagAsk   = 1 << 2

	flagLeads = 1 << 0

	// maxChanges limits the changes of one announcement, maxMembers the brokers that each of them lists. A
	// sender splits larger ones.
	maxChanges = 4096
	maxMembers = 64

	// minChangeBytes is the smallest size of an encoded change.
	minChangeBytes = 3
)

// errAnnouncement is returned for an announcement that is malformed or has an unknown version.
var errAnnouncement = errors.New("cannot decode an announcement of leaders")

// encode returns the announcement in bytes.
func (a *announcement) encode() []byte {
	b := make([]byte, 0, 8+16*len(a.changes))
	flags := flagOf(a.first, flagFirst) | flagOf(a.last, flagLast) | flagOf(a.ask, flagAsk)
	b = append(b, announcementVersion, flags)
	b = binary.AppendUvarint(b, uint64(len(a.changes)))
	for i := range a.changes {
		b = a.changes[i].append(b)
	}
	return b
}

func (c *leadershipChange) append(b []byte) []byte {
	b = appendUvarints(b, uint64(c.group), uint64(uint32(c.epoch)))
	if !c.leads {
		return append(b, 0)
	}
	b = appendList(append(b, flagLeads), c.inSync[:min(len(c.inSync), maxMembers)])
	return appendList(b, c.learns[:min(len(c.learns), maxMembers)])
}

// decodeAnnouncement parses an announcement. It allocates memory only in proportion to len(data), and
// rejects any input that encode would not have produced.
func decodeAnnouncement(data []byte) (*announcement, error) {
	if len(data) < 3 || data[0] != announcementVersion || data[1]&^(flagFirst|flagLast|flagAsk) != 0 {
		return nil, errAnnouncement
	}
	d := newDecoder(data[2:])
	a := &announcement{first: data[1]&flagFirst != 0, last: data[1]&flagLast != 0, ask: data[1]&flagAsk != 0}
	a.changes = make([]leadershipChange, d.CountUpTo(maxChanges, minChangeBytes))
	for i := range a.changes {
		a.changes[i] = d.change()
	}
	if !d.Done() {
		return nil, errAnnouncement
	}
	return a, nil
}

// decoder reads the messages between replica managers, whose varints must be in their shortest encoding.
type decoder struct{ bytereader.Reader }

func newDecoder(data []byte) decoder { return decoder{bytereader.NewShortest(data)} }

func (d *decoder) change() leadershipChange {
	c := leadershipChange{group: wal.GroupID(d.Uvarint())}
	c.epoch = protocol.LeaderEpoch(d.UvarintUpTo(math.MaxInt32))
	switch d.Byte() {
	case 0:
	case flagLeads:
		c.leads = true
		c.inSync, c.learns = ascending[int32](d, math.MaxInt32), ascending[int32](d, math.MaxInt32)
	default:
		d.Fail()
	}
	return c
}

// ascending reads at most maxMembers ids up to limit, in ascending order. It returns nil for an empty list.
func ascending[T int32 | uint64](d *decoder, limit uint64) (ids []T) {
	count := d.CountUpTo(maxMembers, 1)
	ids = slices.Grow(ids, count)
	for i := range count {
		ids = append(ids, T(d.UvarintUpTo(limit)))
		d.FailIf(i > 0 && ids[i] <= ids[i-1])
	}
	return ids
}

// leadership converts a change that node from has announced to a partition.Leadership.
func (c *leadershipChange) leadership(from int32) *partition.Leadership {
	if !c.leads {
		return &partition.Leadership{Node: partition.NoLeader, Epoch: c.epoch}
	}
	return &partition.Leadership{
		Node: from, Epoch: c.epoch, Ready: true, InSync: c.inSync, Learners: c.learns,
	}
}

// changeOf returns the change to announce for a group. It returns false if there is nothing to announce,
// because another node leads the group or this node is not yet ready to accept appends.
func changeOf(group wal.GroupID, l *partition.Leadership, node int32) (leadershipChange, bool) {
	switch {
	case l.Node == node && l.Ready:
		return leadershipChange{group, l.Epoch, true, l.InSync, l.Learners}, true
	case l.Node == partition.NoLeader:
		return leadershipChange{group: group, epoch: l.Epoch}, true
	}
	return leadershipChange{}, false
}

// encodeAll splits changes into announcements. A full sync has at least one announcement, which may be
// empty.
func encodeAll(changes []leadershipChange, fullSync bool) [][]byte {
	var all [][]byte
	for first := true; first && fullSync || len(changes) > 0; first = false {
		n := min(len(changes), maxChanges)
		a := announcement{first: fullSync && first, changes: changes[:n]}
		changes = changes[n:]
		a.last = fullSync && len(changes) == 0
		all = append(all, a.encode())
	}
	return all
}
