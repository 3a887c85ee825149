package shares

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"

	"github.com/chronik-go/chronik/internal/bytereader"
	"github.com/chronik-go/chronik/protocol"
)

// Encode appends the table to data, for checkpoints and for other replicas:
//
//	number       uvarint   of the last command
//	groups       uvarint   how many; then for each, in the order of their names
//	  name       uvarint, then that many bytes
//	  epoch      varint
//	  start + 1  uvarint
//	  batches    as in a Command
func (t *Table) Encode(data []byte) []byte {
	data = binary.AppendUvarint(data, t.number)
	data = binary.AppendUvarint(data, uint64(len(t.groups)))
	for _, name := range slices.Sorted(maps.Keys(t.groups)) {
		g := t.groups[name]
		data = binary.AppendVarint(appendString(data, name), int64(g.epoch))
		data = appendBatches(binary.AppendUvarint(data, uint64(g.start+1)), g.batches.list())
	}
	return data
}

// DecodeTable reads what Table.Encode has written.
func DecodeTable(data []byte) (Table, error) {
	d := newDecoder(data)
	t := Table{number: d.Uvarint()}
	n := d.Count(1) // each takes several bytes
	if n > 0 {
		t.groups = make(map[string]*group, n)
	}
	for range n {
		name := string(d.Bytes())
		g, batches := &group{epoch: d.epoch(), start: d.offset() - 1}, d.batches()
		if d.Failed() || !validBatches(batches, g.start) {
			return Table{}, ErrFormat
		}
		g.write(g.start, batches)
		t.groups[name] = g
	}
	if !d.Done() || len(t.groups) != n || uint64(n) > t.number {
		return Table{}, ErrFormat
	}
	return t, nil
}

// decoder reads the fields of commands and tables.
type decoder struct{ bytereader.Reader }

func newDecoder(data []byte) decoder { return decoder{bytereader.New(data)} }

func (d *decoder) epoch() int32 {
	value := d.Varint()
	d.FailIf(value != int64(int32(value)))
	return int32(value)
}

// offset reads a number that must not be negative as an int64.
func (d *decoder) offset() protocol.Offset { return protocol.Offset(d.UvarintUpTo(math.MaxInt64)) }

// batches reads batches, of three bytes at least, which limits how many a short input can claim.
func (d *decoder) batches() []Batch {
	n := d.Count(3)
	if n == 0 {
		return nil
	}
	batches := make([]Batch, n)
	next := protocol.Offset(0)
	for i := range batches {
		first := next + d.offset()
		last := first + d.offset()
		what := d.Uvarint()
		if first < next || last < first || last == math.MaxInt64 || what>>3 > math.MaxInt16 {
			d.Fail()
			return nil
		}
		batches[i] = Batch{First: first, Last: last, State: RecordState(what & 7), Deliveries: int16(what >> 3)}
		next = last + 1
	}
	return batches
}
