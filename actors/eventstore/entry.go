package eventstore

import (
	"encoding/binary"
	"errors"
)

// entryBytes is the size of an encoded entry without the actor's name.
const entryBytes = 2 + 8*8

// entry is what the index knows about one actor.
type entry struct {
	changed int64 // the offset of the last accepted record
	reset   int64 // the offset of the last deletion that left neither events nor a snapshot
	last    int64 // the offset of the last event, or reset if that is later

	first, next int64 // the events with first <= index < next are not deleted

	snapshotOffset int64 // outlasts a deletion, so that a late commit cannot bring the snapshot back
	snapshotIndex  int64 // none if the actor has no snapshot
	snapshotID     int64
}

var emptyEntry = entry{changed: none, reset: none, last: none, snapshotOffset: none, snapshotIndex: none}

// apply returns the entry after the record at offset, and whether the record is accepted. These rules are
// part of the format: all readers must come to the same result.
func (e entry) apply(r record, offset int64) (entry, bool) {
	follows := r.previous == e.last
	newerSnapshot := r.target > e.snapshotOffset && r.index >= e.snapshotIndex
	switch {
	case offset <= e.changed: // The entry comes from a checkpoint that covers the record.
		return e, false
	case r.kind == kindEvent && follows && r.index == e.next:
		e.last, e.next = offset, e.next+1
	case r.kind == kindCommitSnapshot && follows && newerSnapshot && r.index <= e.next:
		e.snapshotOffset, e.snapshotIndex, e.snapshotID = r.target, r.index, r.id
	case r.kind == kindDeleteEvents && r.previous > e.reset && r.index <= e.next:
		e.first = max(e.first, r.index)
	case r.kind == kindDeleteSnapshot && r.target == e.snapshotOffset && e.snapshotIndex != none:
		e.snapshotIndex = none
	default:
		return e, false
	}
	if e.first == e.next && e.snapshotIndex == none {
		// The Mixin counts from 0 when it finds nothing, so the history must begin there again.
		e.first, e.next, e.last, e.reset = 0, 0, offset, offset
	}
	e.changed = offset
	return e, true
}

func (e entry) empty() bool { return e.next == 0 && e.snapshotIndex == none }

// firstReadable is the index of the first event that GetEvents delivers. A deletion hides only the events
// that the snapshot includes. Their records stay in the log, so no order of deletions leaves a recovery with
// a gap.
func (e entry) firstReadable() int64 { return min(e.first, max(0, e.snapshotIndex)) }

func (e *entry) fields() []*int64 {
	return []*int64{
		&e.changed, &e.reset, &e.last, &e.first, &e.next, &e.snapshotOffset, &e.snapshotIndex, &e.snapshotID,
	}
}

func appendEntry(data []byte, name string, e entry) []byte {
	data = binary.BigEndian.AppendUint16(data, uint16(len(name)))
	return appendNumbers(append(data, name...), e.fields()...)
}

// index holds the entries of the actors of one partition.
type index struct {
	entries map[string]entry
	bytes   int // the size of all entries in a checkpoint
}

func (x *index) get(name string) entry {
	if e, ok := x.entries[name]; ok {
		return e
	}
	return emptyEntry
}

// merge stores e unless the index has a later entry for the name.
func (x *index) merge(name string, e entry) {
	if x.entries == nil {
		x.entries = map[string]entry{}
	}
	old, known := x.entries[name]
	if !known {
		x.bytes += entryBytes + len(name)
	}
	if !known || e.changed > old.changed {
		x.entries[name] = e
	}
}

func (x *index) mergeEncoded(data []byte) error {
	for len(data) > 0 {
		if len(data) < entryBytes || len(data) < entryBytes+int(binary.BigEndian.Uint16(data)) {
			return errors.New("an entry of the checkpoint is truncated")
		}
		var e entry
		nameEnd := 2 + int(binary.BigEndian.Uint16(data))
		name := string(data[2:nameEnd])
		data = readNumbers(data[nameEnd:], e.fields()...)
		x.merge(name, e)
	}
	return nil
}
