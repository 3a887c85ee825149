package rawio

import "net"

// VectorWriter is a socket that writes many buffers with one system call.
type VectorWriter interface {
	// WriteVectors writes all the buffers, and may change the list.
	WriteVectors(buffers net.Buffers) error
}
