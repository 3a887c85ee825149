package listener

import (
	"sync"
	"sync/atomic"
)

// Sockets counts open connections, in all and by client host. The listeners of a node share one, so that its
// limits hold for all of them together. The zero value has none open.
type Sockets struct {
	all   atomic.Int64
	hosts sync.Map // client host → its connection count, an int above 0
}

// Open returns the number of open connections.
func (s *Sockets) Open() int { return int(s.all.Load()) }

// acquire counts a connection of a host, and returns the host's new count.
func (s *Sockets) acquire(host string) int {
	for {
		known, exists := s.hosts.LoadOrStore(host, 1)
		if !exists {
			return 1
		}
		if count := known.(int); s.hosts.CompareAndSwap(host, count, count+1) {
			return count + 1
		}
	}
}

// release undoes acquire.
func (s *Sockets) release(host string) {
	for {
		known, _ := s.hosts.Load(host)
		count := known.(int)
		if count == 1 && s.hosts.CompareAndDelete(host, count) {
			return
		}
		if count > 1 && s.hosts.CompareAndSwap(host, count, count-1) {
			return
		}
	}
}
