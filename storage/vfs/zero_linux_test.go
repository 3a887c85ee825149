package vfs

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// refuseMincore gives the calling goroutine a thread of its own, on which mincore fails with EPERM.
func refuseMincore(t *testing.T) {
	runtime.LockOSThread()
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // The number of the call is at offset 0.
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_MINCORE, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	_, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		t.Fatal(errno)
	}
}

// A process asks only once whether it has mincore, so the test runs in a new one.
func TestWithoutMincoreNothingIsLentAndZeroWorks(t *testing.T) {
	const confined = "THIS_TEST_LACKS_MINCORE"
	if os.Getenv(confined) == "" {
		if !hasMincore() {
			t.Error("mincore is taken for refused without a filter")
		}
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), confined+"=1")
		if output, err := child.CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, output)
		}
		return
	}
	refuseMincore(t)
	name := filepath.Join(t.TempDir(), "file")
	file := filledFile(t, osFS{}, name, bytes.Repeat([]byte{7}, 3000))
	if MayLend(file) {
		t.Error("the file may be lent")
	}
	if _, _, err := Zero(file, 0, 3000, 3000); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(name); err != nil || !bytes.Equal(got, make([]byte, 3000)) {
		t.Errorf("got bytes that are not zero, %v", err)
	}
}
