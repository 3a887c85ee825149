package admin

import (
	"errors"
	"fmt"
	"net"
	"syscall"
)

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

// listenError says what can be done about an address that cannot be listened on.
func listenError(address string, err error) error {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("HTTP listener: %s is taken by another process; "+
			"set bind.metrics to a free address, or to off: %w", address, err)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("HTTP listener: %s needs privileges; "+
			"set bind.metrics to a port above 1023: %w", address, err)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("HTTP listener: %s is not an address of this machine; set bind.metrics: %w", address, err)
	}
	return fmt.Errorf("HTTP listener on %s: %w", address, err)
}
