package format

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
)

// sealed appends the CRC that ends a state or a manifest.
func sealed(body []byte) []byte {
	return binary.BigEndian.AppendUint32(slices.Clone(body), crc32.Checksum(body, Castagnoli))
}

func sampleState() State {
	s := State{Start: 5, End: 90, First: 3, SnapshotOffset: 80, Epochs: Epochs{{1, 5}, {4, 60}}}
	s.Active = NewIndexBuilder(70)
	s.Active.Size, s.Active.SinceEntry = 4000, 17
	s.Active.Current = IndexMark{
		OffsetEntries: 3, TimeEntries: 2, OffsetCRC: 0xdeadbeef, TimeCRC: 7,
	}
	s.Active.FirstTimestamp, s.Active.MaxTimestamp, s.Active.MaxOffset = 1000, -1, 71
	return s
}

func sampleManifest() []ManifestEntry {
	return []ManifestEntry{
		{3, 9, SealedInfo{
			Size: 500, MaxTimestamp: 77, MaxOffset: 8, Known: true,
			Mark: IndexMark{OffsetEntries: 1, TimeEntries: 2, OffsetCRC: 3, TimeCRC: 4},
		}},
		{9, 20, SealedInfo{Size: 600, MaxTimestamp: -1, MaxOffset: 9, Known: true}},
	}
}

func TestStateComesBack(t *testing.T) {
	behind, level, aborted := sampleState(), sampleState(), sampleState()
	behind.ProducersEnd, level.ProducersEnd, aborted.ProducersEnd = 77, level.End, aborted.End
	if behind.Encode()[0] != StateVersionBehind || level.Encode()[0] != StateVersion {
		t.Error("only a state whose producers are behind is of a version that older programs refuse")
	}
	aborted.Active.Current.AbortedEntries, aborted.Active.Current.AbortedCRC = 2, 0xcafe
	open := behind
	open.Open = OpenTransactions{{7, 1 << 40}, {7, 3}, {88, 0}}
	copied := level
	copied.Future = 2
	for _, want := range []State{behind, level, aborted, open, copied, EmptyState()} {
		got, err := DecodeState(want.Encode())
		must(t, err)
		if !bytes.Equal(got.Encode(), want.Encode()) || got.End != want.End ||
			got.ProducersEnd != want.ProducersEnd || !slices.Equal(got.Epochs, want.Epochs) ||
			!slices.Equal(got.Open, want.Open) || got.Future != want.Future ||
			got.Active.Current != want.Active.Current ||
			got.Active.MaxOffset != want.Active.MaxOffset {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func FuzzState(f *testing.F) {
	s := sampleState()
	f.Add([]byte(s.Encode()[:len(s.Encode())-4]))
	f.Fuzz(func(t *testing.T, body []byte) {
		got, err := DecodeState(sealed(body))
		if err != nil {
			return
		}
		again, err := DecodeState(got.Encode())
		if err != nil || !bytes.Equal(again.Encode(), got.Encode()) {
			t.Errorf("%+v does not come back: %v", got, err)
		}
	})
}

func FuzzManifest(f *testing.F) {
	data := EncodeManifest(sampleManifest())
	f.Add(data[:len(data)-4])
	f.Add([]byte("\x02\x01\x03\x06\x09\x02\x05\x01\x00\x00\x00\x01\x00\x00\x00\x00\x00\x01\x00\x00\x00\x01"))
	f.Fuzz(func(t *testing.T, body []byte) {
		got, err := ParseManifest(sealed(body))
		if err != nil {
			return
		}
		again, err := ParseManifest(EncodeManifest(got))
		if err != nil || !slices.Equal(again, got) {
			t.Errorf("%+v does not come back: %v", got, err)
		}
	})
}

func TestManifestComesBack(t *testing.T) {
	aborted := sampleManifest()
	aborted[1].Mark.AbortedEntries, aborted[1].Mark.AbortedCRC = 5, 6
	for version, want := range map[byte][]ManifestEntry{1: sampleManifest(), 2: aborted} {
		data := EncodeManifest(want)
		got, err := ParseManifest(data)
		if err != nil || !slices.Equal(got, want) || data[0] != version {
			t.Errorf("got %+v of version %d, %v", got, data[0], err)
		}
	}
}

func FuzzEpochs(f *testing.F) {
	f.Add([]byte("0\n2\n0 0\n3 17\n"))
	f.Add([]byte("0\n0\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		got, err := ParseEpochs(text)
		if err != nil {
			return
		}
		again, err := ParseEpochs(got.File())
		if err != nil || !slices.Equal(again, got) {
			t.Errorf("%v does not come back: %v", got, err)
		}
		for epoch := protocol.LeaderEpoch(-1); epoch < 5; epoch++ {
			got.End(epoch, 100)
			got.At(protocol.Offset(epoch))
		}
	})
}

func TestEpochsFileIsKafkas(t *testing.T) {
	history := Epochs{{0, 0}, {3, 17}}
	if got := string(history.File()); got != "0\n2\n0 0\n3 17\n" {
		t.Errorf("got %q", got)
	}
	for _, text := range []string{
		"", "0", "0\n", "1\n0\n", "0\n1\n", "0\n1\n0 0\n3 17\n", "0\n2\n3 17\n0 0\n", "0\n1\n0 -1\n", "0\n1\n00\n",
	} {
		if got, err := ParseEpochs([]byte(text)); err == nil {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func FuzzMetadata(f *testing.F) {
	f.Add([]byte("version: 0\ntopic_id: AQIDAAAAAAAAAAAAAAAAEA\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		id, err := ParseMetadata(text)
		if err != nil {
			return
		}
		if again, err := ParseMetadata(EncodeMetadata(id)); err != nil || again != id {
			t.Errorf("%x does not come back: %x, %v", id, again, err)
		}
	})
}

func TestNamesAreParsedStrictly(t *testing.T) {
	if base, suffix, ok := ParseName(FileName(42, SuffixTime)); base != 42 || suffix != SuffixTime || !ok {
		t.Errorf("got %d, %q, %v", base, suffix, ok)
	}
	for _, name := range []string{
		"", ".log", "42.log", "000000000000000000042.log", "0000000000000000004x.log", "+0000000000000000042.log",
		"00000000000000000042.LOG", "00000000000000000042.log.deleted", "99999999999999999999.log",
	} {
		if _, _, ok := ParseName(name); ok {
			t.Errorf("%q was taken for ours", name)
		}
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
