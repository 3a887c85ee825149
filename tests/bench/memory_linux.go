package bench

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// TouchMemory uses free memory of the machine once: nearly all, or so many bytes if that is less. A virtual
// machine gets its memory from the host page by page as it is first used, and until then a page costs several
// times as much: a MiB written to a file took 1.3 ms of CPU instead of 0.36. Whoever is measured first would
// pay for it.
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

// TouchCache does so for what is written to files next: it writes so many bytes to one and removes it before
// the disk gets them. Some hosts take back within seconds what is free. Then a MiB written to a file takes up
// to 3 ms of CPU instead of 0.25, whoever writes it. TouchMemory right before did not change that.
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
