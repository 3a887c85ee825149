package partitionlog

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// sealed appends the CRC that ends a state or a manifest.
func sealed(body []byte) []byte {
	return binary.BigEndian.AppendUint32(slices.Clone(body), crc32.Checksum(body, format.Castagnoli))
}

func sampleState() format.State {
	s := format.State{Start: 5, End: 90, First: 3, SnapshotOffset: 80, Epochs: format.Epochs{{Epoch: 1, Start: 5}, {Epoch: 4, Start: 60}}}
	s.Active = format.NewIndexBuilder(70)
	s.Active.Size, s.Active.SinceEntry = 4000, 17
	s.Active.Current = format.IndexMark{
		OffsetEntries: 3, TimeEntries: 2, OffsetCRC: 0xdeadbeef, TimeCRC: 7,
	}
	s.Active.FirstTimestamp, s.Active.MaxTimestamp, s.Active.MaxOffset = 1000, -1, 71
	return s
}

func sampleManifest() []format.ManifestEntry {
	return []format.ManifestEntry{
		{Base: 3, End: 9, SealedInfo: format.SealedInfo{
			Size: 500, MaxTimestamp: 77, MaxOffset: 8, Known: true,
			Mark: format.IndexMark{OffsetEntries: 1, TimeEntries: 2, OffsetCRC: 3, TimeCRC: 4},
		}},
		{Base: 9, End: 20, SealedInfo: format.SealedInfo{Size: 600, MaxTimestamp: -1, MaxOffset: 9, Known: true}},
	}
}

// FuzzIndexFiles puts arbitrary bytes where the index files of a log should be: every read is right anyway.
func FuzzIndexFiles(f *testing.F) {
	sample := newFixture(f)
	index, err := vfs.ReadFile(sample.fs, testDir+"/"+format.FileName(0, format.SuffixIndex), 1<<20)
	must(f, err)
	times, err := vfs.ReadFile(sample.fs, testDir+"/"+format.FileName(0, format.SuffixTime), 1<<20)
	must(f, err)
	f.Add(index, times)
	f.Add(index[:8], times[12:])
	f.Fuzz(func(t *testing.T, index, times []byte) {
		fs := sample.fs.DurableClone()
		for suffix, data := range map[string][]byte{format.SuffixIndex: index, format.SuffixTime: times} {
			file, err := fs.Create(testDir + "/" + format.FileName(0, suffix))
			must(t, err)
			_, err = file.WriteAt(data, 0)
			must(t, err)
		}
		l := openLog(t, fs, smallConfig(), sample.state, Boot)
		if refused, wrong := sample.check(l.View()); refused != nil || wrong != nil {
			t.Error(refused, wrong)
		}
	})
}

// FuzzSegment puts arbitrary bytes where a closed segment should be: they are refused or right, and never
// take a reader down.
func FuzzSegment(f *testing.F) {
	sample := newFixture(f)
	name := testDir + "/" + format.FileName(0, format.SuffixLog)
	data, err := vfs.ReadFile(sample.fs, name, 1<<20)
	must(f, err)
	f.Add(data)
	f.Add(append(slices.Clone(data[:300]), data...))
	f.Fuzz(func(t *testing.T, data []byte) {
		fs := sample.fs.DurableClone()
		file, err := fs.Create(name)
		must(t, err)
		_, err = file.WriteAt(data, 0)
		must(t, err)
		must(t, fs.Remove(testDir+"/"+format.NameManifest)) // else the size alone gives it away
		l, err := Open(fs, testDir, smallConfig(), sample.state, Boot)
		if err != nil {
			return
		}
		if _, wrong := sample.check(l.View()); wrong != nil {
			t.Error(wrong)
		}
	})
}
