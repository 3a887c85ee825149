package listener

import (
	"container/list"
	"net"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/internal/capacity"
)

// Sockets counts open connections, in all and by client host. The listeners of a node share one, so that its
// limits hold for all of them together. The zero value has none open, and no capacity account.
//
// One host may use all connections while no other needs any. At the limit, a host that has more than half of
// them loses its newest one to a host that has few.
type Sockets struct {
	account *capacity.Account
	ledger  *capacity.Ledger
	all     atomic.Int64 // changes under mu

	mu      sync.Mutex
	hosts   map[string]*host
	largest *host // the host that had the most connections when it last tried to connect
}

// fewPart is the divisor of the open connections that gives the most of a host that has few.
const fewPart = 16

type host struct {
	name     string
	admitted list.List // of *admission, the oldest first
	served   int       // by connection actors
}

// admission is a socket that counts.
type admission struct {
	sockets *Sockets
	socket  net.Conn
	host    *host
	bytes   int
	place   *list.Element // nil once it counts no more
	served  bool
}

// NewSockets returns Sockets that count in a capacity account, and keep to it.
func NewSockets(account *capacity.Account) *Sockets {
	return &Sockets{account: account, ledger: account.Open()}
}

// Open returns the number of open connections.
func (s *Sockets) Open() int { return int(s.all.Load()) }

// admit counts a socket that costs so many bytes. full is the limit that has been reached, or nil. In that
// case admitted is nil, or the caller must close the socket evicted.
func (s *Sockets) admit(socket net.Conn, bytes, limit int) (
	admitted *admission, evicted net.Conn, full error,
) {
	name := conn.HostOf(socket.RemoteAddr())
	if refusal := s.account.Admit(capacity.Connections, name, int64(bytes)); refusal != nil {
		full = refusal
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Open() >= limit {
		full = tooMany(limit, "in all")
	}
	from := s.hosts[name]
	if from == nil {
		from = &host{name: name}
	}
	if s.largest == nil || from.admitted.Len() >= s.largest.admitted.Len() {
		s.largest = from
	}
	if full != nil {
		most, own := s.largest.admitted.Len(), from.admitted.Len()
		if s.Open() > limit || most <= max(s.Open()/2, 1) || own > s.Open()/fewPart {
			return nil, nil, full
		}
		newest := s.largest.admitted.Back().Value.(*admission)
		newest.remove()
		evicted = newest.socket
	}
	return s.add(from, socket, bytes), evicted, full
}

func (s *Sockets) add(from *host, socket net.Conn, bytes int) *admission {
	if s.hosts == nil {
		s.hosts = map[string]*host{}
	}
	a := &admission{sockets: s, socket: socket, host: from, bytes: bytes}
	s.hosts[from.name], a.place = from, from.admitted.PushBack(a)
	s.all.Add(1)
	s.ledger.Add(capacity.Connections, from.name, capacity.Of(1, bytes))
	return a
}

// serve notes that an actor takes the socket, and returns how many its host has in that state.
func (a *admission) serve() int {
	a.sockets.mu.Lock()
	defer a.sockets.mu.Unlock()
	if a.place != nil {
		a.served = true
		a.host.served++
	}
	return a.host.served
}

// release takes the socket out of the counts. It is idempotent.
func (a *admission) release() {
	a.sockets.mu.Lock()
	defer a.sockets.mu.Unlock()
	if a.place != nil {
		a.remove()
	}
}

func (a *admission) remove() {
	s, from := a.sockets, a.host
	if from.admitted.Remove(a.place); from.admitted.Len() == 0 {
		delete(s.hosts, from.name)
	}
	if a.place = nil; a.served {
		from.served--
	}
	s.all.Add(-1)
	s.ledger.Add(capacity.Connections, from.name, capacity.Of(-1, a.bytes))
}
