package batch

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/protocol"
)

// MaxRecordErrors bounds how many records of one batch are named in a response.
const MaxRecordErrors = 100

// RecordError names one record that a topic's rules refuse.
type RecordError struct {
	Index   int32 // within the batch
	Message string
}

// RecordsError refuses a batch because of single records, which the Produce response names from version 8
// on. At most 100 are named.
type RecordsError struct {
	Cause   *protocol.Error
	Records []RecordError
}

// Error implements error.
func (e *RecordsError) Error() string { return e.Cause.Error() }

// Unwrap returns the code and message for the whole batch.
func (e *RecordsError) Unwrap() error { return e.Cause }

// checkRecords validates the individual records, as far as the rules require reading them.
func (r Rules) checkRecords(b Batch) error {
	v := recordCheck{
		rules: r, count: b.Count(), base: b.BaseTimestamp(), max: NoTimestamp,
		stamped: b.TimestampType() == LogAppendTime && !r.Sparse, last: b.LastOffsetDelta(),
	}
	switch {
	case b.Codec() == NoCompression:
		if err := v.plain(b[HeaderSize:]); err != nil {
			return err
		}
	case r.Deep, r.NeedKeys, r.Inspector != nil,
		r.Timed && b.MaxTimestamp() < b.BaseTimestamp(): // some clients leave it out
		if err := v.compressed(b); err != nil {
			return err
		}
	default:
		v.timestamp(b.MaxTimestamp())
		return v.refused()
	}
	if given := r.Sparse && b.TimestampType() == LogAppendTime; v.max != b.MaxTimestamp() && !given {
		b.setMaxTimestamp(v.max)
	}
	return v.refused()
}

// recordCheck is the state of one walk over the records of a batch.
type recordCheck struct {
	rules        Rules
	count        int32
	base         int64 // base timestamp
	stamped      bool  // the client claims that the times are append times
	last         int32 // offset delta of the batch
	next         int32 // lowest offset delta of the next record
	seen         int32
	max          int64 // largest timestamp so far
	badTimestamp bool  // a timestamp was refused
	errors       []RecordError
}

// fast walks the first records of data as far as parseFast reads them, and returns their size.
func (v *recordCheck) fast(data []byte) (walked int, err error) {
	for v.seen < v.count && err == nil {
		rest := data[walked:]
		one, key, value, size := parseFast(rest)
		if size == 0 {
			break
		}
		if inspector := v.rules.Inspector; inspector != nil {
			inspector.Inspect(key.in(rest), value.in(rest), nil)
		}
		walked, err = walked+size, v.record(one)
	}
	return walked, err
}

// plain walks records that are not compressed. It allocates nothing unless a record is refused.
func (v *recordCheck) plain(rest []byte) error {
	for {
		walked, err := v.fast(rest)
		if rest = rest[walked:]; err != nil {
			return err
		} else if v.seen >= v.count {
			break
		}
		var whole raw
		body, after, ok := cutRecord(rest)
		if !ok || !whole.parse(body) {
			return protocol.Errorf(protocol.InvalidRecord, "record %d is broken", v.seen)
		}
		if rest, err = after, v.parsed(&whole); err != nil {
			return err
		}
	}
	if len(rest) > 0 {
		return protocol.Errorf(protocol.InvalidRecord, "%d bytes behind the last record", len(rest))
	}
	return nil
}

// compressed walks compressed records.
func (v *recordCheck) compressed(b Batch) error {
	s, err := openStream(b.Codec(), b[HeaderSize:], !v.rules.Sparse) // A copy takes what its source has stored.
	if protocol.CodeOf(err) == protocol.MessageTooLarge {
		return err
	} else if err != nil {
		return protocol.Errorf(protocol.UnknownServerError, "%s", *protocol.MessageOf(err))
	}
	defer s.close()
	var one raw
	for {
		walked, err := v.fast(s.window[s.start:s.end])
		if s.start += walked; err != nil {
			return err
		} else if v.seen >= v.count {
			break
		}
		if err := s.nextRecord(&one, 0, false); err != nil {
			return v.unreadable(err, fmt.Sprintf("record %d", v.seen))
		}
		if err := v.parsed(&one); err != nil {
			return err
		}
	}
	if err := s.finished(); err != nil {
		return v.unreadable(err, "behind the last record")
	}
	return nil
}

// parsed validates a record that fast has left.
func (v *recordCheck) parsed(record *raw) error {
	if inspector := v.rules.Inspector; inspector != nil && record.omitted {
		inspector.Omit()
	} else if inspector != nil {
		inspector.Inspect(record.key, record.value, record.headers)
	}
	return v.record(record.outline())
}

// codecError is an error of the decompression itself.
type codecError struct{ error }

// unreadable refuses compressed records. Kafka has no code for data that its codec cannot read: clients get
// UNKNOWN_SERVER_ERROR, which is final for them, and here a message that names the cause.
func (v *recordCheck) unreadable(err error, where string) error {
	code := protocol.InvalidRecord
	if cause, ok := errors.AsType[*codecError](err); ok && errors.Is(cause.error, errMemory) {
		code = protocol.MessageTooLarge
	} else if ok {
		code = protocol.UnknownServerError
	}
	return protocol.Errorf(code, "%s: %v", where, err)
}

// record validates one record.
func (v *recordCheck) record(one outline) error {
	if one.offsetDelta < v.next || one.offsetDelta > v.last { // with a record for each offset none is left out
		return protocol.Errorf(protocol.InvalidRecord, "record %d has offset delta %d", v.seen, one.offsetDelta)
	}
	if v.rules.NeedKeys && !one.keyed {
		v.refuse("a compacted topic takes no record without a key")
	}
	at := v.base + one.timestampDelta
	v.timestamp(at)
	v.max = max(v.max, at)
	v.next = one.offsetDelta + 1
	v.seen++
	return nil
}

// timestamp validates a create time. NoTimestamp is always allowed.
func (v *recordCheck) timestamp(at int64) {
	switch {
	case v.stamped:
		v.badTimestamp = true
		v.refuse("clients may not set the log append time")
	case v.rules.Timed && at != NoTimestamp && (at < v.rules.Earliest || at > v.rules.Latest):
		v.badTimestamp = true
		v.refuse("the timestamp is out of the range that the topic allows")
	}
}

func (v *recordCheck) refuse(message string) {
	if len(v.errors) < MaxRecordErrors {
		v.errors = append(v.errors, RecordError{Index: v.seen, Message: message})
	}
}

// refused returns the error for the rejected records, or nil if there are none. As in Kafka, one bad
// timestamp makes the code INVALID_TIMESTAMP.
func (v *recordCheck) refused() error {
	if len(v.errors) == 0 {
		return nil
	}
	code := protocol.InvalidRecord
	if v.badTimestamp {
		code = protocol.InvalidTimestamp
	}
	return &RecordsError{
		Cause:   protocol.Errorf(code, "%d or more records are refused: %s", len(v.errors), v.errors[0].Message),
		Records: v.errors,
	}
}
