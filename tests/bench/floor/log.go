//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

const (
	// logFileBytes is the size from which the next round begins a new file.
	logFileBytes = 64 << 20
	pageBytes    = 4096
	// writebackBytes is how much of a round is written before its writeback is started, so that the disk works
	// while the rest is copied.
	writebackBytes = 1 << 20
	// maxVectors is IOV_MAX, less one for the padding.
	maxVectors = 1023
	// A round of at most smallRoundBytes that reaches unwritten blocks appends zeros. The following rounds
	// overwrite them, so their fdatasync has no extent to convert.
	smallRoundBytes = 32 << 10
)

var zeros [1 << 20]byte

// logFile is one file of the log. It is never reused.
type logFile struct {
	*os.File
	// users counts the topics with batches in the file, and the log while it appends to the file.
	users atomic.Int32
}

// release removes the file when its last user calls it.
func (f *logFile) release() error {
	if f.users.Add(-1) > 0 {
		return nil
	}
	return errors.Join(os.Remove(f.Name()), f.Close())
}

// log is the shared log, which holds the batches of all partitions.
type log struct {
	dir     string
	files   int // created so far
	current *logFile
	at      int64 // where the next round begins in current
	zeroed  int64 // the end of the zeros that were last appended to current
	vectors [][]byte
}

func openLog(dir string) (*log, error) {
	l := &log{dir: dir}
	return l, l.roll()
}

// roll continues the log in a new file.
func (l *log) roll() error {
	if l.current != nil {
		if err := l.current.release(); err != nil {
			return err
		}
	}
	file, err := os.Create(filepath.Join(l.dir, fmt.Sprintf("wal-%d", l.files)))
	if err != nil {
		return err
	}
	l.files++
	l.current, l.at, l.zeroed = &logFile{File: file}, 0, 0
	l.current.users.Store(1)
	err = unix.Fallocate(int(file.Fd()), 0, 0, logFileBytes)
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return fmt.Errorf("allocate %s: %w", file.Name(), err)
	}
	dir, err := os.Open(l.dir)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// append makes the batches of a round durable with one fdatasync. It returns the position of the first batch;
// the others follow it without gaps.
func (l *log) append(batches [][]byte) (file *logFile, at int64, err error) {
	if l.at >= logFileBytes {
		if err := l.roll(); err != nil {
			return nil, 0, err
		}
	}
	fd, at := int(l.current.Fd()), l.at
	if err := l.write(fd, batches); err != nil {
		return nil, 0, fmt.Errorf("write log: %w", err)
	}
	if l.at > l.zeroed && l.at-at <= smallRoundBytes {
		if _, err := l.current.WriteAt(zeros[:], l.at); err != nil {
			return nil, 0, err
		}
		l.zeroed = l.at + int64(len(zeros))
	}
	if err := unix.Fdatasync(fd); err != nil {
		return nil, 0, fmt.Errorf("sync log: %w", err)
	}
	return l.current, at, nil
}

// write writes batches, padded to whole pages, in parts of about writebackBytes.
func (l *log) write(fd int, batches [][]byte) error {
	end := l.at
	for _, b := range batches {
		if end+int64(len(b))-l.at > writebackBytes && end > l.at || len(l.vectors) == maxVectors {
			// The last page is left out, because the next part writes to it again.
			from, to := l.at&^(pageBytes-1), end&^(pageBytes-1)
			if err := l.flush(fd, end); err != nil {
				return err
			}
			if err := unix.SyncFileRange(fd, from, to-from, unix.SYNC_FILE_RANGE_WRITE); err != nil {
				return err
			}
		}
		l.vectors = append(l.vectors, b)
		end += int64(len(b))
	}
	padding := -end & (pageBytes - 1)
	l.vectors = append(l.vectors, zeros[:padding])
	return l.flush(fd, end+padding)
}

// flush writes the gathered vectors, which reach up to the position end, with one system call.
func (l *log) flush(fd int, end int64) error {
	n, err := unix.Pwritev(fd, l.vectors, l.at)
	if err == nil && int64(n) != end-l.at {
		err = fmt.Errorf("wrote %d of %d bytes", n, end-l.at)
	}
	clear(l.vectors)
	l.vectors, l.at = l.vectors[:0], end
	return err
}
