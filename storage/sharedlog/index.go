package sharedlog

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// An index file has a header, the summaries of all runs by group and offset, and then their entries in the
// same order. A start reads only the header and the summaries. Integers are little endian, checksums CRC-32C.
//
//	header                            summary                        entry
//	 0  magic     "CHRONIX1"           0  group        u64            0  position       u32 in the WAL file
//	 8  crc       u32 up to the        8  base offset  u64            4  end            u32 bytes of the run
//	              last summary        16  offsets      u32            8  next           u32 offsets of the run
//	12  sequence  u32 of the WAL file 20  leader epoch u32           12  max timestamp  u64
//	16  runs      u32                 24  bytes        u32
//	                                  28  batches      u32
//	                                  32  crc          u32 of its entries
const (
	indexMagic      = "CHRONIX1"
	indexHeaderSize = 20
	summarySize     = 36
	entrySize       = 20
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	little     = binary.LittleEndian
)

// groupRun is a run with its group.
type groupRun struct {
	group wal.GroupID
	run
}

func (d directory) indexPath(f *file) string {
	return strings.TrimSuffix(d.logPath(f), ".wal") + ".index"
}

// WriteIndexes writes the index of each kept file that has none, and moves its entries to the cache.
func (s *Store) WriteIndexes() error {
	for _, f := range s.keptFiles() {
		if f.indexed.Load() || f.suspect {
			continue
		}
		runs := s.streams.runsIn(f)
		if err := vfs.WriteFileSync(s.dir.fs, s.dir.indexPath(f), encodeIndex(f, runs)); err != nil {
			_ = s.dir.fs.Remove(s.dir.indexPath(f) + ".tmp") // a full disk needs the space
			return fmt.Errorf("write %s: %w", s.dir.indexPath(f), err)
		}
		s.dropEntries(f, runs)
	}
	return nil
}

// runsIn returns the runs of a file that are in memory, by group and offset.
func (t *streamTable) runsIn(f *file) (runs []groupRun) {
	for group, st := range t.all() {
		for _, r := range st.in(f.sequence) {
			runs = append(runs, groupRun{group, r})
		}
	}
	slices.SortFunc(runs, func(a, b groupRun) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.base, b.base))
	})
	return runs
}

// indexName matches the names of indexes, of files that were being written, and of damage markers.
var indexName = lazy.Regexp(`^(\d{10})\.(index|index\.tmp|wal\.tmp|damaged)$`)

// removeStaleIndexes removes unfinished indexes, and those without a kept file, which must not pass for the
// index of a later file with that number. It returns the kept files that have a damage marker.
func (d directory) removeStaleIndexes(names []string, kept []uint32) (damaged []uint32, err error) {
	for _, name := range names {
		if path.Ext(name) == ".wal" { // This spares half of the names the slow match.
			continue
		}
		match := indexName().FindStringSubmatch(name)
		if match == nil {
			continue
		}
		sequence, tooLarge := strconv.ParseUint(match[1], 10, 32)
		switch _, found := slices.BinarySearch(kept, uint32(sequence)); {
		case tooLarge != nil:
		case !found || strings.HasSuffix(name, ".tmp"):
			err = errors.Join(err, d.fs.Remove(path.Join(d.path, name)))
		case match[2] == "damaged":
			damaged = append(damaged, uint32(sequence))
		}
	}
	return damaged, err
}

// dropEntries makes the runs of a file refer to its index. A run that was truncated meanwhile stays as it is.
func (s *Store) dropEntries(f *file, runs []groupRun) {
	for _, written := range runs {
		s.blocks.put(written.key(), written.block)
		s.streams.read(written.group, func(st *stream) {
			if i := st.after(written.base); i < len(st.runs) && st.runs[i].block == written.block {
				written.block = nil
				st.runs[i] = written.run
			}
		})
	}
	f.indexed.Store(true)
}

// encodeIndex also sets the position and the checksum in each run.
func encodeIndex(f *file, runs []groupRun) []byte {
	data := append([]byte(indexMagic), 0, 0, 0, 0)
	data = little.AppendUint32(little.AppendUint32(data, f.sequence), uint32(len(runs)))
	var entries []byte
	for i := range runs {
		r, from := &runs[i], len(entries)
		entries = appendEntries(entries, r.block.entries)
		r.position = uint32(indexHeaderSize + len(runs)*summarySize + from)
		r.crc = crc32.Checksum(entries[from:], castagnoli)
		data = little.AppendUint64(little.AppendUint64(data, uint64(r.group)), uint64(r.base))
		data = appendUint32s(data, uint32(r.next-r.base), uint32(r.epoch), r.bytes, r.count, r.crc)
	}
	little.PutUint32(data[8:], crc32.Checksum(data[12:], castagnoli))
	return append(data, entries...)
}

func appendEntries(data []byte, entries []entry) []byte {
	for _, e := range entries {
		data = little.AppendUint32(little.AppendUint32(little.AppendUint32(data, e.position), e.end), e.next)
		data = little.AppendUint64(data, uint64(e.maxTimestamp))
	}
	return data
}

func decodeEntries(data []byte) []entry {
	entries := make([]entry, 0, len(data)/entrySize)
	for b := range slices.Chunk(data, entrySize) {
		entries = append(entries, entry{
			little.Uint32(b), little.Uint32(b[4:]), little.Uint32(b[8:]), int64(little.Uint64(b[12:])),
		})
	}
	return entries
}

// readSummaries returns the runs in the index of a file, or false if the index cannot be used.
func (d directory) readSummaries(f *file) ([]groupRun, bool) {
	index, err := d.fs.Open(d.indexPath(f))
	if err != nil {
		return nil, false
	}
	defer index.Close()
	size, err := index.Size()
	data := make([]byte, indexHeaderSize)
	if n, _ := index.ReadAt(data, 0); err != nil || n < len(data) || string(data[:8]) != indexMagic {
		return nil, false
	}
	end := indexHeaderSize + int64(little.Uint32(data[16:]))*summarySize
	if end > size || little.Uint32(data[12:]) != f.sequence {
		return nil, false
	}
	data = make([]byte, end)
	_, _ = index.ReadAt(data, 0) // the checksum also detects a failed read
	if crc32.Checksum(data[12:], castagnoli) != little.Uint32(data[8:]) {
		return nil, false
	}
	runs := make([]groupRun, 0, end/summarySize)
	for b := range slices.Chunk(data[indexHeaderSize:], summarySize) {
		r := run{
			file: f, base: protocol.Offset(little.Uint64(b[8:])), epoch: protocol.LeaderEpoch(little.Uint32(b[20:])),
			bytes: little.Uint32(b[24:]), count: little.Uint32(b[28:]), crc: little.Uint32(b[32:]),
			position: uint32(end),
		}
		r.next = r.base + protocol.Offset(little.Uint32(b[16:]))
		end += int64(r.count) * entrySize
		runs = append(runs, groupRun{wal.GroupID(little.Uint64(b)), r})
	}
	return runs, end == size
}
