package datadir

import (
	"cmp"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/vfs"
)

// WALPosition is the durable position of the directory's WAL: its newest file, the incarnation of that file,
// and a durable frame. It has the same fields as wal.DurablePosition.
type WALPosition struct{ File, Incarnation, Frame uint64 }

// Start is one start of a node on its directory.
type Start struct {
	ID    uint64 // random: a copy of the directory that was started elsewhere has others
	Frame uint64 // the first frame of the log that it wrote
}

// history is the content of wal.history.
type history struct {
	writes   uint64 // how often it was written
	position WALPosition
	starts   uint64  // how often the directory was started
	recent   []Start // the last of them, oldest first
}

// The file has two slots, written in turn: a write that is torn leaves the one before. It never grows, so a
// full disk does not keep the log from going on. wal.history.copy has the slot of the last start, without
// which the peers would take the directory for an older copy.
//
//	 0  magic   "CHRONHIS"       32  file    u64         64  starts, of which 16 bytes each:
//	 8  version u32, now 1       40  incarnation u64          id    u64
//	12  crc     u32 of the rest  48  frame   u64              frame u64
//	16  writes  u64              56  count   u32 of those from 64 on
//	24  starts  u64              60  zero
//
// All integers are little endian, the checksum is CRC-32C.
const (
	historyName    = "wal.history"
	historyMagic   = "CHRONHIS"
	historyVersion = 1
	slotBytes      = 4096
	slotFixed      = 64
	startBytes     = 16
	maxStarts      = (slotBytes - slotFixed) / startBytes
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	little     = binary.LittleEndian
)

func (h *history) encode() []byte {
	b := make([]byte, slotBytes)
	copy(b, historyMagic)
	little.PutUint32(b[8:], historyVersion)
	little.PutUint64(b[16:], h.writes)
	little.PutUint64(b[24:], h.starts)
	little.PutUint64(b[32:], h.position.File)
	little.PutUint64(b[40:], h.position.Incarnation)
	little.PutUint64(b[48:], h.position.Frame)
	little.PutUint32(b[56:], uint32(len(h.recent)))
	for i, start := range h.recent {
		little.PutUint64(b[slotFixed+i*startBytes:], start.ID)
		little.PutUint64(b[slotFixed+i*startBytes+8:], start.Frame)
	}
	seal(b)
	return b
}

func seal(b []byte) { little.PutUint32(b[12:], crc32.Checksum(b[16:], castagnoli)) }

// decodeSlot returns the content of a slot, or false if it is damaged. The caller checks the version.
func decodeSlot(b []byte) (h history, version uint32, ok bool) {
	if len(b) != slotBytes || string(b[:8]) != historyMagic ||
		little.Uint32(b[12:]) != crc32.Checksum(b[16:], castagnoli) {
		return history{}, 0, false
	}
	version = little.Uint32(b[8:])
	count := little.Uint32(b[56:])
	if version != historyVersion || count > maxStarts {
		return history{}, version, version > historyVersion
	}
	h = history{
		writes: little.Uint64(b[16:]), starts: little.Uint64(b[24:]),
		position: WALPosition{little.Uint64(b[32:]), little.Uint64(b[40:]), little.Uint64(b[48:])},
	}
	for i := range count {
		at := b[slotFixed+i*startBytes:]
		h.recent = append(h.recent, Start{little.Uint64(at), little.Uint64(at[8:])})
	}
	return h, version, true
}

// historyFile is the open wal.history. Its content changes only after that is durable. Dir.mu guards all
// but mark.
type historyFile struct {
	dir     *folder
	content history
	handle  vfs.File             // nil until the file exists
	mark    atomic.Pointer[Mark] // of the last record; nil until this start is in the history
}

// load opens wal.history and reads it. There is none in a directory that is new, or that only versions
// before this file have used.
//
// The file is synced before it is read: the last process may have died between a write and its sync. The next
// record goes to the other slot, and a power failure in the middle of that would leave none.
func (s *historyFile) load() error {
	var data []byte
	name := s.dir.join(historyName)
	handle, err := s.dir.fsys.OpenReadWrite(name)
	if err == nil {
		if err := handle.Sync(); err != nil {
			_ = handle.Close() // the error worth telling is err
			return err
		}
		handle.Evict() // or memory might still have data that a failed sync has lost
		s.handle = handle
		data, err = vfs.ReadFile(s.dir.fsys, name, 2*slotBytes)
	}
	if !isOwnFault(err) {
		err = s.read(data, err)
	}
	damaged := slices.ContainsFunc(s.dir.damage, func(m Damage) bool { return m.File == name })
	if err != nil || damaged {
		s.close()
		s.handle = nil // The next record makes a new file.
	}
	return err
}

