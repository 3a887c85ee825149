//go:build !linux

package conn

import (
	"net"
	"syscall"

	"github.com/chronik-go/chronik/storage/partitionlog"
)

// send moves a file region to the socket.
func (f *flush) send(r *partitionlog.Region) error { return f.copyFile(r, 0, r.Length) }

// descriptor returns nil: nothing here writes to file descriptors.
func descriptor(net.Conn) syscall.RawConn { return nil }

// peerClosed always returns false on this platform.
func peerClosed(syscall.RawConn) bool { return false }

// attempt writes nothing on this platform, and leaves all writes to the writer's goroutine.
type attempt struct{}

func (*attempt) try(syscall.RawConn, [][]byte) (int, error) { return 0, nil }
