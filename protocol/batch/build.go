package batch

import (
	"encoding/binary"
	"math/bits"

	"github.com/chronik-go/chronik/protocol"
)

// Producer identifies the idempotent producer of a batch.
type Producer struct {
	ID       int64
	Epoch    int16
	Sequence int32 // of the first record
}

// Options are the header fields of a batch to build. The zero value gives the batch of a plain producer.
type Options struct {
	Codec         Codec
	Level         int // of the codec by Kafka's numbers; 0 for the default
	BaseOffset    protocol.Offset
	LeaderEpoch   protocol.LeaderEpoch
	Producer      *Producer // nil for none
	Transactional bool
	Control       bool
	AppendTime    bool // mark the timestamps as append times
}

// Build returns a batch of the given records, which get consecutive offsets from the base offset on; their
// own Offset does not count. It is for internal topics, transaction markers, tests, and topics that want
// another codec than the client's. Without records, the batch is one that Check refuses.
func Build(o Options, records ...Record) Batch {
	size := HeaderSize
	for i := range records {
		size += records[i].MaxSize()
	}
	builder := NewBuilder(make([]byte, 0, size))
	for i := range records {
		builder.Add(&records[i])
	}
	return builder.Batch(o)
}

// MaxSize returns an upper bound of the bytes that the record takes in an uncompressed batch.
func (r *Record) MaxSize() int {
	size := 1 + binary.MaxVarintLen64 + 5*binary.MaxVarintLen32 + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += 2*binary.MaxVarintLen32 + len(h.Key) + len(h.Value)
	}
	return size
}

// Builder encodes a batch one record at a time.
type Builder struct {
	// Buffer has room for the header, followed by the records. The caller may move it to a larger array.
	Buffer []byte

	count        int32
	base, newest int64 // timestamps
}

// NewBuilder returns an empty Builder that overwrites buffer.
func NewBuilder(buffer []byte) Builder {
	var header [HeaderSize]byte
	return Builder{Buffer: append(buffer[:0], header[:]...), base: NoTimestamp, newest: NoTimestamp}
}

// Add appends a copy of the record, at the next offset.
func (u *Builder) Add(r *Record) {
	if u.count == 0 {
		u.base = r.Timestamp
	}
	u.Buffer = appendRecord(u.Buffer, r, u.base, u.count)
	u.newest = max(u.newest, r.Timestamp)
	u.count++
}

// Batch returns the batch of all records so far. Without compression it shares the memory of Buffer, and the
// next call overwrites its header.
func (u *Builder) Batch(o Options) Batch {
	b := Batch(u.Buffer)
	if o.Codec != NoCompression {
		b = append(make(Batch, HeaderSize), compress(o.Codec, o.Level, b[HeaderSize:])...)
	}
	b.Stamp(o.BaseOffset, o.LeaderEpoch)
	binary.BigEndian.PutUint32(b[atLength:], uint32(len(b)-Overhead))
	b[atMagic] = Magic
	binary.BigEndian.PutUint16(b[atAttributes:], uint16(o.attributes()))
	binary.BigEndian.PutUint32(b[atLastOffsetDelta:], uint32(u.count-1))
	binary.BigEndian.PutUint64(b[atBaseTimestamp:], uint64(u.base))
	p := Producer{NoProducerID, NoProducerEpoch, NoSequence}
	if o.Producer != nil {
		p = *o.Producer
	}
	binary.BigEndian.PutUint64(b[atProducerID:], uint64(p.ID))
	binary.BigEndian.PutUint16(b[atProducerEpoch:], uint16(p.Epoch))
	binary.BigEndian.PutUint32(b[atBaseSequence:], uint32(p.Sequence))
	binary.BigEndian.PutUint32(b[atCount:], uint32(u.count))
	b.setMaxTimestamp(u.newest)
	return b
}

func (o Options) attributes() int16 {
	a := int16(o.Codec)
	if o.Transactional {
		a |= flagTransactional
	}
	if o.Control {
		a |= flagControl
	}
	if o.AppendTime {
		a |= flagLogAppendTime
	}
	return a
}

// Marker returns the record of a control batch that ends a transaction: key version 0 and type, value
// version 0 and the coordinator's epoch.
func Marker(commit bool, coordinatorEpoch int32, timestamp int64) Record {
	key := []byte{0, 0, 0, 0}
	if commit {
		key[3] = 1
	}
	value := binary.BigEndian.AppendUint32([]byte{0, 0}, uint32(coordinatorEpoch))
	return Record{Timestamp: timestamp, Key: key, Value: value}
}

// Ends reports whether a control batch is a transaction marker (ends), and whether that is a commit marker
// (commit). Other control records exist and may be ignored.
func (b Batch) Ends() (commit, ends bool) {
	_ = b.Records(func(record Record) bool { // one that cannot be read ends nothing
		if len(record.Key) >= 4 {
			kind := binary.BigEndian.Uint16(record.Key[2:])
			commit, ends = kind == 1, kind <= 1
		}
		return false
	})
	return commit, ends
}

func appendRecord(to []byte, r *Record, base int64, delta int32) []byte {
	size := bytesSize(len(r.Key)) + bytesSize(len(r.Value)) + varintSize(int64(len(r.Headers)))
	for _, h := range r.Headers {
		size += bytesSize(len(h.Key)) + bytesSize(len(h.Value))
	}
	to = appendHead(to, r.Timestamp-base, int64(delta), size)
	to = appendBytes(to, r.Key)
	to = appendBytes(to, r.Value)
	to = binary.AppendVarint(to, int64(len(r.Headers)))
	for _, h := range r.Headers {
		to = binary.AppendVarint(to, int64(len(h.Key)))
		to = append(to, h.Key...)
		to = appendBytes(to, h.Value)
	}
	return to
}

// appendHead appends the length of a record and its fields before the key, which rest bytes follow.
func appendHead(to []byte, timestampDelta, offsetDelta int64, rest int) []byte {
	size := 1 + varintSize(timestampDelta) + varintSize(offsetDelta) + rest
	to = append(binary.AppendVarint(to, int64(size)), 0)
	return binary.AppendVarint(binary.AppendVarint(to, timestampDelta), offsetDelta)
}

// varintSize returns the length of a zigzag varint.
func varintSize(value int64) int { return (bits.Len64(uint64(value<<1^value>>63)|1) + 6) / 7 }

// bytesSize returns the encoded length of n bytes. Null takes one byte, like an empty value.
func bytesSize(n int) int { return varintSize(int64(n)) + n }

func appendBytes(to, value []byte) []byte {
	if value == nil {
		return binary.AppendVarint(to, -1)
	}
	to = binary.AppendVarint(to, int64(len(value)))
	return append(to, value...)
}
