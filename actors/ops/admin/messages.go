package admin

import "net"

// Opened tells the owner that the HTTP listener accepts connections at Addr.
type Opened struct{ Addr net.Addr }

// Failed tells the owner that the listener could not be opened, or has failed too often, and that the actor
// has given up. A running node can do without the listener; a starting node should refuse to start.
type Failed struct{ Err error }

// served reports that the server goroutine of one generation of the listener has ended.
type served struct {
	generation int
	err        error
}

// reopen is due after a back-off.
type reopen struct{}
