package sharedlog

import (
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// DamagedError reports a batch that cannot be read or has changed on the disk.
type DamagedError struct {
	File  string
	Group wal.GroupID
	Batch Batch
	Err   error
}

// Error implements error.
func (e *DamagedError) Error() string {
	return fmt.Sprintf("%s is damaged at position %d, which has offsets %d to %d: %v",
		e.File, e.Batch.position, e.Batch.Base, e.Batch.Next-1, e.Err)
}

// Unwrap returns the cause.
func (e *DamagedError) Unwrap() error { return e.Err }

// verify checks the batches of the last pieces. It cuts the sequence before the first damaged one.
func (p *Pieces) verify(group wal.GroupID, batches []Batch) error {
	w := window{buffer: spanBuffers.Get().(*[spanBytes]byte)}
	defer spanBuffers.Put(w.buffer)
	for i := range batches {
		b, rest := &batches[i], p.list[len(p.list)-len(batches)+i:]
		if rest[0].data != nil || rest[0].expected.size > 0 {
			continue
		}
		if w.of != b.file || b.position < w.from || b.position >= w.to {
			_, bytes := span(rest, spanBytes)
			w = window{buffer: w.buffer, of: b.file, file: rest[0].file, ahead: rest[0].position + bytes}
		}
		if err := w.verify(b); err != nil {
			p.list = p.list[:len(p.list)-len(rest)]
			p.store.dir.markDamaged(b.file)
			return &DamagedError{File: p.store.dir.logPath(b.file), Group: group, Batch: *b, Err: err}
		}
	}
	return nil
}

// window is the part of a file that was read last.
type window struct {
	buffer   *[spanBytes]byte
	of       *file
	file     vfs.File
	from, to int64
	ahead    int64  // a read also takes the bytes up to here
	crc      uint32 // of the last batch that was verified
}

// bytes returns size bytes at a position, which are at most spanBytes.
func (w *window) bytes(position, size int64) ([]byte, error) {
	if position < w.from || position+size > w.to {
		length := min(max(size, w.ahead-position), spanBytes)
		if length == size || readFull(w.file, w.buffer[:length], position) != nil { // a neighbour may be unreadable
			length = size
			if err := readFull(w.file, w.buffer[:size], position); err != nil {
				return nil, err
			}
		}
		w.from, w.to = position, position+length
	}
	return w.buffer[position-w.from:][:size], nil
}

// crcStart is where the bytes begin that the checksum of a batch covers.
const crcStart = 21

// verify compares a batch with its checksum, and the fields before these bytes with the index.
func (w *window) verify(b *Batch) error {
	size := int64(b.Size)
	data, err := w.bytes(b.position, min(size, spanBytes))
	if err != nil {
		return err
	}
	h, ok := b.header(data)
	if !ok {
		return errors.New("the header of the batch differs from the index")
	}
	crc := crc32.Checksum(data[crcStart:], castagnoli)
	for done := int64(len(data)); done < size; done += int64(len(data)) {
		if data, err = w.bytes(b.position+done, min(size-done, spanBytes)); err != nil {
			return err
		}
		crc = crc32.Update(crc, castagnoli, data)
	}
	if w.crc = crc; crc != h.CRC {
		return fmt.Errorf("got CRC %08x, want %08x", crc, h.CRC)
	}
	return nil
}

// header returns the header at the beginning of data, and whether it agrees with the index.
func (b *Batch) header(data []byte) (batch.Header, bool) {
	h, ok := batch.PeekHeader(data)
	return h, ok && h.BaseOffset == b.Base && h.Size == b.Size && h.LeaderEpoch == b.Epoch
}

// ReadIntact reads batches one after the other into buffer, which must hold them all. It reads each
// byte once, and verifies it in the buffer. It returns how many of the first batches it has got intact, and
// reports no damage; Pieces.Add finds out what is wrong with the next one.
func (s *Store) ReadIntact(batches []Batch, buffer []byte) int {
	p := Pieces{store: s, list: make([]piece, 0, len(batches))}
	defer p.Close()
	for i := range batches {
		b := &batches[i]
		h, err := p.open(b.file)
		if err != nil {
			break
		}
		p.list = append(p.list, piece{h.file, h, b.position, p.Len(), int64(b.Size), nil, nil, expected{}})
	}
	if len(p.list) > 1 && isCold(p.list) {
		prefetchSmall(p.list)
	}
	read, _ := p.ReadAt(buffer[:p.Len()], 0) // The count tells the failure.
	return countIntact(batches, buffer[:read])
}
