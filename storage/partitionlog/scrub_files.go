package partitionlog

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/chronik-go/chronik/storage/scrubio"
	"github.com/chronik-go/chronik/storage/vfs"
)

var errAwaitsCheckpoint = errors.New("that needs a checkpoint")

// derivedFile is a file that an open log can write again. It is made under the lock of the log. check needs
// no lock, and rewrite needs those of the log and of flushes.
type derivedFile struct{ check, rewrite func() error }

// scrubFile checks a file without holding up the owner, so a write may get in between. A failure counts
// only if it is repeated while nothing writes. describe returns the zero value if there is nothing to check.
func (l *Log) scrubFile(disk *scrubio.Disk, describe func(*scrubio.Disk) derivedFile) {
	l.mu.Lock()
	file := describe(disk)
	l.mu.Unlock()
	if file.check != nil && file.check() != nil {
		l.ensureFile(disk, describe)
	}
}

func (l *Log) ensureFile(disk *scrubio.Disk, describe func(*scrubio.Disk) derivedFile) {
	l.mu.Lock()
	defer l.mu.Unlock()
	flushing := l.files.flushing()
	flushing.Lock()
	defer flushing.Unlock()
	if err := l.sortError(); err != nil {
		disk.Unread = cmp.Or(disk.Unread, fmt.Errorf("%s: %w", l.files.dir, err))
	} else if file := describe(disk); file.check != nil {
		disk.Ensure(file.check, file.rewrite)
	}
}

func (l *Log) scrubSmallFiles(disk *scrubio.Disk) {
	if l.files.absent.Load() {
		return
	}
	for _, describe := range [...]func(*scrubio.Disk) derivedFile{
		l.metadataFile, l.epochsFile, l.manifestFile, l.progressFile, l.producersFile, l.remoteFile, l.erasedFile,
	} {
		l.scrubFile(disk, describe)
	}
}

// replaceDurably leaves the old file or the new one if the power fails.
func (f *files) replaceDurably(name string, data []byte) error {
	if err := f.replace(name, data, true); err != nil {
		return err
	}
	return f.syncNames()
}

func (l *Log) metadataFile(disk *scrubio.Disk) derivedFile {
	f, want := l.files, l.config.TopicID
	return derivedFile{
		check: func() error {
			return disk.Verify(f.path(nameMetadata), func(data []byte) bool {
				got, err := parseMetadata(data)
				return err == nil && got == want
			})
		},
		rewrite: func() error {
			if err := vfs.MkdirAllSync(f.fs, f.dir); err != nil {
				return err
			}
			return f.replaceDurably(nameMetadata, formatMetadata(want))
		},
	}
}

func (l *Log) epochsFile(disk *scrubio.Disk) derivedFile {
	f, written, current := l.files, l.epochsWritten, l.epochs
	return derivedFile{
		check: func() error {
			if len(written) > 0 {
				return disk.Compare(f.path(nameEpochs), written.format())
			}
			// The file is not synced, so an earlier process may have left an older one, or none.
			if len(current) > 0 && disk.Compare(f.path(nameEpochs), current.format()) != nil {
				disk.Checkpoint = true
			}
			return nil
		},
		rewrite: func() error { return f.replaceDurably(nameEpochs, written.format()) },
	}
}

func (l *Log) manifestFile(disk *scrubio.Disk) derivedFile {
	f := l.files
	optional := len(l.manifest()) == 0 || f.manifestWanted.Load() != f.manifestWritten.Load()
	return derivedFile{
		check: func() error {
			err := disk.Verify(f.path(nameManifest), func(data []byte) bool {
				_, err := parseManifest(data)
				return err == nil
			})
			if optional && vfs.IsNotExist(err) {
				return nil
			}
			return err
		},
		rewrite: func() error {
			f.manifestWanted.Add(1)
			return l.flushManifest()
		},
	}
}

// flushManifest makes the manifest and all names durable. The caller holds the locks of derivedFile.rewrite.
func (l *Log) flushManifest() error {
	c := &capture{files: l.files}
	l.captureManifest(c)
	if err := c.writeSegments(); err != nil {
		return err
	}
	return c.syncDirectory()
}

func (l *Log) progressFile(disk *scrubio.Disk) derivedFile {
	f := l.files
	return derivedFile{
		check: func() error {
			f.noting.Lock()
			optional := f.noted == nil
			_, err := f.fs.Stat(f.path(namePurged))
			f.marked = err == nil
			unmarked := !optional && f.noted.purged > 0 && !f.marked
			if f.noting.Unlock(); unmarked {
				return err
			}
			err = disk.Verify(f.path(nameProgress), func(data []byte) bool {
				_, err := parseProgress(data)
				return err == nil
			})
			if optional && vfs.IsNotExist(err) {
				return nil
			}
			return err
		},
		rewrite: f.rewriteProgress,
	}
}

