package partitionlog

import (
	"encoding/binary"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// keyFile is the spill file of a pass that has more keys than fit into a keyMap. Full maps are written one
// after the other, each partitioned by hash into parts. So all records of a key are found by reading the same
// part of each map, and the keys of one part fit into one keyMap. Size and work grow with the number of keys.
//
//	map 1 | part 0 | part 1 | ...   map 2 | part 0 | part 1 | ...
//	                each key: hash 16 bytes, number of its last record there 8 bytes
//
// The file is unlinked at once, so its space is freed however the process ends.
type keyFile struct {
	file  vfs.File
	size  int64
	older []writtenMap // of records before those of all others
	maps  []writtenMap // in the order of the log
	data  []byte
}

// writtenMap is where the parts of a map end; each begins where the one before ends.
type writtenMap struct {
	at   int64
	ends []int64
}

func (w *writtenMap) part(n int) (from, to int64) {
	if n == 0 {
		return w.at, w.ends[0]
	}
	return w.ends[n-1], w.ends[n]
}

func (f *files) newKeyFile() (*keyFile, error) {
	file, err := f.createUnlinked(format.NameKeys)
	k := &keyFile{file: file}
	if err != nil {
		k.close()
		return nil, err
	}
	return k, nil
}

func (k *keyFile) close() {
	if k != nil && k.file != nil {
		_ = k.file.Close() // nobody needs it
		k.file = nil
	}
}

// write appends one part of a map, the next after those it has of that map, and returns how many bytes it is.
func (k *keyFile) write(m *keyMap, to *writtenMap) (int64, error) {
	k.data = k.data[:0]
	m.eachOf(len(to.ends), func(s *keySlot) {
		k.data = binary.LittleEndian.AppendUint64(k.data, s.first)
		k.data = binary.LittleEndian.AppendUint64(k.data, s.second)
		k.data = binary.LittleEndian.AppendUint64(k.data, s.next-1)
	})
	_, err := k.file.WriteAt(k.data, k.size)
	k.size += int64(len(k.data))
	to.ends = append(to.ends, k.size)
	return int64(len(k.data)), err
}

// count returns how many keys there are in one part of all maps.
func (k *keyFile) count(part int) (keys int) {
	for _, maps := range [][]writtenMap{k.older, k.maps} {
		for i := range maps {
			from, to := maps[i].part(part)
			keys += int(to-from) / keySlotBytes
		}
	}
	return keys
}

// each calls fn for the keys of one part in log order, skipping the first from keys, until fn returns false.
// It returns the number of bytes read.
func (k *keyFile) each(part, from int, fn func(hashedKey) bool) (read int64, err error) {
	for _, maps := range [][]writtenMap{k.older, k.maps} {
		for i := range maps {
			at, end := maps[i].part(part)
			keys := int(end-at) / keySlotBytes
			skipped := min(from, keys)
			from -= skipped
			more, n, err := k.readRange(at+int64(skipped)*keySlotBytes, end, fn)
			read += n
			if err != nil || !more {
				return read, err
			}
		}
	}
	return read, nil
}

// readRange reads the keys between two positions.
func (k *keyFile) readRange(at, end int64, fn func(hashedKey) bool) (more bool, read int64, err error) {
	size := int(end - at)
	if size == 0 {
		return true, 0, nil
	}
	if cap(k.data) < size {
		k.data = make([]byte, size)
	}
	data := k.data[:size]
	if got, err := k.file.ReadAt(data, at); got < size {
		return false, int64(got), err
	}
	for ; len(data) > 0; data = data[keySlotBytes:] {
		// Keys of one part have part of the first hash in common: the second one tells where they go in a
		// map.
		key := hashedKey{
			first: binary.LittleEndian.Uint64(data[8:]), second: binary.LittleEndian.Uint64(data),
			number: binary.LittleEndian.Uint64(data[16:]),
		}
		if !fn(key) {
			return false, int64(size), nil
		}
	}
	return true, int64(size), nil
}
