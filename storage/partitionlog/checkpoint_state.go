package partitionlog

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/protocol"
)

// The versions of a State.
const (
	stateVersion             = 1
	stateVersionBehind       = 2
	stateVersionTransactions = 3
	stateVersionFuture       = 4
	stateVersionRemote       = 5
	stateVersionEviction     = 6
	stateVersionShared       = 7
	stateVersionErased       = 8
)

// state is the durable state of a log at a checkpoint. Every copy of it in the write-ahead log takes space,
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
//	future                  uint8    from version 4 on: 1 or 2, the futureID of a future log;
//	                                 in version 5 also 0, none
//	remote number, start    varint, varint   from version 5 on, see remote_file.go
//	eviction offset         varint   from version 6 on, see remote_evict.go
//	shared state                     from version 7 on, see shared_state.go; the fields above may be 0
//	CRC-32C                 uint32   of everything before
//
// Version 2 is written only while the producer table is behind the log, that is when a Restore was
// interrupted, version 3 only if there are data of transactions, version 4 only from a full re-replication
// until its next checkpoint, version 5 once the log has had segments in a bucket, and version 6 only while
// local records wait for the replica to see them there. Version 7 is the usual one for a log
// that is attached to the shared log. Version 8 has the same fields, and says that the first segment may
// begin with a hole (erase.go).
type state struct {
	start, end     protocol.Offset
	first          protocol.Offset
	active         indexBuilder // without the entries
	producersEnd   protocol.Offset
	open           openTransactions // only if producersEnd is below end
	snapshotOffset protocol.Offset
	epochs         epochs
	future         futureID
	remote         uint64 // number of the table of remote segments; 0: there is none
	remoteStart    protocol.Offset
	evictTo        protocol.Offset // counts only if it is above start
	shared         sharedState
}

// emptyState is that of a log to which nothing was ever appended.
func emptyState() state { return state{active: newIndexBuilder(0), snapshotOffset: protocol.NoOffset} }

func (s *state) encode() []byte {
	a := &s.active
	data := make([]byte, 0, 96+8*len(s.epochs))
	version := s.version()
	data = append(data, version)
	data = appendUvarints(data, s.start, s.end, s.first, a.base, protocol.Offset(a.size))
	data = appendEntries(data, a.current.offsetEntries, a.current.offsetCRC)
	data = appendEntries(data, a.current.timeEntries, a.current.timeCRC)
	data = binary.AppendUvarint(data, uint64(a.sinceEntry))
	data = binary.AppendVarint(data, a.firstTimestamp)
	data = binary.AppendVarint(data, a.maxTimestamp)
	data = binary.AppendUvarint(data, uint64(a.maxOffset-a.base))
	data = binary.AppendUvarint(data, uint64(s.snapshotOffset+1))
	data = s.epochs.encode(data)
	if version >= stateVersionBehind {
		data = binary.AppendUvarint(data, uint64(s.producersEnd))
	}
	if version >= stateVersionTransactions {
		data = appendEntries(data, a.current.abortedEntries, a.current.abortedCRC)
		data = s.open.encode(data)
	}
	if version >= stateVersionFuture {
		data = append(data, byte(s.future))
	}
	if version >= stateVersionRemote {
		data = binary.AppendUvarint(binary.AppendUvarint(data, s.remote), uint64(s.remoteStart))
	}
	if version >= stateVersionEviction {
		data = binary.AppendUvarint(data, uint64(s.evictTo))
	}
	if version >= stateVersionShared {
		data = s.shared.encode(data)
	}
	return withChecksum(data)
}

// version returns the first version that has all fields in use.
func (s *state) version() byte {
	switch {
	case s.shared.erased:
		return stateVersionErased
	case s.shared.used():
		return stateVersionShared
	case s.evictTo > s.start:
		return stateVersionEviction
	case s.remote != 0:
		return stateVersionRemote
	case s.future != noFuture:
		return stateVersionFuture
	case len(s.open) > 0 || s.active.current.abortedEntries > 0:
		return stateVersionTransactions
	case s.producersEnd < s.end:
		return stateVersionBehind
	}
	return stateVersion
}

var errState = errors.New("not a partition log state")

