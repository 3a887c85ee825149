package shares

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"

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
		data = binary.AppendVarint(appendString(data, name), int64(g.Epoch))
		data = appendBatches(binary.AppendUvarint(data, uint64(g.Start+1)), g.Batches)
	}
	return data
}

// DecodeTable reads what Table.Encode has written.
func DecodeTable(data []byte) (Table, error) {
	d := decoder{data: data}
	t := Table{number: d.unsigned()}
	n := d.unsigned()
	if n > uint64(len(d.data)) { // each takes several bytes
		return Table{}, ErrFormat
	}
	if n > 0 {
		t.groups = make(map[string]*group, n)
	}
	for range n {
		name := d.string()
		g := &group{State: State{Epoch: d.epoch(), Start: d.offset() - 1, Batches: d.batches()}}
		if d.failed || !validBatches(g.Batches, g.Start) {
			return Table{}, ErrFormat
		}
		t.groups[name] = g
	}
	if d.failed || len(d.data) > 0 || uint64(len(t.groups)) != n || n > t.number {
		return Table{}, ErrFormat
	}
	return t, nil
}

// decoder reads values from the front of data, and records whether any was missing or invalid.
type decoder struct {
	data   []byte
	failed bool
}

func (d *decoder) fail() { d.failed, d.data = true, nil }

func (d *decoder) unsigned() uint64 {
	value, n := binary.Uvarint(d.data)
	if n <= 0 {
		d.fail()
		return 0
	}
	d.data = d.data[n:]
	return value
}

func (d *decoder) byte() byte {
	if len(d.data) == 0 {
		d.fail()
		return 0
	}
	value := d.data[0]
	d.data = d.data[1:]
	return value
}

func (d *decoder) string() string {
	n := d.unsigned()
	if n > uint64(len(d.data)) {
		d.fail()
		return ""
	}
	value := string(d.data[:n])
	d.data = d.data[n:]
	return value
}

func (d *decoder) epoch() int32 {
	value, n := binary.Varint(d.data)
	if n <= 0 || value != int64(int32(value)) {
		d.fail()
		return 0
	}
	d.data = d.data[n:]
	return int32(value)
}

// offset reads a number that must not be negative as an int64.
func (d *decoder) offset() protocol.Offset {
	value := d.unsigned()
	if value > math.MaxInt64 {
		d.fail()
		return 0
	}
	return protocol.Offset(value)
}

// batches reads batches, of three bytes at least, which limits how many a short input can claim.
func (d *decoder) batches() []Batch {
	n := d.unsigned()
	if n > uint64(len(d.data)/3) {
		d.fail()
		return nil
	}
	if n == 0 {
		return nil
	}
	batches := make([]Batch, n)
	next := protocol.Offset(0)
	for i := range batches {
		first := next + d.offset()
		last := first + d.offset()
		what := d.unsigned()
		if first < next || last < first || last == math.MaxInt64 || what>>3 > math.MaxInt16 {
			d.fail()
			return nil
		}
		batches[i] = Batch{First: first, Last: last, State: RecordState(what & 7), Deliveries: int16(what >> 3)}
		next = last + 1
	}
	return batches
}
