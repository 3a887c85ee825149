//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// ioGroup is a cgroup whose processes are under the kernel's I/O throttle.
type ioGroup struct {
	path string
	isV1 bool
}

func newIOGroup() (*ioGroup, error) {
	parent := "/sys/fs/cgroup/blkio"
	_, err := os.Stat(parent)
	group := &ioGroup{isV1: err == nil}
	if !group.isV1 {
		parent = filepath.Dir(parent)
	}
	group.path, err = os.MkdirTemp(parent, "chronik-bench-")
	return group, err
}

// limit limits the bytes a second on the device of a directory. direction is "read" or "write".
func (g *ioGroup) limit(dir, direction string, rate int) error {
	var stat unix.Stat_t
	if err := unix.Stat(dir, &stat); err != nil {
		return err
	}
	file, format := "io.max", "%d:%d "+direction[:1]+"bps=%d"
	if g.isV1 {
		file, format = "blkio.throttle."+direction+"_bps_device", "%d:%d %d"
	}
	return setControl(g.path, file, fmt.Sprintf(format, unix.Major(stat.Dev), unix.Minor(stat.Dev), rate))
}

// enter moves a process into the group, and returns the function that moves it back.
func (g *ioGroup) enter(pid int) (leave func() error, err error) {
	memberships, err := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	if err != nil {
		return nil, err
	}
	hierarchy := "0::"
	if g.isV1 {
		hierarchy = ":blkio:"
	}
	_, rest, _ := strings.Cut(string(memberships), hierarchy)
	former, _, _ := strings.Cut(rest, "\n")
	move := func(to string) error { return setControl(to, "cgroup.procs", fmt.Sprint(pid)) }
	return func() error { return move(filepath.Join(filepath.Dir(g.path), former)) }, move(g.path)
}

// close removes the group, which must have no processes.
func (g *ioGroup) close() error { return os.Remove(g.path) }

func setControl(cgroup, file, value string) error {
	control, err := os.OpenFile(filepath.Join(cgroup, file), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = control.WriteString(value)
	return errors.Join(err, control.Close())
}
