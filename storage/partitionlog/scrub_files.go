package partitionlog

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
	"github.com/chronik-go/chronik/storage/scrubio"
	"github.com/chronik-go/chronik/storage/vfs"
)

var errAwaitsCheckpoint = errors.New("that needs a checkpoint")

// derivedFile is a file that an open log can write again. It is made under the lock of the log. check needs
// no lock, and rewrite needs those of the log and of flushes.
type derivedFile struct{ check, rewrite func() error }

// scrubFile checks a file without holding up the owner, so a write may get in between. A failure counts
// only if it is repeated while nothing writes. describe returns the zero value if there is nothing to check.
func (l *Log) scrubFile(disk *scrubio.Disk, describe func() derivedFile) {
	l.mu.Lock()
	file := describe()
	l.mu.Unlock()
	if file.check != nil && file.check() != nil {
		l.ensureFile(disk, describe)
	}
}

func (l *Log) ensureFile(disk *scrubio.Disk, describe func() derivedFile) {
	l.mu.Lock()
	defer l.mu.Unlock()
	flushing := l.files.flushing()
	flushing.Lock()
	defer flushing.Unlock()
	if err := l.sortError(); err != nil {
		disk.Unread = cmp.Or(disk.Unread, fmt.Errorf("%s: %w", l.files.dir, err))
	} else if file := describe(); file.check != nil {
		disk.Ensure(file.check, file.rewrite)
	}
}

func (l *Log) scrubSmallFiles(disk *scrubio.Disk) {
	if l.files.absent.Load() {
		return
	}
	f := l.files
	l.scrubFile(disk, func() derivedFile { return f.metadataFile(disk) })
	l.scrubFile(disk, func() derivedFile { return f.epochsFile(disk, l.epochsWritten, l.epochs) })
	l.scrubFile(disk, func() derivedFile { return l.local.manifestFile(disk) })
	l.scrubFile(disk, func() derivedFile { return f.progressFile(disk) })
	l.scrubFile(disk, func() derivedFile { return f.producersFile(disk, l.producers.table) })
	l.scrubFile(disk, func() derivedFile { return f.remoteFile(disk, l.remote) })
	l.scrubFile(disk, func() derivedFile { return l.local.segments[0].erasedFile(disk, &l.erasing) })
}

// replaceDurably leaves the old file or the new one if the power fails.
func (f *files) replaceDurably(name string, data []byte) error {
	if err := f.replace(name, data, true); err != nil {
		return err
	}
	return f.syncNames()
}

func (f *files) metadataFile(disk *scrubio.Disk) derivedFile {
	want := f.origin.TopicID
	return derivedFile{
		check: func() error {
			return disk.Verify(f.path(format.NameMetadata), func(data []byte) bool {
				got, err := format.ParseMetadata(data)
				return err == nil && got == want
			})
		},
		rewrite: func() error {
			if err := vfs.MkdirAllSync(f.fs, f.dir); err != nil {
				return err
			}
			return f.replaceDurably(format.NameMetadata, format.EncodeMetadata(want))
		},
	}
}

func (f *files) epochsFile(disk *scrubio.Disk, written, current format.Epochs) derivedFile {
	return derivedFile{
		check: func() error {
			if len(written) > 0 {
				return disk.Compare(f.path(format.NameEpochs), written.File())
			}
			// The file is not synced, so an earlier process may have left an older one, or none.
			if len(current) > 0 && disk.Compare(f.path(format.NameEpochs), current.File()) != nil {
				disk.Checkpoint = true
			}
			return nil
		},
		rewrite: func() error { return f.replaceDurably(format.NameEpochs, written.File()) },
	}
}

