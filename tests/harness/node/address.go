package node

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// Ports are taken from below the range that the kernel gives to outgoing connections. A client that dials a
// dead server's port over and over can be given that very port as its own, and then talks to itself and
// keeps the server from coming back.
const (
	lowestPort  = 12_000
	highestPort = 32_000
)

// reservations holds one UDP socket for each TCP port that this process has given out. A test process takes a
// TCP port only if it can bind the UDP port of the same number. So two test processes never choose the same
// port, a node that is down finds its port free again, and the kernel ends all reservations when the process
// exits.
var reservations struct {
	sync.Mutex
	sockets []net.PacketConn
}

// FreeAddress returns a loopback address on which nobody listens, and reserves it until this process exits.
func FreeAddress() (string, error) {
	var last error
	for range 1000 {
		address := fmt.Sprintf("127.0.0.1:%d", lowestPort+rand.IntN(highestPort-lowestPort))
		if last = reserve(address); last == nil {
			return address, nil
		}
	}
	return "", fmt.Errorf("no free port between %d and %d: %w", lowestPort, highestPort, last)
}

// reserve fails if a test process has reserved the address or any program listens on it.
func reserve(address string) error {
	socket, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return errors.Join(err, socket.Close())
	}
	reservations.Lock()
	defer reservations.Unlock()
	reservations.sockets = append(reservations.sockets, socket)
	return listener.Close()
}
