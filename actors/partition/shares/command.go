package shares

import (
	"encoding/binary"
	"errors"

	"github.com/chronik-go/chronik/protocol"
)

// Kind says what a Command does.
type Kind uint8

// The kinds of commands.
const (
	Init   Kind = 1 // initializes or resets the state of a group
	Write  Kind = 2 // changes record states or advances the start offset
	Delete Kind = 3 // deletes the state of a group
	Read   Kind = 4 // changes nothing; orders a read after all earlier writes
)

// Command is an entry of a partition's Raft log that concerns its share groups.
type Command struct {
	Number  uint64 // counts the commands that change something, from 1; 0 for Read
	Kind    Kind
	Group   string
	Epoch   int32           // Init: state epoch
	Start   protocol.Offset // Init, Write: start offset; -1 for none or unchanged
	Batches []Batch         // Write: changed ones, ascending without overlaps
}

// ErrFormat is returned for data that is corrupt or was written by a newer version.
var ErrFormat = errors.New("unknown format of the state of share groups")

// Encode appends the command to data:
//
//	number       uvarint
//	kind         uint8
//	group        uvarint, then that many bytes
//	Init         epoch varint, start + 1 uvarint
//	Write        start + 1 uvarint, batches
//
// Batches are their number, uvarint, and for each:
//
//	gap          uvarint   offsets after the end of the one before, or after 0
//	offsets - 1  uvarint
//	what         uvarint   deliveries << 3 | state
func (c *Command) Encode(data []byte) []byte {
	data = append(binary.AppendUvarint(data, c.Number), byte(c.Kind))
	data = appendString(data, c.Group)
	switch c.Kind {
	case Init:
		data = binary.AppendUvarint(binary.AppendVarint(data, int64(c.Epoch)), uint64(c.Start+1))
	case Write:
		data = appendBatches(binary.AppendUvarint(data, uint64(c.Start+1)), c.Batches)
	}
	return data
}

// Decode reads what Encode has written.
func Decode(data []byte) (*Command, error) {
	d := newDecoder(data)
	c := &Command{Number: d.Uvarint(), Kind: Kind(d.Byte()), Group: string(d.Bytes()), Start: -1}
	switch c.Kind {
	case Init:
		c.Epoch, c.Start = d.epoch(), d.offset()-1
	case Write:
		c.Start, c.Batches = d.offset()-1, d.batches()
	case Delete, Read:
	default:
		d.Fail()
	}
	if !d.Done() || !validBatches(c.Batches, 0) || (c.Number == 0) != (c.Kind == Read) {
		return nil, ErrFormat
	}
	return c, nil
}

func appendString(data []byte, s string) []byte {
	return append(binary.AppendUvarint(data, uint64(len(s))), s...)
}

func appendBatches(data []byte, batches []Batch) []byte {
	data = binary.AppendUvarint(data, uint64(len(batches)))
	next := protocol.Offset(0)
	for _, b := range batches {
		data = binary.AppendUvarint(data, uint64(b.First-next))
		data = binary.AppendUvarint(data, uint64(b.Last-b.First))
		data = binary.AppendUvarint(data, uint64(b.Deliveries)<<3|uint64(b.State))
		next = b.Last + 1
	}
	return data
}
