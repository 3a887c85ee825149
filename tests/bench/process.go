package bench

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// RSS returns the resident memory of a process in bytes.
func RSS(pid int) (int64, error) { return readField(procPath(pid, "status"), "VmRSS:", 1<<10) }

// PeakRSS returns the highest RSS of a process, in bytes, since its start or since ResetPeak.
func PeakRSS(pid int) (int64, error) { return readField(procPath(pid, "status"), "VmHWM:", 1<<10) }

// ResetPeak resets the peak RSS of a process to its current RSS.
func ResetPeak(pid int) error {
	return os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0)
}

// Written returns the bytes that a process has made the system write to disks.
func Written(pid int) (int64, error) { return readField(procPath(pid, "io"), "write_bytes:", 1) }

// ReadsAndWrites returns the system calls by which a process has read or written a file or a socket.
func ReadsAndWrites(pid int) (int64, error) {
	reads, readErr := readField(procPath(pid, "io"), "syscr:", 1)
	writes, writeErr := readField(procPath(pid, "io"), "syscw:", 1)
	return reads + writes, errors.Join(readErr, writeErr)
}

// WakeUps returns how often the running threads of a process have slept, and so were woken.
func WakeUps(pid int) (sum int64, err error) {
	threads, err := filepath.Glob(procPath(pid, "task/*/status"))
	for _, thread := range threads {
		count, _ := readField(thread, "voluntary_ctxt_switches:", 1) // The thread may have ended.
		sum += count
	}
	return sum, err
}

func procPath(pid int, file string) string { return fmt.Sprintf("/proc/%d/%s", pid, file) }

// readField returns the number that follows name in a /proc file, multiplied by unit.
func readField(file, name string, unit int64) (int64, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) >= 2 && fields[0] == name {
			value, err := strconv.ParseInt(fields[1], 10, 64)
			return value * unit, err
		}
	}
	return 0, fmt.Errorf("%s has no %s", file, name)
}
