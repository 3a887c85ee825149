package localcluster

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

// Ports holds one UDP socket for each TCP port that it has given out, and takes a TCP port only if it can
// bind the UDP port of the same number. So two processes never choose the same port, a node that is down
// finds its port free again, and the kernel ends all reservations when the process exits. The zero value is
// ready, and safe for concurrent use.
type Ports struct {
	mu      sync.Mutex
	sockets []net.PacketConn
}

// Take reserves a loopback address on which nobody listens, for each of the variables.
func (p *Ports) Take(addresses ...*string) (err error) {
	const attempts = 1000
	for _, address := range addresses {
		for range attempts {
			if *address, err = p.Reserve(lowestPort + rand.IntN(highestPort-lowestPort)); err == nil {
				break
			}
		}
		if err != nil {
			return fmt.Errorf("no free port between %d and %d: %w", lowestPort, highestPort, err)
		}
	}
	return nil
}

// Reserve returns the loopback address with a port. It fails if a process has reserved the port or any
// program listens on it.
func (p *Ports) Reserve(port int) (string, error) {
	address := fmt.Sprintf("127.0.0.1:%d", port)
	socket, err := net.ListenPacket("udp", address)
	if err != nil {
		return "", err
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return "", errors.Join(err, socket.Close())
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sockets = append(p.sockets, socket)
	return address, listener.Close()
}

// Release ends all reservations.
func (p *Ports) Release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, socket := range p.sockets {
		_ = socket.Close() // It has carried nothing.
	}
	p.sockets = nil
}
