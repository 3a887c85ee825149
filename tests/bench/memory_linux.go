package bench

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// TouchMemory prefaults 90 % of the free memory, up to most bytes. A hypervisor backs a page only on its
// first use, which makes a write to the page cache several times as expensive. Without prefaulting, the
// system that is measured first would pay for that.
func TouchMemory(most int64) error {
	free, err := readField("/proc/meminfo", "MemFree:", 1<<10)
	if err != nil {
		return err
	}
	size := min(free/10*9, most)
	memory, err := syscall.Mmap(-1, 0, int(size), syscall.PROT_READ|syscall.PROT_WRITE,
		syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		return fmt.Errorf("map %d bytes to touch them: %w", size, err)
	}
	for at := 0; at < len(memory); at += os.Getpagesize() {
		memory[at] = 1
	}
	return syscall.Munmap(memory)
}

// TouchCache prefaults the page cache: it writes a file of the given size in dir and removes it before
// writeback. Some hypervisors reclaim free pages within seconds, after which writing a MiB costs up to 3 ms
// of CPU instead of 0.25 ms. TouchMemory does not prevent that.
func TouchCache(dir string, bytes int64) (err error) {
	file, err := os.CreateTemp(dir, "touch-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close(), os.Remove(file.Name())) }()
	chunk := make([]byte, 1<<20)
	for ; bytes > 0; bytes -= int64(len(chunk)) {
		if _, err := file.Write(chunk); err != nil {
			return err
		}
	}
	return nil
}
