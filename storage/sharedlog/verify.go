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

// check is a batch that has to be verified, with the number of its piece.
type check struct {
	Batch
	piece int
}

// verify checks batches in order. It cuts the sequence before the first damaged one.
func (p *Pieces) verify(group wal.GroupID, checks []check) error {
	if len(checks) == 0 {
		return nil
	}
	w := window{buffer: spanBuffers.Get().(*[spanBytes]byte)}
	defer spanBuffers.Put(w.buffer)
	for i := range checks {
		c := &checks[i]
		one := &p.list[c.piece]
		if w.of != c.file || c.position < w.from || c.position >= w.to {
			_, bytes := span(p.list[c.piece:], spanBytes)
			w = window{buffer: w.buffer, of: c.file, file: one.file, ahead: one.position + bytes}
		}
		if err := w.verify(&c.Batch); err != nil {
			p.list = p.list[:c.piece]
			p.store.markDamaged(c.file)
			c.file.trusted.Store(false)
			c.block.verified.Store(new(verifiedBits))
			return &DamagedError{File: p.store.logPath(c.file), Group: group, Batch: c.Batch, Err: err}
		}
		c.block.setVerified(c.number)
	}
	return nil
}

// window is the part of a file that was read last.
type window struct {
	buffer   *[spanBytes]byte
	of       *file
	file     vfs.File
	from, to int64
	ahead    int64 // a read also takes the bytes up to here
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
	h, ok := batch.PeekHeader(data)
	if !ok || h.BaseOffset != b.Base || h.Size != b.Size || h.LeaderEpoch != b.Epoch {
		return errors.New("the header of the batch differs from the index")
	}
	crc := crc32.Checksum(data[crcStart:], castagnoli)
	for done := int64(len(data)); done < size; done += int64(len(data)) {
		if data, err = w.bytes(b.position+done, min(size-done, spanBytes)); err != nil {
			return err
		}
		crc = crc32.Update(crc, castagnoli, data)
	}
	if crc != h.CRC {
		return fmt.Errorf("got CRC %08x, want %08x", crc, h.CRC)
	}
	return nil
}
