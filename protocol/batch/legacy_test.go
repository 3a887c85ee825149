package batch

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// oldMessage encodes a message of format v0 or v1 by the library's description of it.
func oldMessage(magic int8, offset int64, attributes int8, timestamp int64, key, value []byte) []byte {
	var data []byte
	if magic == 0 {
		m := kmsg.MessageV0{Offset: offset, Attributes: attributes, Key: key, Value: value}
		data = m.AppendTo(nil)
	} else {
		m := kmsg.MessageV1{Offset: offset, Magic: 1, Attributes: attributes, Timestamp: timestamp, Key: key, Value: value}
		data = m.AppendTo(nil)
	}
	binary.BigEndian.PutUint32(data[atLength:], uint32(len(data)-Overhead))
	binary.BigEndian.PutUint32(data[atLegacyCRC:], crc32.ChecksumIEEE(data[atMagic:]))
	return data
}

// oldMessages encodes three messages, where compaction has taken one between them, in a compressed one.
func oldMessages(magic int8, codec Codec, attributes int8) []byte {
	first := int64(70)
	if magic == 1 {
		first = 0
	}
	var inside []byte
	for i, offset := range []int64{0, 1, 3} {
		inside = append(inside, oldMessage(magic, first+offset, 0, 1000+int64(i), []byte{byte('a' + i)}, []byte("value"))...)
	}
	return oldMessage(magic, 73, int8(codec)|attributes, 5000, nil, compress(codec, 0, inside))
}

// Messages from before Kafka 0.11 keep their offsets, times, keys and values in a batch of today's, which is accepted as
// a copy.
func TestOldMessagesBecomeBatches(t *testing.T) {
	for _, test := range []struct {
		name string
		data []byte
		want []string
	}{
		{"v0", oldMessage(0, 7, 0, 0, nil, []byte("x")), []string{`7 -1 ="x" nil:false 0`}},
		{"v1", oldMessage(1, 7, 0, 99, []byte("k"), nil), []string{`7 99 k="" nil:true 0`}},
		{"v1 with append time", oldMessage(1, 7, 8, 99, []byte("k"), []byte{}), []string{`7 99 k="" nil:false 0`}},
		{"v0 gzip", oldMessages(0, Gzip, 0), []string{`70 -1 a="value" nil:false 0`, `71 -1 b="value" nil:false 0`, `73 -1 c="value" nil:false 0`}},
		{"v1 snappy", oldMessages(1, Snappy, 0), []string{`70 1000 a="value" nil:false 0`, `71 1001 b="value" nil:false 0`, `73 1002 c="value" nil:false 0`}},
		{"v1 lz4 with append time", oldMessages(1, LZ4, 8), []string{`70 5000 a="value" nil:false 0`, `71 5000 b="value" nil:false 0`, `73 5000 c="value" nil:false 0`}},
	} {
		one, rest, err := Split(test.data)
		if err != nil || len(rest) > 0 {
			t.Fatalf("%s: %v", test.name, err)
		}
		got, err := one.ToV2()
		if err != nil {
			t.Fatalf("%s: %v", test.name, err)
		}
		if h, ok := PeekHeader(got); !ok || !got.VerifyCRC() || h.LastOffset != one.BaseOffset() {
			t.Errorf("%s: got the header %+v", test.name, h)
		}
		if !slices.Equal(texts(t, got), test.want) {
			t.Errorf("%s: got %q, want %q", test.name, texts(t, got), test.want)
		}
		if _, err := (Rules{Sparse: true, Deep: true}).Check(got.Copied()); err != nil {
			t.Errorf("%s: %v", test.name, err)
		}
	}
	today := Build(Options{}, three()...)
	if got, err := today.ToV2(); err != nil || !bytes.Equal(got, today) {
		t.Errorf("a batch of today's was changed: %v", err)
	}
}

// FuzzToV2: whatever an old log has, what is made of it is a sound batch that ends at the same offset.
func FuzzToV2(f *testing.F) {
	for magic := range int8(2) {
		f.Add(oldMessage(magic, 7, 0, 99, []byte("k"), []byte("v")))
		for _, codec := range []Codec{Gzip, Snappy, LZ4} {
			f.Add(oldMessages(magic, codec, 0))
		}
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		one, _, err := Split(data)
		if err != nil || one == nil || one.Magic() == Magic {
			return
		}
		binary.BigEndian.PutUint32(one[atLegacyCRC:], crc32.ChecksumIEEE(one[atMagic:]))
		got, err := one.ToV2()
		if err != nil {
			return
		}
		if _, ok := PeekHeader(got); !ok || !got.VerifyCRC() || got.Count() == 0 {
			t.Fatalf("got %x", got)
		}
		next := protocol.Offset(0)
		err = got.Records(func(r Record) bool {
			if r.Offset < next || r.Offset > got.LastOffset() {
				t.Fatal(fmt.Sprint("got offset ", r.Offset, " after ", next))
			}
			next = r.Offset + 1
			return true
		})
		if err != nil {
			t.Fatal(err)
		}
	})
}
