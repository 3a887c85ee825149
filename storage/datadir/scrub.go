package datadir

import (
	"bytes"
	"maps"

	"github.com/chronik-go/chronik/storage/scrubio"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Scrub compares the files of this package with memory, and writes those again that differ.
func (d *Dir) Scrub(disk *scrubio.Disk) {
	d.scrubIdentity(disk)
	d.scrubPeers(disk)
	d.scrubShards(disk)
	d.addressesMu.Lock()
	defer d.addressesMu.Unlock()
	d.folder.ensureProperties(disk, d.addresses, addressesName, addressesName+copySuffix)
}

func (d *Dir) scrubShards(disk *scrubio.Disk) {
	d.shardsMu.Lock()
	defer d.shardsMu.Unlock()
	d.folder.ensureProperties(disk, d.shards, shardsName, shardsName+copySuffix)
	d.folder.ensureProperties(disk, d.marks, marksName)
}

func (f *folder) compareProperties(disk *scrubio.Disk, name string, text []byte) error {
	want, _ := withChecksum(text) // This package has encoded the text.
	return disk.Compare(f.join(name), want)
}

// ensureProperties writes those of the named files again that differ from text. A nil text is not known.
func (f *folder) ensureProperties(disk *scrubio.Disk, text []byte, names ...string) {
	if text == nil {
		return
	}
	for _, name := range names {
		disk.Ensure(func() error { return f.compareProperties(disk, name, text) },
			func() error { return f.writeProperties(name, text) })
	}
}

// scrubIdentity reads without the lock at first, because the WAL and the links wait for it.
func (d *Dir) scrubIdentity(disk *scrubio.Disk) {
	d.mu.Lock()
	m, h := d.meta, d.history.content
	d.mu.Unlock()
	if d.folder.checkLock() == nil && d.folder.checkMeta(disk, m) == nil && d.history.check(disk, h) == nil &&
		d.history.checkCopy(disk, h) == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	disk.Ensure(d.folder.checkLock, func() error {
		lock, err := d.folder.takeLock()
		if err != nil {
			return err
		}
		removed := d.lock
		d.lock = lock
		return removed.Close()
	})
	disk.Ensure(func() error { return d.folder.checkMeta(disk, d.meta) },
		func() error { return d.folder.writeMeta(d.meta) })
	d.history.scrub(disk)
}

func (s *historyFile) scrub(disk *scrubio.Disk) {
	disk.Ensure(func() error { return s.check(disk, s.content) }, func() error {
		s.close()
		s.handle = nil
		return s.write(&s.content)
	})
	disk.Ensure(func() error { return s.checkCopy(disk, s.content) }, func() error {
		return vfs.WriteFileSync(s.dir.fsys, s.dir.join(historyName+copySuffix), s.content.encode())
	})
}

// checkLock finds a removed lock file, without which a second process could open the directory.
func (f *folder) checkLock() error {
	_, err := f.fsys.Stat(f.join(lockName))
	return err
}

func (f *folder) checkMeta(disk *scrubio.Disk, want meta) (err error) {
	for _, name := range []string{metaName, metaName + copySuffix} {
		if err == nil && !want.copied {
			want.birth, err = birthOf(f.fsys.Open, f.join(name))
		}
		if err == nil {
			err = f.compareProperties(disk, name, want.encode())
		}
	}
	return err
}

func (s *historyFile) check(disk *scrubio.Disk, want history) error {
	if want.writes == 0 {
		return nil
	}
	return disk.Verify(s.dir.join(historyName), func(data []byte) bool {
		if len(data) != 2*slotBytes {
			return false
		}
		newer, older := data[want.writes%2*slotBytes:][:slotBytes], data[(want.writes+1)%2*slotBytes:][:slotBytes]
		unused := bytes.Count(older, []byte{0}) == slotBytes
		return bytes.Equal(newer, want.encode()) && (unused || isWholeSlot(older))
	})
}

func (s *historyFile) checkCopy(disk *scrubio.Disk, want history) error {
	if want.writes == 0 {
		return nil
	}
	return disk.Verify(s.dir.join(historyName+copySuffix), isWholeSlot)
}

func isWholeSlot(slot []byte) bool {
	_, version, valid := decodeSlot(slot)
	return valid && version == historyVersion
}

// scrubPeers skips a file that the next FlushPeers replaces anyway.
func (t *peerTable) scrubPeers(disk *scrubio.Disk) {
	t.flushMu.Lock()
	defer t.flushMu.Unlock()
	t.peersMu.Lock()
	peers, dirty := maps.Clone(t.byNode), t.dirty
	t.peersMu.Unlock()
	if !dirty && len(peers) > 0 {
		t.dir.ensureProperties(disk, encodePeers(peers), peersName)
	}
}
