package bench

import (
	"fmt"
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
