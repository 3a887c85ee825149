package partitionlog

import (
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// maxOverwriteBytes bounds the repair of a segment file, which is held in memory until all of it is checked.
const maxOverwriteBytes = 64 << 20

var errOtherBatches = errors.New("the copy has other offsets or sizes, as it does after compaction")

// Repair replaces damaged bytes with the batches of another replica, at their position in the segment file.
// The batches must have valid checksums and the leader epochs of this log, and fill exactly the same offsets
// and bytes. Readers see none of them before that is certain and they are durable.
//
// The repair of a shared range has the steps of a Sort, so the log needs a checkpoint afterwards.
type Repair struct {
	damage   *Damage
	log      *Log // nil if it is closed
	next     protocol.Offset
	at       SegmentPosition
	held     []byte // the batches so far, for a damaged segment file
	diverged bool   // Segment.diverged at the last write
}

// BeginRepair returns a Repair. It holds no file, so the caller may drop it at any time.
func (s *Shared) BeginRepair(d *Damage) *Repair {
	return &Repair{damage: d, log: s.log(d.Group), next: d.Base, at: d.from}
}

// Wanted returns the arguments of the View.Read on another replica whose result Take needs next.
func (r *Repair) Wanted() (from protocol.Offset, bytes int64) {
	from = r.next
	if r.log != nil {
		from = max(from, r.log.View().start)
	}
	return from, r.damage.to - r.at
}

// Take checks and stores the next batches, and reports whether the damage is repaired. It ignores an
// incomplete batch after the first. After an error the Repair is of no further use.
func (r *Repair) Take(data []byte) (done bool, err error) {
	d, from := r.damage, r.at
	switch {
	case !d.affects(r.log):
		return false, ErrClosed
	case d.inFile && d.to-d.from > maxOverwriteBytes:
		return false, errors.New("too much of the segment is damaged")
	}
	if err := r.check(data); err != nil {
		return false, err
	}
	data, done = data[:r.at-from], r.at == d.to
	if done && r.next != d.Next {
		return false, errOtherBatches
	}
	if !d.inFile {
		err = r.fill(data, from, done)
	} else if r.held = append(r.held, data...); done {
		err = r.overwrite()
	}
	return done && err == nil, err
}

// check moves the Repair past the whole batches in data, of which there must be at least one.
func (r *Repair) check(data []byte) error {
	d, v, from := r.damage, r.log.View(), r.at
	for r.at < d.to {
		h, ok := batch.PeekHeader(data)
		if !ok || h.Size > len(data) {
			break
		}
		switch epoch := v.epochs.at(max(h.BaseOffset, v.start)); {
		case crc32.Checksum(data[crcStart:h.Size], castagnoli) != h.CRC:
			return fmt.Errorf("the copy of offset %d fails its checksum", r.next)
		case h.BaseOffset != r.next || h.LastOffset >= d.Next || r.at+int64(h.Size) > d.to:
			return errOtherBatches
		case h.LeaderEpoch != epoch:
			return fmt.Errorf("the copy of offset %d has leader epoch %d, want %d", r.next, h.LeaderEpoch, epoch)
		}
		r.next, r.at, data = h.NextOffset(), r.at+int64(h.Size), data[h.Size:]
	}
	if r.at == from {
		return fmt.Errorf("the replica has no batch at offset %d", r.next)
	}
	return nil
}

// whileWritable calls open under the lock of the log, if the name of the segment's file is still its own.
func (r *Repair) whileWritable(open func() error) error {
	l, d := r.log, r.damage
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.files.progress.Load()
	compacted := l.config.Compact || p != nil && d.Base < max(p.compacted, p.pass.cleaned)
	switch err := l.sortError(); {
	case err != nil:
		return err
	case !d.affects(l):
		return ErrClosed
	case d.segment.longer.Load() || !d.inFile && d.Next > l.sortable:
		return errors.New("the batches wait for a checkpoint")
	case d.inFile && compacted:
		// A copy of the same size could have a record whose tombstone this replica has purged.
		return errors.New("the segment files of a compacted topic differ between replicas")
	}
	return open()
}

// fill writes batches of a shared range into the segment file, and with commit has readers use all of them.
func (r *Repair) fill(data []byte, at SegmentPosition, commit bool) error {
	d, s := r.damage, r.damage.segment
	c := sortedCopy{sharedRange: sharedRange{base: d.Base, next: d.Next, from: d.from, to: d.to}, segment: s}
	err := r.whileWritable(func() (err error) {
		if c.diverged = s.diverged; at > d.from && c.diverged != r.diverged {
			return errReplaced
		}
		r.diverged = c.diverged
		c.file, err = s.acquireForAppend()
		return err
	})
	if err != nil {
		return err
	}
	sort := Sort{log: r.log, copies: []sortedCopy{c}}
	defer sort.Close()
	err = s.write(c.file, func() error {
		_, err := c.file.file.WriteAt(data, at)
		return err
	})
	if err == nil && commit {
		_, err = sort.Commit()
	}
	return err
}

// overwrite writes the held batches over the damaged ones, so a power failure adds no damage.
func (r *Repair) overwrite() error {
	d := r.damage
	var file vfs.File
	err := r.whileWritable(func() (err error) {
		file, err = r.log.files.fs.OpenReadWrite(d.segment.Name())
		return err
	})
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.WriteAt(r.held, d.from); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return r.log.files.fail(fmt.Errorf("sync %s: %w", d.segment.Name(), err))
	}
	d.segment.damage.forget(d)
	return nil
}
