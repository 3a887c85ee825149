package machine

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// Inside reports whether this program is the one that a machine was booted for.
func Inside() bool { return os.Getenv(inside) != "" }

// Main makes the machine ready, runs the program and switches the machine off. It does not return.
func Main(run func() int) {
	result := 1
	if err := initSystem(); err != nil {
		fmt.Fprintln(os.Stderr, "machine:", err)
	} else {
		result = run()
	}
	if err := os.WriteFile(status, []byte(strconv.Itoa(result)), 0o600); err != nil {
		fmt.Fprintln(os.Stderr, "machine:", err)
	}
	syscall.Sync()
	panic(syscall.Reboot(syscall.LINUX_REBOOT_CMD_POWER_OFF))
}

// initSystem does what an init system does elsewhere.
func initSystem() error {
	if err := os.WriteFile(status, []byte(begun), 0o600); err != nil {
		return err
	}
	for _, one := range []struct{ kind, source, place string }{
		{"proc", "proc", "/proc"},
		{"cgroup2", "cgroup2", cgroups},
		{"ext4", "/dev/ubda", disk},
	} {
		if err := syscall.Mount(one.source, one.place, one.kind, 0, ""); err != nil {
			return fmt.Errorf("mount %s: %w", one.place, err)
		}
	}
	if err := os.WriteFile(cgroups+"/cgroup.subtree_control", []byte("+memory"), 0); err != nil {
		return err
	}
	return loopback()
}

// loopback switches the only network interface on.
func loopback() error {
	s, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		return fmt.Errorf("socket: %w", err)
	}
	defer func() { _ = unix.Close(s) }() // nothing was sent
	lo, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	lo.SetUint16(unix.IFF_UP)
	if err := unix.IoctlIfreq(s, unix.SIOCSIFFLAGS, lo); err != nil {
		return fmt.Errorf("switch the loopback interface on: %w", err)
	}
	return nil
}

// Cgroup makes a cgroup whose processes are killed when they take more memory than so many bytes, and opens
// it for syscall.SysProcAttr. A machine has no swap.
func Cgroup(name string, memory int64) (*os.File, error) {
	dir := filepath.Join(cgroups, name)
	if err := os.Mkdir(dir, 0o755); err != nil {
		return nil, err
	}
	limit := strconv.FormatInt(memory, 10)
	if err := os.WriteFile(filepath.Join(dir, "memory.max"), []byte(limit), 0); err != nil {
		return nil, err
	}
	return os.Open(dir)
}
