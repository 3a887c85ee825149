//go:build race

package rawio

import (
	"runtime"
	"unsafe"
)

// sockets stands for all sockets. As with package syscall, the race detector learns that each write happens
// before each later read.
var sockets int64

func beforeWrite() { runtime.RaceReleaseMerge(unsafe.Pointer(&sockets)) }

func afterRead() { runtime.RaceAcquire(unsafe.Pointer(&sockets)) }
