package batch

import (
	"encoding/binary"
	"slices"

	"github.com/chronik-go/chronik/protocol"
)

// rewrite describes a copy of a batch with other records or another codec. It is made piece by piece, so no
// record has to fit into memory.
type rewrite struct {
	codec    Codec
	level    int
	maxBytes int  // of the result; 0 for no limit
	produced bool // see openStream

	keeps                       func(index int, offset protocol.Offset) bool
	timestampShift, offsetShift int64 // are added to the deltas of each record
}

// apply appends the header of b and the kept records to a buffer. It sets the length, the codec, the count
// and the largest timestamp, but not the CRC.
func (w *rewrite) apply(b Batch, buffer []byte) (Batch, error) {
	s, err := openStream(b.Codec(), b[HeaderSize:], w.produced)
	if err != nil {
		return nil, err
	}
	defer s.close()
	if w.codec != NoCompression {
		s.hold(2 * stepBytes) // This limits how many encoders there are, so it is no reason to fail.
	}
	e := encoder{codec: w.codec, level: w.level, out: append(buffer, b[:HeaderSize]...)}
	count, newest := 0, NoTimestamp
	write := func(piece []byte) {
		if !w.exceeds(e.out) {
			e.write(piece)
		}
	}
	var one raw
	var head [binary.MaxVarintLen32 + maxHeadBytes]byte
	for i := 0; i < int(b.Count()) && !w.exceeds(e.out); i++ {
		left, err := s.nextLength()
		if err == nil {
			left, err = s.nextHead(&one, left)
		}
		if err == nil && w.keeps(i, b.BaseOffset()+protocol.Offset(one.offsetDelta)) {
			count, newest = count+1, max(newest, b.BaseTimestamp()+one.timestampDelta)
			timestamp, offset := one.timestampDelta+w.timestampShift, int64(one.offsetDelta)+w.offsetShift
			write(appendHead(head[:0], timestamp, offset, left))
			err = s.pass(left, write)
		} else if err == nil {
			err = s.pass(left, nil)
		}
		if err != nil {
			return nil, protocol.Errorf(protocol.InvalidRecord, "record %d of %d: %v", i, b.Count(), err)
		}
	}
	fresh := Batch(e.finish())
	if w.exceeds(fresh) {
		return nil, protocol.Errorf(protocol.MessageTooLarge,
			"record batch of more than the %d bytes that are allowed after compression to %s", w.maxBytes, w.codec)
	}
	if b.TimestampType() == LogAppendTime {
		newest = b.MaxTimestamp()
	}
	binary.BigEndian.PutUint32(fresh[atLength:], uint32(len(fresh)-Overhead))
	binary.BigEndian.PutUint16(fresh[atAttributes:], uint16(b.Attributes()&^codecMask|int16(w.codec)))
	binary.BigEndian.PutUint32(fresh[atCount:], uint32(count))
	binary.BigEndian.PutUint64(fresh[atMaxTimestamp:], uint64(newest))
	return fresh, nil
}

func (w *rewrite) exceeds(out []byte) bool { return w.maxBytes > 0 && len(out) > w.maxBytes }

// sign writes the CRC of a batch whose fields are final.
func (b Batch) sign() Batch {
	binary.BigEndian.PutUint32(b[atCRC:], b.computeCRC())
	return b
}

// Recompress returns a batch that Check has accepted in another codec. A result of more than maxBytes gives
// MESSAGE_TOO_LARGE, unless maxBytes is 0.
func (b Batch) Recompress(codec Codec, level, maxBytes int) (Batch, error) {
	w := rewrite{
		codec: codec, level: level, maxBytes: maxBytes, produced: true,
		keeps: func(int, protocol.Offset) bool { return true },
	}
	fresh, err := w.apply(b, make([]byte, 0, len(b)))
	if err != nil {
		return nil, err
	}
	return fresh.sign(), nil
}

// NoHorizon tells Retain not to set a delete horizon.
const NoHorizon int64 = -1

// Retain returns a batch with each record i for which keep[i] is true. Offsets, sequence numbers, timestamps
// and codec stay the same, and so does the range of offsets, since the last sequence number follows from it.
// A horizon other than NoHorizon becomes the delete horizon, which replaces the base timestamp. b is not
// changed.
func (b Batch) Retain(keep []bool, horizon int64) (Batch, error) {
	return new(Retainer).Retain(b, keep, horizon)
}

// Retainer has the buffer for many calls of Batch.Retain. The zero value is ready for use.
type Retainer struct{ buffer []byte }

// Retain is like Batch.Retain, but its result is valid only until the next call.
func (r *Retainer) Retain(b Batch, keep []bool, horizon int64) (Batch, error) {
	w := rewrite{codec: b.Codec(), keeps: func(i int, _ protocol.Offset) bool { return keep[i] }}
	if horizon != NoHorizon {
		w.timestampShift = b.BaseTimestamp() - horizon
	}
	fresh, err := w.apply(b, slices.Grow(r.buffer[:0], len(b)))
	if err != nil {
		return nil, err
	}
	if r.buffer = fresh; fresh.Count() == 0 {
		return b.Emptied(), nil
	}
	if horizon != NoHorizon {
		binary.BigEndian.PutUint16(fresh[atAttributes:], uint16(b.Attributes()|flagDeleteHorizon))
		binary.BigEndian.PutUint64(fresh[atBaseTimestamp:], uint64(horizon))
	}
	return fresh.sign(), nil
}

// From returns the batch without its records below an offset, as Retain does, or b itself if it has none.
func (b Batch) From(offset protocol.Offset) (Batch, error) {
	if offset <= b.BaseOffset() {
		return b, nil
	}
	w := rewrite{codec: b.Codec(), keeps: func(_ int, at protocol.Offset) bool { return at >= offset }}
	switch fresh, err := w.apply(b, nil); {
	case err != nil || fresh.Count() == b.Count():
		return b, err
	case fresh.Count() == 0:
		return b.Emptied(), nil
	default:
		return fresh.sign(), nil
	}
}

// Slice returns a batch that covers only the offsets in [from, to). The range must lie within b, and b must
// have no producer. The records keep their offsets, timestamps and codec, and b is not modified.
func (b Batch) Slice(from, to protocol.Offset) (Batch, error) {
	w := rewrite{
		codec: b.Codec(), offsetShift: int64(b.BaseOffset() - from),
		keeps: func(_ int, at protocol.Offset) bool { return from <= at && at < to },
	}
	fresh, err := w.apply(b, nil)
	if err != nil {
		return nil, err
	}
	if fresh.Count() == 0 {
		return Filler(from, to-1, b.LeaderEpoch()), nil
	}
	fresh.Stamp(from, b.LeaderEpoch())
	binary.BigEndian.PutUint32(fresh[atLastOffsetDelta:], uint32(to-1-from))
	return fresh.sign(), nil
}
