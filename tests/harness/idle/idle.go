package idle

import (
	"errors"
	"fmt"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// Become lets this process run only when nobody else wants to. The lowest niceness is not enough: a thread
// that has begun runs to the end of its slice, which is several times what a server takes to answer.
//
// The policy is one of threads, and new ones inherit it, so this looks until it finds no thread without.
func Become() error {
	for changed := true; changed; {
		changed = false
		threads, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return err
		}
		for _, thread := range threads {
			id, err := strconv.Atoi(thread.Name())
			if err != nil {
				return err
			}
			attributes, err := unix.SchedGetAttr(id, 0)
			if errors.Is(err, unix.ESRCH) {
				continue // it has ended
			}
			if err == nil && attributes.Policy != unix.SCHED_IDLE {
				changed = true
				err = unix.SchedSetAttr(id, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_IDLE}, 0)
			}
			if err != nil {
				return fmt.Errorf("run when idle: %w", err)
			}
		}
	}
	return nil
}