// read takes up the newer of the slots that are whole, or the copy if that is newer and a slot is not whole.
// readErr says why there is no data.
func (s *historyFile) read(data []byte, readErr error) error {
	copied, copyErr := vfs.ReadFile(s.dir.fsys, s.dir.join(historyName+copySuffix), slotBytes)
	second, secondVersion, hasSecond := decodeSlot(copied)
	if hasSecond = hasSecond && secondVersion == historyVersion; !hasSecond && !vfs.IsNotExist(copyErr) {
		s.dir.noteDamage(historyName+copySuffix, cmp.Or(copyErr, errChecksum))
	}
	whole := 0
	for slot := range slices.Chunk(data, slotBytes) {
		h, version, ok := decodeSlot(slot)
		// The checksum does not cover the version. But a newer program would have recorded another start.
		if ok && version > historyVersion && (!hasSecond || little.Uint64(slot[24:]) > second.starts) {
			return s.dir.refuse("was written by a newer version of this program (%s has version %d, this program "+
				"knows %d); start that version or a later one", historyName, version, historyVersion)
		}
		if ok && version == historyVersion {
			if whole++; h.writes > s.content.writes {
				s.content = h
			}
		}
	}
	switch {
	case whole < 2 && hasSecond && second.writes > s.content.writes:
		s.content = second
		s.dir.noteDamage(historyName, cmp.Or(readErr, errChecksum))
	case whole == 0 && !vfs.IsNotExist(readErr):
		return s.dir.refuse("has a damaged %s, which says how far its log had come; a node with peers copies "+
			"everything from them if you empty the directory; a single node may start without that file if the rest "+
			"is complete", historyName)
	case whole > 0 && len(data) < 2*slotBytes:
		s.dir.noteDamage(historyName, errors.New("it is cut off"))
	}
	return nil
}

// WALPosition returns the last recorded durable position of the WAL, or the zero value if there is none.
func (d *Dir) WALPosition() WALPosition {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.history.content.position
}

// RecordWALPosition durably records the position of the WAL. The first call in a process also records a
// start.
//
// A full disk is no error: the last record is still true, only less recent. It can happen with the very first
// record, and on file systems that need space to overwrite.
func (d *Dir) RecordWALPosition(position WALPosition) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return unlessNoSpace(d.history.record(position))
}

func (s *historyFile) record(position WALPosition) error {
	next, isStart := s.content, s.mark.Load() == nil
	next.writes++
	next.position = position
	if isStart {
		next.starts++
		next.recent = append(next.recent[max(0, len(next.recent)+1-maxStarts):len(next.recent):len(next.recent)],
			Start{ID: position.Incarnation, Frame: position.Frame})
	}
	err := s.write(&next)
	if err == nil && isStart {
		err = unlessNoSpace(vfs.WriteFileSync(s.dir.fsys, s.dir.join(historyName+copySuffix), next.encode()))
	}
	if err != nil {
		return err
	}
	s.content = next
	s.mark.Store(&Mark{Starts: next.starts, ID: next.recent[len(next.recent)-1].ID, Frame: position.Frame})
	return nil
}

// write writes the slot whose turn it is; the first time, the file.
func (s *historyFile) write(next *history) error {
	slot := next.encode()
	if s.handle != nil {
		if _, err := s.handle.WriteAt(slot, int64(next.writes%2)*slotBytes); err != nil {
			return err
		}
		return s.handle.Sync()
	}
	name := s.dir.join(historyName)
	both := make([]byte, 2*slotBytes)
	copy(both[next.writes%2*slotBytes:], slot)
	if err := vfs.WriteFileSync(s.dir.fsys, name, both); err != nil {
		return err
	}
	handle, err := s.dir.fsys.OpenReadWrite(name)
	if err != nil {
		return err
	}
	s.handle = handle
	return nil
}

// Used reports whether a node has got further with this directory than to its identity and the names in
// except. A node creates all other files only once it has a log.
func (d *Dir) Used(except ...string) (bool, error) {
	if fresh := d.Fresh(); !fresh || d.Replaced() != "" {
		return !fresh, nil
	}
	names, err := d.folder.fsys.List(d.folder.path)
	if err != nil {
		return false, err
	}
	known := map[string]bool{
		metaName: true, metaName + copySuffix: true,
		historyName + ".tmp": true, peersName: true, peersName + ".tmp": true,
	}
	for _, name := range except {
		known[name] = true
	}
	for _, name := range names {
		if !known[name] && !harmless(name) {
			return true, nil
		}
	}
	return false, nil
}

// close ignores the error: each write was synced.
func (s *historyFile) close() {
	if s.handle != nil {
		_ = s.handle.Close()
	}
}
