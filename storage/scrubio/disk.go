package scrubio

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/chronik-go/chronik/storage/vfs"
)

// maxFileBytes bounds a file that is read as a whole.
const maxFileBytes = 1 << 30

// Disk is a file system whose Open bypasses the page cache. It belongs to one goroutine.
type Disk struct {
	vfs.FS
	Result
	buffer []byte // aligned; nil until the first direct read
}

// Result is what checks have read and found. Damaged batches are in partitionlog.Shared instead.
type Result struct {
	Bytes, Opens int64
	Repaired     []error // the damage of each file that was written again
	Damaged      error   // the first damage that remains
	Unread       error   // the first reason why something could not be checked
	Checkpoint   bool    // The next checkpoint of the Raft group writes a file again.
}

// Open implements vfs.FS. The file must not be written.
func (d *Disk) Open(name string) (vfs.File, error) {
	d.Opens++
	opened, err := d.FS.Open(name)
	if err != nil {
		return nil, err
	}
	f := &file{File: opened, disk: d}
	if fd, has := opened.Fd(); has {
		f.direct = setDirect(fd, true)
	}
	return f, nil
}

// Verify returns an error unless a file can be read and its content is intact.
func (d *Disk) Verify(name string, intact func([]byte) bool) error {
	data, err := vfs.ReadFile(d, name, maxFileBytes)
	if err == nil && !intact(data) {
		return fmt.Errorf("%s has changed on the disk", name)
	}
	return err
}

// Compare is Verify for a known content.
func (d *Disk) Compare(name string, want []byte) error {
	return d.Verify(name, func(data []byte) bool { return bytes.Equal(data, want) })
}

// IsDamage reports whether the error of a check is the fault of the file. A shortage of descriptors is not,
// and is noted in Unread.
func (d *Disk) IsDamage(err error) bool {
	if vfs.IsNoSpace(err) {
		d.Unread = cmp.Or(d.Unread, err)
		return false
	}
	return err != nil
}

// Ensure calls rewrite if check finds damage, checks again, and notes the outcome. The caller keeps other
// writers of the file away.
func (d *Disk) Ensure(check, rewrite func() error) {
	damage := check()
	if !d.IsDamage(damage) {
		return
	}
	if err := rewrite(); err != nil {
		d.Damaged = cmp.Or(d.Damaged, fmt.Errorf("%w, and it is not written again yet: %w", damage, err))
	} else if err := check(); d.IsDamage(err) {
		d.Damaged = cmp.Or(d.Damaged, fmt.Errorf("%w, although it was written again", err))
	} else {
		d.Repaired = append(d.Repaired, damage)
	}
}

// EnsureContent is Ensure for a known content. A power failure leaves the old file or the new one.
func (d *Disk) EnsureContent(name string, want []byte) {
	d.Ensure(func() error { return d.Compare(name, want) },
		func() error { return vfs.WriteFileSync(d.FS, name, want) })
}
