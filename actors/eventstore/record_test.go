package eventstore

import (
	"bytes"
	"encoding/hex"
	"reflect"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

// Stored data depends on everything that this test compares.
func TestGoldenFormat1(t *testing.T) {
	body, err := encodeMessage(wrapperspb.Int64(7))
	check(t, err)
	var x, decoded index
	x.merge("a", entry{changed: 1, reset: 2, last: 3, first: 4, next: 5, snapshotOffset: 6, snapshotIndex: 7, snapshotID: 8})
	shard := x.shards(9, 10)[0]
	expand := strings.NewReplacer(" ", "", "_", "00000000000000") // An underscore is seven zero bytes.
	for golden, r := range map[string]record{
		"01 01 _09 _08 _00 _00": {kind: kindLayout, id: 9, index: 8},
		"01 02 _00 _00 _00 _00": {kind: kindBarrier},
		"01 03 _01 _00 ffffffffffffffff _00 676f6f676c652e70726f746f6275662e496e74363456616c7565 00 0807": {
			kind: kindEvent, id: 1, previous: none, body: body,
		},
		"01 04 _01 _02 _03 _04": {kind: kindCommitSnapshot, id: 1, index: 2, previous: 3, target: 4},
		"01 05 _01 _02 _03 _00": {kind: kindDeleteEvents, id: 1, index: 2, previous: 3},
		"01 06 _01 _00 _00 _04": {kind: kindDeleteSnapshot, id: 1, target: 4},
		"01 07 _01 _00 _00 _00": {kind: kindSnapshot, id: 1},

		"01 08 _09 _00 _01 _0a 0001 61 _01 _02 _03 _04 _05 _06 _07 _08": shard,
	} {
		want, err := hex.DecodeString(expand.Replace(golden))
		check(t, err)
		read, err := decodeRecord(nil, want)
		if err != nil || !bytes.Equal(r.value(), want) || !bytes.Equal(read.value(), want) {
			t.Errorf("wrote %x and read %+v (%v), want %x", r.value(), read, err, want)
		}
		want[0]++
		_, err = decodeRecord(nil, want)
		wantText(t, err, "unknown format 2")
	}
	if err := decoded.mergeEncoded(shard.body); err != nil || !reflect.DeepEqual(decoded, x) {
		t.Errorf("decoded the index %v (%v), want %v", decoded, err, x)
	}
	if key := snapshotKey("a", 255); key != "a/00000000000000ff" || shard.key != "0/1" {
		t.Errorf("got the keys %s and %s", key, shard.key)
	}
	s := Store{partitions: make([]*partition, 1000)}
	if s.partitions[0xcbf43926%1000] = new(partition); s.partitionOf("123456789") == nil {
		t.Error("the partition is not chosen by CRC-32")
	}
}

func FuzzDecodeRecord(f *testing.F) {
	f.Add(record{kind: kindCheckpoint, body: appendEntry(nil, "a", emptyEntry)}.value())
	f.Fuzz(func(t *testing.T, value []byte) {
		r, err := decodeRecord(nil, value)
		if err == nil && !bytes.Equal(r.value(), value) {
			t.Errorf("%x was encoded again as %x", value, r.value())
		}
		var x index
		if x.mergeEncoded(r.body) == nil && x.bytes > len(r.body) {
			t.Errorf("%d bytes became an index of %d", len(r.body), x.bytes)
		}
	})
}
