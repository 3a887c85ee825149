package link

import (
	"fmt"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/internal/rawio"
)

// timerfdTicker ticks on a Linux timerfd. A Go timer would be up to a millisecond late and wake the process
// twice, because the runtime sleeps in whole milliseconds: first a little too short, and then again.
type timerfdTicker struct {
	file *os.File
	raw  syscall.RawConn
}

// newTicker returns a ticker that ticks after first, and from then on at the interval every.
func newTicker(first, every time.Duration) (ticker, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("make a timer: %w", err)
	}
	file := os.NewFile(uintptr(fd), "timer")
	raw, err := file.SyscallConn()
	m := &timerfdTicker{file, raw}
	spec := unix.ItimerSpec{
		Value: unix.NsecToTimespec(int64(first)), Interval: unix.NsecToTimespec(int64(every)),
	}
	if err == nil {
		err = unix.TimerfdSettime(fd, 0, &spec, nil)
	}
	if err != nil {
		m.stop()
		return nil, fmt.Errorf("set a timer: %w", err)
	}
	return m, nil
}

func (m *timerfdTicker) wait() bool {
	count := make([]byte, 8)
	return nil == m.raw.Read(func(file uintptr) bool {
		_, err := rawio.Read(file, count)
		return err != unix.EAGAIN
	})
}

func (m *timerfdTicker) stop() { _ = m.file.Close() } // a timer has nothing to lose
