package node

import "github.com/chronik-go/chronik/internal/chaos/localcluster"

var ports localcluster.Ports

// FreeAddress returns a loopback address on which nobody listens, and reserves it until this process exits.
func FreeAddress() (address string, err error) {
	err = ports.Take(&address)
	return address, err
}
