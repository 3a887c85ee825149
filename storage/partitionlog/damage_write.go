package partitionlog

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/filecache"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Write writes the next part of a Complete repair, and reports whether all of it is durable and served. After
// an error the Repair is of no further use.
func (r *Repair) Write() (done bool, err error) {
	defer r.noteProgress()
	r.log.files.readers.add(r.extent.Base, 1) // Nothing is written into a hole after it is wiped.
	defer r.log.files.readers.add(r.extent.Base, -1)
	if err := r.log.files.ensureDirectory(); err != nil {
		return false, err
	}
	if err := r.prepareFile(); err != nil {
		return false, err
	}
	if err := r.writeStep(); err != nil || r.written < r.extent.To {
		return false, patchError(err)
	}
	err = r.commit()
	return err == nil, err
}

// patchError wraps ErrUnpatchable around an error of the disk.
func patchError(err error) error {
	if isDamage(err) {
		return fmt.Errorf("%w: %w", ErrUnpatchable, err)
	}
	return err
}

// prepareFile checks that the log still wants the batches, and opens the file by its name: the one that
// readers have open may be read-only, or removed.
func (r *Repair) prepareFile() (err error) {
	l, s := r.log, r.damage.segment
	l.mu.Lock()
	defer l.mu.Unlock()
	sp, found := l.View().spanOf(s)
	switch err := l.sortError(); {
	case err != nil:
		return err
	case !found || s.diverged != r.diverged:
		return errReplaced
	case l.start > r.start || s.inHole(r.extent.From):
		return errors.New("some of the records were deleted meanwhile")
	case r.file != nil:
		return nil
	}
	if r.file, err = l.files.fs.OpenReadWrite(s.Name()); vfs.IsNotExist(err) {
		err = r.createFile(&sp)
	}
	if err == nil && r.skipsDeleted() {
		err = s.removeIndexFile(format.SuffixIndex)
	}
	return patchError(err)
}

// createFile creates the file of the segment. If a removed one is still open, the new one gets its bytes
// outside the extent and takes its place. The caller holds the lock of the log, so nothing is appended.
func (r *Repair) createFile(sp *span) (err error) {
	old, _ := sp.Segment.acquire() // Usually there is none.
	if old != nil {
		defer old.Release()
	}
	sp.opening.Lock()
	defer sp.opening.Unlock()
	if r.file, err = sp.files.fs.Create(sp.Name()); err != nil {
		return err
	}
	if sp.files.named.Add(1); old == nil {
		return nil
	}
	err = errors.Join(sp.copyReadable(r.file, old.File, 0, r.extent.From),
		sp.copyReadable(r.file, old.File, r.extent.To, sp.size), r.file.Sync())
	if err != nil {
		return errors.Join(err, sp.files.fs.Remove(sp.Name()))
	}
	old.Orphaned.Store(true)
	old.Unpin(filecache.AnyWrites)
	sp.closeFile()
	sp.handle.CompareAndSwap(old, nil) // The cache may be about to drop it.
	return nil
}

// copyReadable copies the bytes between two positions, except shared ranges and what cannot be read.
func (sp *span) copyReadable(target, source vfs.File, from, to SegmentPosition) error {
	buffer := make([]byte, format.ScanBufferSize)
	for from < to {
		shared, end := sp.sharedRanges().Part(from, min(to, from+format.ScanBufferSize))
		if shared == nil {
			n, _ := source.ReadAt(buffer[:end-from], from) // Readers report the rest as damage.
			if _, err := target.WriteAt(buffer[:n], from); err != nil {
				return err
			}
		}
		from = end
	}
	return nil
}

// writeStep writes up to the next multiple of repairStepBytes, and reads that back. It must not end within a
// page, because the kernel would first read that page from its bad sector.
func (r *Repair) writeStep() error {
	size := min(r.extent.To-r.written, repairStepBytes-r.written%repairStepBytes)
	for int64(len(r.pending)) < size {
		data, err := r.nextBytes(r.written + int64(len(r.pending)))
		if err != nil {
			return err
		}
		r.pending = append(r.pending, data...)
	}
	if _, err := r.file.WriteAt(r.pending[:size], r.written); err != nil {
		return err
	}
	stored := make([]byte, size)
	if n, err := r.file.ReadAt(stored, r.written); !bytes.Equal(stored[:n], r.pending[:size]) {
		return cmp.Or(err, errors.New("the file does not keep what is written to it"))
	}
	r.pending, r.written = r.pending[size:], r.written+size
	return r.file.WriteBack(r.written-size, size)
}

// nextBytes returns the bytes from a position on. Empty batches take the offsets and the space of deleted
// ones, so that the chain of batches stays whole.
func (r *Repair) nextBytes(at SegmentPosition) ([]byte, error) {
	room := r.extent.To - r.spool.size - at
	if room <= 0 {
		return r.spool.read(-room)
	}
	base, count := r.padded, min(int64(r.base-r.padded), 1+room/format.ScanBufferSize)
	if r.padded++; count == 1 {
		r.padded = r.base
	}
	data := make([]byte, room/count)
	copy(data, batch.Filler(base, r.padded-1, r.log.View().epochs.At(r.start)))
	binary.BigEndian.PutUint32(data[batch.Overhead-4:], uint32(len(data)-batch.Overhead))
	crc := crc32.Checksum(data[format.CRCStart:], format.Castagnoli)
	binary.BigEndian.PutUint32(data[format.CRCStart-4:], crc)
	return data, nil
}

// commit makes the batches durable, and has readers and indexes use them.
func (r *Repair) commit() error {
	l, s := r.log, r.damage.segment
	if err := r.file.Sync(); err != nil {
		return l.files.fail(fmt.Errorf("sync %s: %w", s.Name(), err))
	}
	s.closeFile() // Another file may have got the name since readers opened theirs.
	if r.damage.inFile {
		if err := l.files.syncNames(); err != nil {
			return err
		}
		s.damage.forget(r.damage)
		l.files.repairs.Add(1)
	} else if err := r.dropRange(); err != nil {
		return err
	}
	if r.skipsDeleted() || r.lacksIndexEntries() {
		l.reindex(s)
	}
	return nil
}

// dropRange ends the repair of a shared range as that of a Sort.
func (r *Repair) dropRange() error {
	s := r.damage.segment
	h, err := s.acquire()
	if err != nil {
		return err
	}
	sort := Sort{log: r.log, copies: []sortedCopy{{r.extent, s, h, r.diverged}}}
	_, err = sort.Commit()
	return err
}

// lacksIndexEntries reports whether the offset index was built while the batches could not be read.
func (r *Repair) lacksIndexEntries() bool {
	sp, found := r.log.View().spanOf(r.damage.segment)
	if !found {
		return false
	}
	x, err := sp.indexes()
	last := r.extent.To - int64(r.lastSize)
	indexed := x.Offsets.Reach(int32(x.Offsets.FloorPosition(last) + 1))
	return err == nil && last-indexed > sp.files.indexInterval.Load()
}