func (l *localLog) manifestFile(disk *scrubio.Disk) derivedFile {
	f := l.files
	optional := len(l.manifest()) == 0 || f.manifestWanted.Load() != f.manifestWritten.Load()
	return derivedFile{
		check: func() error {
			err := disk.Verify(f.path(format.NameManifest), func(data []byte) bool {
				_, err := format.ParseManifest(data)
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

func (f *files) progressFile(disk *scrubio.Disk) derivedFile {
	return derivedFile{
		check: func() error {
			f.noting.Lock()
			optional := f.noted == nil
			_, err := f.fs.Stat(f.path(format.NamePurged))
			f.marked = err == nil
			unmarked := !optional && f.noted.Purged > 0 && !f.marked
			if f.noting.Unlock(); unmarked {
				return err
			}
			err = disk.Verify(f.path(format.NameProgress), func(data []byte) bool {
				_, err := format.ParseProgress(data)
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

func (f *files) producersFile(disk *scrubio.Disk, table *producers.Table) derivedFile {
	ref, limit := f.snapshot.Load(), table.Limit
	if ref == nil {
		return derivedFile{}
	}
	name := format.FileName(ref.offset, format.SuffixSnapshot)
	return derivedFile{
		check: func() error {
			return disk.Verify(f.path(name), func(data []byte) bool {
				_, err := producers.ParseSnapshot(data, limit)
				return err == nil
			})
		},
		rewrite: func() error {
			if ref.version != table.Version {
				disk.Checkpoint = true
				return errAwaitsCheckpoint
			}
			return f.replaceDurably(name, producers.EncodeSnapshot(table))
		},
	}
}

func (f *files) remoteFile(disk *scrubio.Disk, table *RemoteTable) derivedFile {
	number := f.remoteDurable.Load()
	if number == 0 {
		return derivedFile{}
	}
	return derivedFile{
		check: func() error {
			return disk.Verify(f.path(format.RemoteName(number)), func(data []byte) bool {
				d := format.Checked(data, remoteVersion)
				return !d.Failed()
			})
		},
		rewrite: func() error {
			if number != table.count() {
				disk.Checkpoint = true
				return errAwaitsCheckpoint
			}
			return f.replaceDurably(format.RemoteName(number), table.File())
		},
	}
}

// erasedFile leaves a cut batch that the page cache lacks too to the walk over the segment, which reports it.
func (s *Segment) erasedFile(disk *scrubio.Disk, erasing *sync.Mutex) derivedFile {
	return derivedFile{
		check: func() error {
			hole := s.erased.Load()
			if hole == nil || hole.Unreadable != nil {
				return nil
			}
			return disk.Verify(s.name(format.SuffixErased), func(data []byte) bool {
				end := format.ErasedHeaderBytes + int(hole.RestBytes)
				return len(data) >= end && format.ParseErasure(data, 0) != nil &&
					hole.IsRest(data[format.ErasedHeaderBytes:end])
			})
		},
		rewrite: func() error {
			if !erasing.TryLock() {
				return errors.New("an erasure is under way")
			}
			defer erasing.Unlock()
			hole, rest, err := s.loadErased()
			if err != nil || hole.Unreadable != nil {
				return err
			}
			data := new(*hole).Encode(rest)
			if !hole.Pending {
				data = append(data, 1)
			}
			return s.files.replaceDurably(format.FileName(s.base, format.SuffixErased), data)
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
	l.ensureFile(disk, func() derivedFile {
		if !slices.Contains(l.local.segments, s) {
			return derivedFile{}
		}
		return derivedFile{
			check: func() error { return s.checkIndexFiles(disk) },
			rewrite: func() error {
				if loadErr != nil {
					return loadErr
				}
				disk.Checkpoint = true // A scan may give other checksums than the State has.
				return l.local.rewriteIndexFiles(s, l.View())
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
	if info != nil && !info.Known {
		return fmt.Errorf("the manifest lacks %s", s.Name())
	}
	// Open takes the index of a closed segment for durable, although it may still be left to the sorter.
	lazy := info != nil && len(s.sharedRanges()) > 0
	for _, index := range mark.Files() {
		if index.Size == 0 {
			continue
		}
		optional := lazy && index.Suffix != format.SuffixTxn
		err := disk.Verify(s.name(index.Suffix), func(data []byte) bool {
			return optional && len(data) < index.Size || index.Begins(data)
		})
		if err != nil && !(optional && vfs.IsNotExist(err)) {
			return err
		}
	}
	return nil
}

// rewriteIndexFiles makes new files, because a write into an unreadable block may fail.
func (l *localLog) rewriteIndexFiles(s *Segment, v *View) error {
	if s == l.last() {
		if err := l.load(v); err != nil {
			return err
		}
	}
	c := l.captureSegment(s, 0)
	if !c.loaded {
		return errors.New("the index has left the cache")
	}
	for i, data := range c.index.Contents() {
		if len(data) == 0 {
			continue
		}
		if err := l.files.replace(format.FileName(s.base, format.SegmentSuffixes[i+1]), data, true); err != nil {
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
