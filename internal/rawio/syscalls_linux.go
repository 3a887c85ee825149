package rawio

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// maxBytes bounds a call of which the runtime is not told, since a garbage collection has to wait for it.
	maxBytes = 1 << 20
	// maxVectors bounds the buffers of one call of writev, whose list is on the stack.
	maxVectors = 256
)

// Read reads from a non-blocking file. It returns EAGAIN if there is nothing to read.
func Read(file uintptr, memory []byte) (int, error) {
	defer afterRead()
	return nonBlocking(unix.SYS_READ, file, unsafe.Pointer(unsafe.SliceData(memory)), min(len(memory), maxBytes))
}

// Writev writes a first part of the buffers to a non-blocking file. It returns EAGAIN if that is full.
func Writev(file uintptr, buffers [][]byte) (int, error) {
	if beforeWrite(); len(buffers) != 1 {
		return writeSeveral(file, buffers)
	}
	start := unsafe.Pointer(unsafe.SliceData(buffers[0]))
	return nonBlocking(unix.SYS_WRITE, file, start, min(len(buffers[0]), maxBytes))
}

// writeSeveral is not inlined, so that the stacks of other writers stay small.
//
//go:noinline
func writeSeveral(file uintptr, buffers [][]byte) (int, error) {
	var vectors [maxVectors]unix.Iovec
	count := 0
	for room := maxBytes; len(buffers) > 0 && count < maxVectors && room > 0; buffers = buffers[1:] {
		if size := min(len(buffers[0]), room); size > 0 {
			vectors[count].Base = &buffers[0][0]
			vectors[count].SetLen(size)
			count, room = count+1, room-size
		}
	}
	return nonBlocking(unix.SYS_WRITEV, file, unsafe.Pointer(&vectors), count)
}

func nonBlocking(call, file uintptr, memory unsafe.Pointer, count int) (int, error) {
	for {
		switch n, _, err := syscall.RawSyscall(call, file, uintptr(memory), uintptr(count)); err {
		case 0:
			return int(n), nil
		case unix.EINTR:
		default:
			return 0, err
		}
	}
}

// Blocking is syscall.Syscall6 for a call that is known to block.
//
//go:uintptrescapes
//go:nosplit
//go:norace
func Blocking(call, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, errno syscall.Errno) {
	entersyscallblock()
	r1, r2, errno = syscall.RawSyscall6(call, a1, a2, a3, a4, a5, a6)
	exitsyscall()
	return r1, r2, errno
}

// The runtime promises to keep these two functions and their signatures; see https://go.dev/issue/67401.

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()
