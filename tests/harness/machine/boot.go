package machine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Where things are in a machine.
const (
	program = "/program"
	status  = "/status" // what the program has come to
	cgroups = "/cgroups"
	disk    = "/tmp"
)

// begun is the status until the program ends. Then it is its exit status.
const begun = "begun"

// inside, in the environment, tells the program that the machine is its own.
const inside = "CHRONIK_TEST_MACHINE"

// ErrNone means that User-Mode Linux is not available on this host.
var ErrNone = errors.New("no machine of its own can be had here")

// Options say what a machine has and what runs there.
type Options struct {
	Dir    string            // an empty directory for its files
	Memory int64             // in bytes; what is not used costs nothing
	Disk   int64             // in bytes, likewise
	Files  map[string]string // the path of a file there, and that of the file here which is copied
	Args   []string          // of the program
	Log    io.Writer         // gets what the program and the kernel print
}

// Run runs the calling program in a machine of its own and returns when that is gone again. It fails unless
// the program has ended there with status 0, and with ErrNone if there is no machine.
func Run(ctx context.Context, o Options) error {
	kernel, err := kernel(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNone, err)
	}
	root, image := filepath.Join(o.Dir, "root"), filepath.Join(o.Dir, "disk")
	if err := format(ctx, image, o.Disk); err != nil {
		return fmt.Errorf("%w: %w", ErrNone, err)
	}
	if err := o.buildRoot(root); err != nil {
		return err
	}
	machine := exec.CommandContext(ctx, kernel, fmt.Sprintf("mem=%dM", o.Memory>>20), "ubd0="+image,
		"root=/dev/root", "rootfstype=hostfs", "rootflags="+root, "rw", "init="+program, inside+"=1",
		"con=null", "con0=null,fd:1", "loglevel=4", "uml_dir="+o.Dir, "--")
	machine.Args = append(machine.Args, o.Args...)
	machine.Stdout, machine.Stderr = o.Log, o.Log
	// The kernel has processes of its own, which end with it. It ends with its test, whatever ends the test.
	machine.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	machine.Cancel = func() error { return syscall.Kill(-machine.Process.Pid, syscall.SIGKILL) }
	machine.WaitDelay = time.Second
	ended := runOnOneCPU(machine) // the kernel's own exit status says little
	printed, err := os.ReadFile(filepath.Join(root, status))
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("the program was still at work in its machine: %w", ctx.Err())
	case err != nil:
		return fmt.Errorf("%w: the kernel does not come up: %w", ErrNone, errors.Join(ended, err))
	case string(printed) != "0":
		return fmt.Errorf("the program came to this in its machine: %s", printed)
	}
	return nil
}

// runOnOneCPU runs the kernel and waits for its end. Each system call in the machine goes back and
// forth between two processes, and waking one on another processor is slow, most of all on a virtual host.
func runOnOneCPU(kernel *exec.Cmd) error {
	ended := make(chan error)
	go func() {
		runtime.LockOSThread() // for good: the thread ends with the goroutine, and nothing else inherits from it
		var allowed, one unix.CPUSet
		if unix.SchedGetaffinity(0, &allowed) == nil {
			for i := 0; one.Count() == 0; i++ {
				if allowed.IsSet(i) {
					one.Set(i)
				}
			}
			_ = unix.SchedSetaffinity(0, &one) // without it the machine is only slower
		}
		ended <- kernel.Run()
	}()
	return <-ended
}

// buildRoot makes the root directory.
func (o Options) buildRoot(root string) error {
	for _, dir := range []string{"/dev", "/proc", cgroups, disk} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			return err
		}
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if err := copyFile(filepath.Join(root, program), self); err != nil {
		return err
	}
	// Where there is a C compiler, Go links test programs with the libraries of the system.
	libraries, _ := exec.Command("ldd", self).Output() // it fails for a program that needs none
	for _, word := range strings.Fields(string(libraries)) {
		if !filepath.IsAbs(word) {
			continue
		}
		if err := copyFile(filepath.Join(root, word), word); err != nil {
			return err
		}
	}
	for there, here := range o.Files {
		if err := copyFile(filepath.Join(root, there), here); err != nil {
			return err
		}
	}
	return nil
}

func copyFile(to, from string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	return os.WriteFile(to, content, 0o755)
}

// format makes a file with an empty file system.
func format(ctx context.Context, image string, bytes int64) error {
	if err := os.WriteFile(image, nil, 0o600); err != nil {
		return err
	}
	if err := os.Truncate(image, bytes); err != nil {
		return err
	}
	printed, err := exec.CommandContext(ctx, "mkfs.ext4", "-q", image).CombinedOutput()
	if err != nil {
		return fmt.Errorf("mkfs.ext4: %w: %s", err, strings.TrimSpace(string(printed)))
	}
	return nil
}
