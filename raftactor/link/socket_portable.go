//go:build !linux

package link

import "net"

// WithRawIO returns c unchanged; raw system calls are used only on Linux.
func WithRawIO(c net.Conn) net.Conn { return c }
