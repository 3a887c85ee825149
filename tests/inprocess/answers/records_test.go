package answers

import (
	"encoding/binary"
	"fmt"
	"go/ast"
	"hash/crc32"
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol/batch"
)

// contents are what the records of a batch are made of. All other fields of batch{...} are those of
// kmsg.RecordBatch and replace what a sound header has there.
type contents struct {
	Values []*string // one record each; nil: one record
	Keys   []*string // nil: none has a key
	Times  []int64   // nil: all are of now
	Codec  int8
	Also   []byte // behind the batch
}

// batch builds batch{...}.
func (vs values) batch(literal *ast.CompositeLit) (any, error) {
	var c contents
	var header []*ast.KeyValueExpr
	for _, element := range literal.Elts {
		pair := element.(*ast.KeyValueExpr)
		field := reflect.ValueOf(&c).Elem().FieldByName(pair.Key.(*ast.Ident).Name)
		if !field.IsValid() {
			header = append(header, pair)
		} else if err := vs.set(field, pair.Value); err != nil {
			return nil, err
		}
	}
	var b kmsg.RecordBatch
	if err := b.ReadFrom(c.build()); err != nil {
		return nil, err
	}
	named := map[string]bool{}
	for _, pair := range header {
		name := pair.Key.(*ast.Ident).Name
		named[name] = true
		field := reflect.ValueOf(&b).Elem().FieldByName(name)
		if !field.IsValid() {
			return nil, fmt.Errorf("a batch has no field %s", name)
		}
		if err := vs.set(field, pair.Value); err != nil {
			return nil, err
		}
	}
	if !named["Length"] {
		b.Length = int32(len(b.AppendTo(nil)) - batch.Overhead)
	}
	encoded := b.AppendTo(nil)
	if !named["CRC"] {
		const atCRC, summed = 17, 21
		sum := crc32.Checksum(encoded[summed:], crc32.MakeTable(crc32.Castagnoli))
		binary.BigEndian.PutUint32(encoded[atCRC:], sum)
	}
	return append(encoded, c.Also...), nil
}

// build returns a sound batch.
func (c *contents) build() []byte {
	now := time.Now().UnixMilli()
	records := make([]batch.Record, max(1, len(c.Values)))
	for i := range records {
		records[i] = batch.Record{Timestamp: now, Value: []byte("value")}
		if i < len(c.Values) {
			records[i].Value = optional(c.Values[i])
		}
		if i < len(c.Keys) {
			records[i].Key = optional(c.Keys[i])
		}
		if i < len(c.Times) {
			records[i].Timestamp = c.Times[i]
		}
	}
	return batch.Build(batch.Options{Codec: batch.Codec(c.Codec)}, records...)
}

func optional(text *string) []byte {
	if text == nil {
		return nil
	}
	return []byte(*text)
}

// shown is a batch as it stands in an answer.
type shown struct {
	Offset        int64
	Attributes    int16
	ProducerID    int64
	ProducerEpoch int16
	Sequence      int32
	Records       []string // key:value, or a number of bytes
}

// Default leaves out that there is no producer.
func (s *shown) Default() {
	s.ProducerID, s.ProducerEpoch, s.Sequence = batch.NoProducerID, batch.NoProducerEpoch, batch.NoSequence
}

// longest is the longest text that an answer is written with.
const longest = 60

// showBatches decodes what a fetch has brought.
func showBatches(records []byte) []shown {
	var all []shown
	for len(records) > 0 {
		b, rest, err := batch.Split(records)
		if err != nil || b == nil {
			return append(all, shown{Records: []string{fmt.Sprintf("%d bytes that are no batch", len(records))}})
		}
		one := shown{
			Offset: int64(b.BaseOffset()), Attributes: b.Attributes(),
			ProducerID: b.ProducerID(), ProducerEpoch: b.ProducerEpoch(), Sequence: b.BaseSequence(),
		}
		if commit, ends := b.Ends(); b.IsControl() && ends {
			one.Records = []string{map[bool]string{true: "COMMIT", false: "ABORT"}[commit]}
			all, records = append(all, one), rest
			continue
		}
		err = b.Records(func(r batch.Record) bool {
			text := string(r.Value)
			if r.Key != nil {
				text = string(r.Key) + ":" + text
			}
			if len(text) > longest {
				text = fmt.Sprintf("(%d bytes)", len(text))
			}
			one.Records = append(one.Records, text)
			return true
		})
		if err != nil {
			one.Records = append(one.Records, "broken")
		}
		all, records = append(all, one), rest
	}
	return all
}
