package records

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/internal/bytereader"
)

// errShort means that a value is truncated or contains an invalid length.
var errShort = errors.New("the value is cut off")

// writer appends the parts of keys and of flexible values (KIP-482).
type writer struct{ data []byte }

func (w *writer) int8(v int8)   { w.data = append(w.data, byte(v)) }
func (w *writer) int16(v int16) { w.data = binary.BigEndian.AppendUint16(w.data, uint16(v)) }
func (w *writer) int32(v int32) { w.data = binary.BigEndian.AppendUint32(w.data, uint32(v)) }
func (w *writer) int64(v int64) { w.data = binary.BigEndian.AppendUint64(w.data, uint64(v)) }
func (w *writer) count(n int)   { w.data = binary.AppendUvarint(w.data, uint64(n)) }
func (w *writer) list(n int)    { w.count(n + 1) }
func (w *writer) noTags()       { w.count(0) }

// end ends a value that has no tagged fields, and returns it.
func (w *writer) end() []byte {
	w.noTags()
	return w.data
}

// plain appends a string with a 16-bit length, as record keys use it.
func (w *writer) plain(text string) {
	w.int16(int16(len(text)))
	w.data = append(w.data, text...)
}

func (w *writer) text(text string) {
	w.list(len(text))
	w.data = append(w.data, text...)
}

func (w *writer) maybeText(text *string) {
	if text == nil {
		w.count(0)
		return
	}
	w.text(*text)
}

func (w *writer) texts(list []string) {
	w.list(len(list))
	for _, one := range list {
		w.text(one)
	}
}

func (w *writer) partitions(p Partitions) {
	w.list(len(p))
	for _, topic := range p.Topics() {
		w.data = append(w.data, topic[:]...)
		w.list(len(p[topic]))
		for _, index := range p[topic] {
			w.int32(index)
		}
		w.noTags()
	}
}

// reader decodes what writer encodes. After the first error, all results are zero.
type reader struct {
	bytereader.Reader
	version int16 // of the value, as open has read it
}

func newReader(data []byte) *reader { return &reader{Reader: bytereader.New(data)} }

// number reads a signed big-endian integer of size bytes.
func (r *reader) number(size int) int64 {
	var v int64
	for at, b := range r.Take(size) {
		if at == 0 {
			v = int64(int8(b))
			continue
		}
		v = v<<8 | int64(b)
	}
	return v
}

func (r *reader) int8() int8   { return int8(r.number(1)) }
func (r *reader) int16() int16 { return int16(r.number(2)) }
func (r *reader) int32() int32 { return int32(r.number(4)) }
func (r *reader) int64() int64 { return r.number(8) }

func (r *reader) count() int { return int(r.UvarintUpTo(1 << 31)) }

// list reads the length of a compact array, which is -1 for null. It fails if fewer bytes than elements
// remain.
func (r *reader) list() int {
	n := r.count() - 1
	r.FailIf(n > r.Len())
	if r.Failed() {
		return 0
	}
	return n
}

func (r *reader) plain() string { return string(r.Take(int(r.int16()))) }

func (r *reader) text() string { return string(r.bytes()) }

func (r *reader) bytes() []byte { return r.Take(max(r.list(), 0)) }

func (r *reader) maybeText() *string {
	n := r.list()
	if n < 0 {
		return nil
	}
	text := string(r.Take(n))
	return &text
}

func (r *reader) texts() []string {
	var list []string
	for range r.list() {
		list = append(list, r.text())
	}
	return list
}

// tags reads the tagged fields, and passes each to known unless known is nil.
func (r *reader) tags(known func(tag int, payload []byte)) {
	for range r.count() {
		tag := r.count()
		payload := r.Take(r.count())
		if r.Failed() {
			return
		}
		if known != nil {
			known(tag, payload)
		}
	}
}

func (r *reader) topic() (id TopicID) {
	copy(id[:], r.Take(len(id)))
	return id
}

func (r *reader) partitions() Partitions {
	lists := map[TopicID][]int32{}
	for range r.list() {
		topic := r.topic()
		var list []int32
		for range r.list() {
			list = append(list, r.int32())
		}
		r.tags(nil)
		if r.Failed() {
			return nil
		}
		lists[topic] = list
	}
	return PartitionsOf(lists)
}

// end skips the tagged fields that end a value, and returns the reader's error.
func (r *reader) end() error {
	r.tags(nil)
	return r.err()
}

func (r *reader) err() error {
	if r.version != 0 {
		return fmt.Errorf("the value has version %d, which is not known", r.version)
	}
	if r.Failed() {
		return errShort
	}
	return nil
}
