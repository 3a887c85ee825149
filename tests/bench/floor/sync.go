//go:build linux

package main

import (
	"os"
	"path/filepath"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/tests/bench"
)

// syncs measures what one write of a size and its fdatasync take.
func syncs(dir string, size int, duration time.Duration) error {
	runtime.LockOSThread()
	file, err := preallocated(filepath.Join(dir, "sync"), logFileBytes)
	if err != nil {
		return err
	}
	defer file.Close()
	fd, data := int(file.Fd()), make([]byte, size)
	var took []time.Duration
	begun := time.Now()
	last, at := begun, int64(0)
	for last.Sub(begun) < duration {
		if _, err := unix.Pwrite(fd, data, at); err != nil {
			return err
		}
		if err := unix.Fdatasync(fd); err != nil {
			return err
		}
		now := time.Now()
		took = append(took, now.Sub(last))
		last = now
		if at += int64(size); at+int64(size) > logFileBytes {
			at = 0
		}
	}
	return bench.Print(bench.Summarize(took, last.Sub(begun)))
}

// preallocated returns a file of a size whose blocks are all written and on disk.
func preallocated(name string, size int64) (*os.File, error) {
	file, err := os.Create(name)
	if err != nil {
		return nil, err
	}
	part := make([]byte, 1<<20)
	for at := int64(0); at < size; at += int64(len(part)) {
		if _, err := file.WriteAt(part, at); err != nil {
			return nil, err
		}
	}
	return file, file.Sync()
}
