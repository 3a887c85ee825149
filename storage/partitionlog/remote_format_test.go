package partitionlog

import (
	"encoding/hex"
	"reflect"
	"testing"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// Disks, buckets and logs of the first release hold these bytes. They must be read as they were meant for ever; a
// new format gets bytes of its own beside them.
const (
	firstTable  = "0104370aac0201640302000a025a0200640107deadbeef882780a0abfef962d0afabfef96213d201020300000001a84681a0abfef962d00f8fa9c4d1"
	firstIndex  = "010100640107deadbeef882780a0abfef962d0afabfef962023cb81780a0abfef9620102030428d00f0105060708000000000000000000090000000000000014000000000000008c000000000000008d53b5c5f2"
	firstChange = "0401370a0200640107deadbeef882780a0abfef962d0afabfef96213d201020300000001a84681a0abfef962d00f"
	firstState  = "05ac02ac02ac02ac02000000000000000000000000010100000102ac02ac0200000000000000040ab9398d3a"
)

func TestTheFirstFormatsOfRemoteSegmentsAreRead(t *testing.T) {
	segments := []RemoteSegment{
		{RemoteID{Base: 0, End: 100, Owner: 1, Group: 7, Unique: 0xdeadbeef}, 5000, 1_700_000_000_000, 1_700_000_001_000},
		{RemoteID{Base: 90, End: 300, Owner: 2, Group: 3, Unique: 1}, 9000, -1, 1_700_000_002_000},
	}
	bytesOf := func(text string, now []byte) []byte {
		t.Helper()
		if hex.EncodeToString(now) != text {
			t.Errorf("written as %x, want %s or a new version", now, text)
		}
		data, _ := hex.DecodeString(text)
		return data
	}
	want := func(got, want any, failed bool) {
		t.Helper()
		if failed || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v (failed: %t), want %+v", got, failed, want)
		}
	}

	table := &RemoteTable{
		Number: 4, version: 55, Start: 10, End: 300, firstGroup: 3, restored: true, adoptedEnd: 100,
		segments: segments, epochs: format.Epochs{{Epoch: 0, Start: 10}, {Epoch: 2, Start: 100}}, bytes: 14000,
	}
	d := format.Checked(bytesOf(firstTable, table.File()), remoteVersion)
	read := decodeTable(&d)
	want(read, table, d.Failed())

	index := &remoteIndex{
		segment: segments[0], aborted: format.AbortedIndex{}.With(format.AbortedEntry{Producer: 9, First: 20, Last: 140, Stable: 141}),
		parts: []partEntry{{0, 60, 0, 3000, 1_700_000_000_000, 0x01020304}, {60, 100, 3000, 2000, -1, 0x05060708}},
	}
	x, err := decodeRemoteIndex(bytesOf(firstIndex, index.encode()), segments[0].RemoteID)
	want(x, index, err != nil)

	change := &RemoteChange{Kind: RemoteAdopt, Number: 1, Version: 55, Offset: 10, Segments: segments}
	c, err := DecodeRemoteChange(bytesOf(firstChange, change.Encode(nil)))
	want(c, change, err != nil)

	s := format.EmptyState()
	s.Start, s.End, s.First, s.ProducersEnd, s.Active = 300, 300, 300, 300, format.NewIndexBuilder(300)
	s.Epochs, s.Remote, s.RemoteStart = format.Epochs{{Epoch: 2, Start: 300}}, 4, 10
	decoded, err := format.DecodeState(bytesOf(firstState, s.Encode()))
	want(decoded, s, err != nil)
}
