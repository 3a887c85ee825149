package bench

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// This file simulates a slow disk in the same way for a program in any language. seccomp_unotify(2) notifies
// the harness of each fsync and fdatasync, and the calling thread waits until the harness resumes it. A FUSE
// file system would add cost to every read and write, and blocks writes to a file during its fsync.
//
// A process must install the seccomp filter itself. So the harness starts its own binary as a trampoline,
// which installs the filter, passes the notification descriptor back, and execs the real program.

// trampolineName is the argv[0] that makes the harness's binary act as the trampoline.
const trampolineName = "slowed-syncs"

// Start starts command, and delays each of its fsync and fdatasync calls by delay. The calling program must
// begin with MaybeExecDelayed. Neither msync nor O_SYNC writes are delayed.
func Start(command *exec.Cmd, delay time.Duration) error {
	if delay == 0 {
		return command.Start()
	}
	return startHeld(command, func(resume func()) { time.AfterFunc(delay, resume) })
}

// startHeld starts command and calls hold for each of its fsyncs, which blocks until resume is called.
func startHeld(command *exec.Cmd, hold func(resume func())) error {
	if _, err := exec.LookPath(command.Path); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("socket pair: %w", err)
	}
	defer unix.Close(pair[0])
	theirs := os.NewFile(uintptr(pair[1]), "reports")
	command.Args = append([]string{trampolineName, command.Path}, command.Args...)
	command.Path, command.ExtraFiles = self, []*os.File{theirs}
	err = command.Start()
	_ = theirs.Close() // the child has its own, whose end shows only when this one is closed
	if err != nil {
		return err
	}
	notifications, err := receiveFile(pair[0])
	if err != nil {
		_ = command.Process.Kill() // it may have ended by itself
		_ = command.Wait()         // its own output has the reason
		return fmt.Errorf("slow down the syncs of %s: %w", command.Args[1], err)
	}
	if err := unix.SetNonblock(notifications, true); err != nil { // or the poller would not take it
		return fmt.Errorf("reports of syncs: %w", err)
	}
	go delaySyncs(os.NewFile(uintptr(notifications), "reports"), hold)
	return nil
}

// receiveFile takes a descriptor that the other end of a socket sends.
func receiveFile(socket int) (int, error) {
	oob := make([]byte, unix.CmsgSpace(4))
	_, n, _, _, err := unix.Recvmsg(socket, make([]byte, 1), oob, unix.MSG_CMSG_CLOEXEC)
	if err != nil {
		return 0, err
	}
	messages, err := unix.ParseSocketControlMessage(oob[:n])
	if err != nil {
		return 0, err
	}
	if len(messages) == 0 {
		return 0, fmt.Errorf("the kernel gives no reports")
	}
	files, err := unix.ParseUnixRights(&messages[0])
	if err != nil {
		return 0, err
	}
	return files[0], nil
}

// notification is struct seccomp_notif: a system call that waits.
type notification struct {
	ID         uint64
	PID, Flags uint32
	Call       struct {
		Number       int32
		Architecture uint32
		Instruction  uint64
		Arguments    [6]uint64
	}
}

// notificationResponse is struct seccomp_notif_resp.
type notificationResponse struct {
	ID    uint64
	Value int64
	Error int32
	Flags uint32
}

// delaySyncs passes each reported call to hold, until no process is left that could make one. It
// waits by way of the runtime's poller: a goroutine that stays in a system call may hold up timers for 10 ms.
func delaySyncs(notifications *os.File, hold func(resume func())) {
	defer notifications.Close()
	raw, err := notifications.SyscallConn()
	for err == nil {
		var r notification
		ended := false
		err = raw.Read(func(file uintptr) (done bool) {
			done, ended = r.take(int(file))
			return done
		})
		if ended {
			return
		}
		hold(func() { // until then the disk is busy
			_ = raw.Control(func(file uintptr) { // closed only if nobody waits any more
				ioctl(int(file), unix.SECCOMP_IOCTL_NOTIF_SEND,
					unsafe.Pointer(&notificationResponse{ID: r.ID, Flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}))
			})
		})
	}
	fmt.Fprintln(os.Stderr, "slow syncs:", err)
}

// take reads the next notification. done is false if there is none yet, and ended is true if no more can
// come.
func (r *notification) take(file int) (done, ended bool) {
	ready := []unix.PollFd{{Fd: int32(file), Events: unix.POLLIN}}
	for {
		n, err := unix.Poll(ready, 0)
		switch {
		case err == unix.EINTR:
		case err != nil || n > 0 && ready[0].Revents&unix.POLLIN == 0:
			return true, true
		case n == 0:
			return false, false
		case ioctl(file, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(r)) == 0:
			return true, false
		default: // its thread was killed or interrupted meanwhile
			*r = notification{}
		}
	}
}

func ioctl(file int, request uint, argument unsafe.Pointer) unix.Errno {
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(file), uintptr(request), uintptr(argument))
	return errno
}

// MaybeExecDelayed execs the real program if Start launched this process as the trampoline. Otherwise it
// returns at once.
func MaybeExecDelayed() {
	if os.Args[0] != trampolineName {
		return
	}
	fmt.Fprintln(os.Stderr, "slow syncs:", execWithFilter(os.Args[1], os.Args[2:]))
	os.Exit(1)
}

func execWithFilter(program string, args []string) error {
	const socket = 3                          // the first of the command's ExtraFiles
	runtime.LockOSThread()                    // the filter is this thread's, and the new program inherits it
	notifications, err := installSyncFilter() // closed by exec
	if err != nil {
		return err
	}
	if err := unix.Sendmsg(socket, []byte{0}, unix.UnixRights(notifications), nil, 0); err != nil {
		return fmt.Errorf("hand over the reports: %w", err)
	}
	unix.CloseOnExec(socket)
	return unix.Exec(program, args, os.Environ())
}

// installSyncFilter installs the seccomp filter for this thread and its descendants, and returns the
// notification descriptor.
func installSyncFilter() (int, error) {
	const equal = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: 0}, // the number of the system call
		{Code: equal, K: unix.SYS_FSYNC, Jt: 2},
		{Code: equal, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, fmt.Errorf("give up new privileges: %w", err)
	}
	// Go's runtime interrupts threads with signals. A call that was reported must not begin anew by that.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	file, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags,
		uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return 0, fmt.Errorf("seccomp: %w", errno)
	}
	return int(file), nil
}