func (l *Log) producersFile(disk *scrubio.Disk) derivedFile {
	f, ref, limit := l.files, l.files.snapshot.Load(), l.config.MaxProducers
	if ref == nil {
		return derivedFile{}
	}
	name := fileName(ref.offset, suffixSnapshot)
	return derivedFile{
		check: func() error {
			return disk.Verify(f.path(name), func(data []byte) bool {
				_, err := parseSnapshot(data, limit)
				return err == nil
			})
		},
		rewrite: func() error {
			if ref.version != l.producers.version {
				disk.Checkpoint = true
				return errAwaitsCheckpoint
			}
			return f.replaceDurably(name, encodeSnapshot(l.producers))
		},
	}
}

func (l *Log) remoteFile(disk *scrubio.Disk) derivedFile {
	f, number := l.files, l.files.remoteDurable.Load()
	if number == 0 {
		return derivedFile{}
	}
	return derivedFile{
		check: func() error {
			return disk.Verify(f.path(remoteName(number)), func(data []byte) bool {
				d := checked(data, remoteVersion)
				return !d.Failed()
			})
		},
		rewrite: func() error {
			if number != l.remote.count() {
				disk.Checkpoint = true
				return errAwaitsCheckpoint
			}
			return f.replaceDurably(remoteName(number), withChecksum(l.remote.encode([]byte{remoteVersion})))
		},
	}
}

// erasedFile leaves a cut batch that the page cache lacks too to the walk over the segment, which reports it.
func (l *Log) erasedFile(disk *scrubio.Disk) derivedFile {
	s := l.segments[0]
	return derivedFile{
		check: func() error {
			hole := s.erased.Load()
			if hole == nil || hole.unreadable != nil {
				return nil
			}
			return disk.Verify(s.name(suffixErased), func(data []byte) bool {
				end := erasedHeaderBytes + int(hole.restBytes)
				if len(data) < end {
					return false
				}
				header := checked(data[:erasedHeaderBytes], erasedVersion)
				return !header.Failed() && int64(crc32.Checksum(data[erasedHeaderBytes:end], castagnoli)) == hole.restCRC
			})
		},
		rewrite: func() error {
			if !l.erasing.TryLock() {
				return errors.New("an erasure is under way")
			}
			defer l.erasing.Unlock()
			hole, rest, err := s.loadErased()
			if err != nil || hole.unreadable != nil {
				return err
			}
			data := new(*hole).encode(rest)
			if !hole.pending {
				data = append(data, 1)
			}
			return l.files.replaceDurably(fileName(s.base, suffixErased), data)
		},
	}
}

// scrubIndexes checks the index files of a segment, and writes them again from memory or from a scan.
func (l *Log) scrubIndexes(sp *span, disk *scrubio.Disk) {
	s := sp.Segment
	if s.checkIndexFiles(disk) == nil {
		return
	}
	_, loadErr := sp.indexes() // A scan must not hold up the owner.
	l.ensureFile(disk, func(*scrubio.Disk) derivedFile {
		if !slices.Contains(l.segments, s) {
			return derivedFile{}
		}
		return derivedFile{
			check: func() error { return s.checkIndexFiles(disk) },
			rewrite: func() error {
				if loadErr != nil {
					return loadErr
				}
				disk.Checkpoint = true // A scan may give other checksums than the State has.
				return l.rewriteIndexFiles(s)
			},
		}
	})
	if s.rewriteIndex.Load() {
		disk.Checkpoint = true
	}
}

// checkIndexFiles compares the index files with what they should durably hold.
func (s *Segment) checkIndexFiles(disk *scrubio.Disk) error {
	info, mark := s.info.Load(), s.durableIndex()
	if info != nil && !info.known {
		return fmt.Errorf("the manifest lacks %s", s.Name())
	}
	offsets, times, aborted := mark.bytes()
	// Open takes the index of a closed segment for durable, although it may still be left to the sorter.
	lazy := info != nil && len(s.sharedRanges()) > 0
	for _, index := range [...]struct {
		suffix   string
		size     int
		crc      uint32
		optional bool
	}{
		{suffixIndex, offsets, mark.offsetCRC, lazy}, {suffixTime, times, mark.timeCRC, lazy},
		{suffixTxn, aborted, mark.abortedCRC, false},
	} {
		if index.size == 0 {
			continue
		}
		err := disk.Verify(s.name(index.suffix), func(data []byte) bool {
			if len(data) < index.size {
				return index.optional
			}
			return crc32.Checksum(data[:index.size], castagnoli) == index.crc
		})
		if err != nil && !(index.optional && vfs.IsNotExist(err)) {
			return err
		}
	}
	return nil
}

// rewriteIndexFiles makes new files, because a write into an unreadable block may fail.
func (l *Log) rewriteIndexFiles(s *Segment) error {
	if s == l.last() {
		if err := l.load(); err != nil {
			return err
		}
	}
	c := l.captureSegment(s)
	if !c.loaded {
		return errors.New("the index has left the cache")
	}
	for i, data := range [...][]byte{c.index.offsets, c.index.times, c.index.aborted} {
		if len(data) == 0 {
			continue
		}
		if err := l.files.replace(fileName(s.base, segmentSuffixes[i+1]), data, true); err != nil {
			return err
		}
	}
	if err := l.flushManifest(); err != nil {
		return err
	}
	s.rewriteIndex.Store(false)
	s.setIndexDurable(c.mark)
	s.unpinIndex()
	return nil
}