// decodeState reads what encode writes.
func decodeState(data []byte) (state, error) {
	body := withoutChecksum(data)
	if body == nil {
		return state{}, errState
	}
	if data[0] < stateVersion || data[0] > stateVersionErased {
		return state{}, fmt.Errorf("%w that this version can read: it has version %d, written by a newer one",
			errState, data[0])
	}
	d := newDecoder(body[1:])
	s := state{start: d.offset(), end: d.offset(), first: d.offset()}
	s.active = newIndexBuilder(d.offset())
	a := &s.active
	a.size = int64(d.offset())
	a.current.offsetEntries, a.current.offsetCRC = d.count(), d.uint32()
	a.current.timeEntries, a.current.timeCRC = d.count(), d.uint32()
	a.sinceEntry = int(d.count())
	a.firstTimestamp, a.maxTimestamp = d.Varint(), d.Varint()
	a.maxOffset = a.base + d.offset()
	s.snapshotOffset = d.offset() - 1
	s.epochs = d.epochs()
	s.producersEnd = s.end
	if data[0] >= stateVersionBehind {
		s.producersEnd = d.offset()
	}
	if data[0] >= stateVersionTransactions {
		a.current.abortedEntries, a.current.abortedCRC = d.count(), d.uint32()
		s.open = d.transactions()
	}
	if data[0] >= stateVersionFuture {
		s.future = d.future()
		d.FailIf(data[0] == stateVersionFuture && s.future == noFuture)
	}
	if data[0] >= stateVersionRemote {
		s.remote, s.remoteStart = uint64(d.offset()), d.offset()
		d.FailIf(data[0] < stateVersionShared && s.remote == 0)
	}
	if data[0] >= stateVersionEviction {
		s.evictTo = d.offset()
		d.FailIf(data[0] < stateVersionShared && s.evictTo <= s.start || s.evictTo > s.end)
	}
	if data[0] >= stateVersionShared {
		s.shared = d.sharedState()
		s.shared.erased = data[0] == stateVersionErased
	}
	if !d.Done() || !s.valid() {
		return state{}, errState
	}
	return s, nil
}

// valid reports whether the parts of a state agree with each other.
func (s *state) valid() bool {
	a := &s.active
	if a.size > maxSegmentBytes || (a.size == 0) != (a.base == s.end) || !s.epochs.valid() {
		return false
	}
	if n := len(s.epochs); n > 0 && s.epochs[n-1].Start > s.end {
		return false
	}
	if n := len(s.open); n > 0 && s.open[n-1].first >= s.end {
		return false
	}
	return s.producersEnd <= s.end && s.start <= s.end && s.first <= s.start && s.first <= a.base &&
		a.base <= s.end && a.maxOffset <= s.end
}

// future reads a futureID.
func (d *decoder) future() futureID { return futureID(d.UvarintUpTo(uint64(len(futureSuffixes)))) }

// encode appends the history to data in the form that decoder.epochs reads.
func (e epochs) encode(data []byte) []byte {
	data = binary.AppendUvarint(data, uint64(len(e)))
	before := epochStart{}
	for _, entry := range e {
		data = binary.AppendUvarint(data, uint64(entry.Epoch-before.Epoch))
		data = binary.AppendUvarint(data, uint64(entry.Start-before.Start))
		before = entry
	}
	return data
}

// epochs reads the history. Each entry takes at least two bytes, which limits how many a short input can
// claim.
func (d *decoder) epochs() epochs {
	n := d.Count(2)
	var history epochs
	last := epochStart{}
	for ; n > 0 && !d.Failed(); n-- {
		epoch, start := int64(last.Epoch)+int64(d.count()), last.Start+d.offset()
		if epoch > 1<<31-1 || start < 0 {
			d.Fail()
			return nil
		}
		last = epochStart{protocol.LeaderEpoch(epoch), start}
		history = append(history, last)
	}
	return history
}

// encode appends the transactions to data in the form that decoder.transactions reads.
func (o openTransactions) encode(data []byte) []byte {
	data = binary.AppendUvarint(data, uint64(len(o)))
	before := protocol.Offset(0)
	for _, one := range o {
		data = binary.AppendUvarint(data, uint64(one.producer))
		data = binary.AppendUvarint(data, uint64(one.first-before))
		before = one.first
	}
	return data
}

// transactions reads open transactions, each two bytes at least.
func (d *decoder) transactions() (open openTransactions) {
	n := d.Count(2)
	first := protocol.Offset(0)
	for ; n > 0 && !d.Failed(); n-- {
		producer := int64(d.offset())
		if first += d.offset(); first < 0 {
			d.Fail()
		}
		open = append(open, openTransaction{first, producer})
	}
	return open
}
