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
	d.ensureProperties(disk, d.addresses, addressesName, addressesName+copySuffix)
}

func (d *Dir) scrubShards(disk *scrubio.Disk) {
	d.shardsMu.Lock()
	defer d.shardsMu.Unlock()
	d.ensureProperties(disk, d.shards, shardsName, shardsName+copySuffix)
	d.ensureProperties(disk, d.marks, marksName)
}

func (d *Dir) compareProperties(disk *scrubio.Disk, name string, text []byte) error {
	want, _ := withChecksum(text) // This package has encoded the text.
	return disk.Compare(d.Path(name), want)
}

// ensureProperties writes those of the named files again that differ from text. A nil text is not known.
func (d *Dir) ensureProperties(disk *scrubio.Disk, text []byte, names ...string) {
	if text == nil {
		return
	}
	for _, name := range names {
		disk.Ensure(func() error { return d.compareProperties(disk, name, text) },
			func() error { return d.writeProperties(name, text) })
	}
}

// scrubIdentity reads without the lock at first, because the WAL and the links wait for it.
func (d *Dir) scrubIdentity(disk *scrubio.Disk) {
	d.mu.Lock()
	m, h := d.meta, d.history
	d.mu.Unlock()
	if d.checkLock() == nil && d.checkMeta(disk, m) == nil && d.checkHistory(disk, h) == nil &&
		d.checkHistoryCopy(disk, h) == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	disk.Ensure(d.checkLock, func() error {
		removed := d.lock
		if err := d.takeLock(); err != nil {
			return err
		}
		return removed.Close()
	})
	disk.Ensure(func() error { return d.checkMeta(disk, d.meta) }, func() error { return d.write(d.meta) })
	disk.Ensure(func() error { return d.checkHistory(disk, d.history) }, func() error {
		d.closeHistory()
		d.historyFile = nil
		return d.record(&d.history)
	})
	disk.Ensure(func() error { return d.checkHistoryCopy(disk, d.history) }, func() error {
		return vfs.WriteFileSync(d.fsys, d.Path(historyName+copySuffix), d.history.encode())
	})
}

// checkLock finds a removed lock file, without which a second process could open the directory.
func (d *Dir) checkLock() error {
	_, err := d.fsys.Stat(d.Path(lockName))
	return err
}

func (d *Dir) checkMeta(disk *scrubio.Disk, want meta) (err error) {
	for _, name := range []string{metaName, metaName + copySuffix} {
		if err == nil && !want.copied {
			want.birth, err = birthOf(d.fsys.Open, d.Path(name))
		}
		if err == nil {
			err = d.compareProperties(disk, name, want.encode())
		}
	}
	return err
}

func (d *Dir) checkHistory(disk *scrubio.Disk, want history) error {
	if want.writes == 0 {
		return nil
	}
	return disk.Verify(d.Path(historyName), func(data []byte) bool {
		if len(data) != 2*slotBytes {
			return false
		}
		newer, older := data[want.writes%2*slotBytes:][:slotBytes], data[(want.writes+1)%2*slotBytes:][:slotBytes]
		unused := bytes.Count(older, []byte{0}) == slotBytes
		return bytes.Equal(newer, want.encode()) && (unused || isWholeSlot(older))
	})
}

func (d *Dir) checkHistoryCopy(disk *scrubio.Disk, want history) error {
	if want.writes == 0 {
		return nil
	}
	return disk.Verify(d.Path(historyName+copySuffix), isWholeSlot)
}

func isWholeSlot(slot []byte) bool {
	_, version, valid := decodeSlot(slot)
	return valid && version == historyVersion
}

// scrubPeers skips a file that the next FlushPeers replaces anyway.
func (d *Dir) scrubPeers(disk *scrubio.Disk) {
	d.flushMu.Lock()
	defer d.flushMu.Unlock()
	d.peersMu.Lock()
	peers, dirty := maps.Clone(d.peers), d.dirty
	d.peersMu.Unlock()
	if !dirty && len(peers) > 0 {
		d.ensureProperties(disk, encodePeers(peers), peersName)
	}
}
