package format

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/protocol"
)

// The versions of a State.
const (
	StateVersion             = 1
	StateVersionBehind       = 2
	StateVersionTransactions = 3
	StateVersionFuture       = 4
	StateVersionRemote       = 5
	StateVersionEviction     = 6
	StateVersionShared       = 7
	StateVersionErased       = 8
)

// State is the durable state of a log at a checkpoint. Every copy of it in the write-ahead log takes space,
// so it has only what the files do not contain:
//
//	version                 uint8    1
//	log start               varint   offsets and positions are never negative
//	end                     varint
//	first base              varint   base offset of the first segment
//	active base             varint   base offset of the active segment
//	active size             varint   bytes of its .log
//	offset entries, CRC     varint, uint32   of its .index
//	time entries, CRC       varint, uint32   of its .timeindex
//	bytes since entry       varint
//	first timestamp         zigzag varint    -1: none
//	max timestamp           zigzag varint    -1: none
//	max offset - base       varint
//	snapshot offset + 1     varint   of the producer snapshot, 0: no producers
//	number of epochs        varint
//	  epoch, start          varint, varint   each as the difference from the one before
//	end of the producers    varint   from version 2 on, which may be behind; in version 1 it is the end
//	aborted entries, CRC    varint, uint32   of its .txnindex; from version 3 on, as what follows
//	open transactions       varint   number of those at the end, if the producers are behind it; else 0
//	  producer id, first    varint, varint   in the order of the first offsets, each the difference from the
//	                                 one before
//	future                  uint8    from version 4 on: 1 or 2, the FutureID of a future log;
//	                                 in version 5 also 0, none
//	remote number, start    varint, varint   from version 5 on, see partitionlog/remote_file.go
//	eviction offset         varint   from version 6 on, see partitionlog/remote_evict.go
//	shared state                     from version 7 on, see state_shared.go; the fields above may be 0
//	CRC-32C                 uint32   of everything before
//
// Version 2 is written only while the producer table is behind the log, that is when a Restore was
// interrupted, version 3 only if there are data of transactions, version 4 only from a full re-replication
// until its next checkpoint, version 5 once the log has had segments in a bucket, and version 6 only while
// local records wait for the replica to see them there. Version 7 is the usual one for a log
// that is attached to the shared log. Version 8 has the same fields, and says that the first segment may
// begin with a hole (erasure.go).
type State struct {
	Start, End     protocol.Offset
	First          protocol.Offset
	Active         IndexBuilder // without the entries
	ProducersEnd   protocol.Offset
	Open           OpenTransactions // only if ProducersEnd is below End
	SnapshotOffset protocol.Offset
	Epochs         Epochs
	Future         FutureID
	Remote         uint64 // number of the table of remote segments; 0: there is none
	RemoteStart    protocol.Offset
	EvictTo        protocol.Offset // counts only if it is above Start
	Shared         SharedState
}

// EmptyState is that of a log to which nothing was ever appended.
func EmptyState() State { return State{Active: NewIndexBuilder(0), SnapshotOffset: protocol.NoOffset} }

func (s *State) Encode() []byte {
	a := &s.Active
	data := make([]byte, 0, 96+8*len(s.Epochs))
	version := s.version()
	data = append(data, version)
	data = AppendUvarints(data, s.Start, s.End, s.First, a.Base, protocol.Offset(a.Size))
	data = appendEntries(data, a.Current.OffsetEntries, a.Current.OffsetCRC)
	data = appendEntries(data, a.Current.TimeEntries, a.Current.TimeCRC)
	data = binary.AppendUvarint(data, uint64(a.SinceEntry))
	data = binary.AppendVarint(data, a.FirstTimestamp)
	data = binary.AppendVarint(data, a.MaxTimestamp)
	data = binary.AppendUvarint(data, uint64(a.MaxOffset-a.Base))
	data = binary.AppendUvarint(data, uint64(s.SnapshotOffset+1))
	data = s.Epochs.Encode(data)
	if version >= StateVersionBehind {
		data = binary.AppendUvarint(data, uint64(s.ProducersEnd))
	}
	if version >= StateVersionTransactions {
		data = appendEntries(data, a.Current.AbortedEntries, a.Current.AbortedCRC)
		data = s.Open.encode(data)
	}
	if version >= StateVersionFuture {
		data = append(data, byte(s.Future))
	}
	if version >= StateVersionRemote {
		data = binary.AppendUvarint(binary.AppendUvarint(data, s.Remote), uint64(s.RemoteStart))
	}
	if version >= StateVersionEviction {
		data = binary.AppendUvarint(data, uint64(s.EvictTo))
	}
	if version >= StateVersionShared {
		data = s.Shared.encode(data)
	}
	return WithChecksum(data)
}

// version returns the first version that has all fields in use.
func (s *State) version() byte {
	switch {
	case s.Shared.Erased:
		return StateVersionErased
	case s.Shared.Used():
		return StateVersionShared
	case s.EvictTo > s.Start:
		return StateVersionEviction
	case s.Remote != 0:
		return StateVersionRemote
	case s.Future != NoFuture:
		return StateVersionFuture
	case len(s.Open) > 0 || s.Active.Current.AbortedEntries > 0:
		return StateVersionTransactions
	case s.ProducersEnd < s.End:
		return StateVersionBehind
	}
	return StateVersion
}

