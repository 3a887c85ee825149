package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// CPU returns the user and system time of a process so far, threads that have ended included.
//
// It reads the process's CPU clock (clock_getcpuclockid), which counts nanoseconds. /proc/PID/stat counts in
// steps of 10 ms, a tenth of what a run may cost. A running thread's time can lag by one scheduler tick, so
// call CPU when the process is idle.
func CPU(pid int) (time.Duration, error) {
	// The kernel numbers these clocks by the complement of the process id; 2 stands for the scheduler's sum.
	const scheduled = 2
	var now unix.Timespec
	if err := unix.ClockGettime(int32(^pid)<<3|scheduled, &now); err != nil {
		return 0, fmt.Errorf("CPU clock of process %d: %w", pid, err)
	}
	return time.Duration(now.Nano()), nil
}

// ThreadCPU returns the CPU time of those running threads of a process whose names contain a text.
func ThreadCPU(pid int, text string) (sum time.Duration, err error) {
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", pid))
	for _, thread := range threads {
		name, nameErr := os.ReadFile(thread + "/comm")
		if nameErr != nil || !strings.Contains(string(name), text) {
			continue // The thread may have ended.
		}
		var nanoseconds int64
		if counts, readErr := os.ReadFile(thread + "/schedstat"); readErr != nil {
			return 0, readErr
		} else if _, err := fmt.Sscan(string(counts), &nanoseconds); err != nil {
			return 0, fmt.Errorf("%s/schedstat: %w", thread, err)
		}
		sum += time.Duration(nanoseconds)
	}
	return sum, err
}