var ErrState = errors.New("not a partition log state")

// DecodeState reads what Encode writes.
func DecodeState(data []byte) (State, error) {
	body := WithoutChecksum(data)
	if body == nil {
		return State{}, ErrState
	}
	if data[0] < StateVersion || data[0] > StateVersionErased {
		return State{}, fmt.Errorf("%w that this version can read: it has version %d, written by a newer one",
			ErrState, data[0])
	}
	d := NewDecoder(body[1:])
	s := State{Start: d.Offset(), End: d.Offset(), First: d.Offset()}
	s.Active = NewIndexBuilder(d.Offset())
	a := &s.Active
	a.Size = int64(d.Offset())
	a.Current.OffsetEntries, a.Current.OffsetCRC = d.Int32(), d.Uint32()
	a.Current.TimeEntries, a.Current.TimeCRC = d.Int32(), d.Uint32()
	a.SinceEntry = int(d.Int32())
	a.FirstTimestamp, a.MaxTimestamp = d.Varint(), d.Varint()
	a.MaxOffset = a.Base + d.Offset()
	s.SnapshotOffset = d.Offset() - 1
	s.Epochs = d.Epochs()
	s.ProducersEnd = s.End
	if data[0] >= StateVersionBehind {
		s.ProducersEnd = d.Offset()
	}
	if data[0] >= StateVersionTransactions {
		a.Current.AbortedEntries, a.Current.AbortedCRC = d.Int32(), d.Uint32()
		s.Open = d.transactions()
	}
	if data[0] >= StateVersionFuture {
		s.Future = d.future()
		d.FailIf(data[0] == StateVersionFuture && s.Future == NoFuture)
	}
	if data[0] >= StateVersionRemote {
		s.Remote, s.RemoteStart = uint64(d.Offset()), d.Offset()
		d.FailIf(data[0] < StateVersionShared && s.Remote == 0)
	}
	if data[0] >= StateVersionEviction {
		s.EvictTo = d.Offset()
		d.FailIf(data[0] < StateVersionShared && s.EvictTo <= s.Start || s.EvictTo > s.End)
	}
	if data[0] >= StateVersionShared {
		s.Shared = d.sharedState()
		s.Shared.Erased = data[0] == StateVersionErased
	}
	if !d.Done() || !s.Valid() {
		return State{}, ErrState
	}
	return s, nil
}

// Valid reports whether the parts of a state agree with each other.
func (s *State) Valid() bool {
	a := &s.Active
	if a.Size > MaxSegmentBytes || (a.Size == 0) != (a.Base == s.End) || !s.Epochs.Valid() {
		return false
	}
	if n := len(s.Epochs); n > 0 && s.Epochs[n-1].Start > s.End {
		return false
	}
	if n := len(s.Open); n > 0 && s.Open[n-1].First >= s.End {
		return false
	}
	return s.ProducersEnd <= s.End && s.Start <= s.End && s.First <= s.Start && s.First <= a.Base &&
		a.Base <= s.End && a.MaxOffset <= s.End
}

// future reads a FutureID.
func (d *Decoder) future() FutureID { return FutureID(d.UvarintUpTo(uint64(len(FutureSuffixes)))) }

// Encode appends the history to data in the form that Decoder.Epochs reads.
func (e Epochs) Encode(data []byte) []byte {
	data = binary.AppendUvarint(data, uint64(len(e)))
	before := EpochStart{}
	for _, entry := range e {
		data = binary.AppendUvarint(data, uint64(entry.Epoch-before.Epoch))
		data = binary.AppendUvarint(data, uint64(entry.Start-before.Start))
		before = entry
	}
	return data
}

// Epochs reads the history. Each entry takes at least two bytes, which limits how many a short input can
// claim.
func (d *Decoder) Epochs() Epochs {
	n := d.Count(2)
	var history Epochs
	last := EpochStart{}
	for ; n > 0 && !d.Failed(); n-- {
		epoch, start := int64(last.Epoch)+int64(d.Int32()), last.Start+d.Offset()
		if epoch > 1<<31-1 || start < 0 {
			d.Fail()
			return nil
		}
		last = EpochStart{protocol.LeaderEpoch(epoch), start}
		history = append(history, last)
	}
	return history
}

// encode appends the transactions to data in the form that Decoder.transactions reads.
func (o OpenTransactions) encode(data []byte) []byte {
	data = binary.AppendUvarint(data, uint64(len(o)))
	before := protocol.Offset(0)
	for _, one := range o {
		data = binary.AppendUvarint(data, uint64(one.Producer))
		data = binary.AppendUvarint(data, uint64(one.First-before))
		before = one.First
	}
	return data
}

// transactions reads open transactions, each two bytes at least.
func (d *Decoder) transactions() (open OpenTransactions) {
	n := d.Count(2)
	first := protocol.Offset(0)
	for ; n > 0 && !d.Failed(); n-- {
		producer := int64(d.Offset())
		if first += d.Offset(); first < 0 {
			d.Fail()
		}
		open = append(open, openTransaction{first, producer})
	}
	return open
}

// ImmutableBelow returns the base of the first segment whose file may still be written.
func (s *State) ImmutableBelow() protocol.Offset {
	if len(s.Shared.Closed) > 0 {
		return s.Shared.Closed[0].Base
	}
	return s.Active.Base
}
