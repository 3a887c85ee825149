package server

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/raftactor/link"
)

// checkDuplicate returns an error if this node is linked to a process at another address that has the data
// directory of the hello. The process that was there first keeps its place.
func (h *handler) checkDuplicate(hello *link.Hello) error {
	if h.config.Peers == nil {
		return nil
	}
	running, up := h.config.Peers.Hello(hello.Node)
	if !up || !link.Duplicates(running, *hello) || running.Raft == hello.Raft {
		return nil
	}
	return fmt.Errorf("node %d is running at %s, and the node at %s has a copy of its data directory: "+
		"stop one of them", hello.Node, running.Raft, hello.Raft)
}

// reportHello sends Greeted, upon which this node dials the address in the hello. For a member at an unknown
// address, that waits for the first item of the session, which shows that the peer has verified its data
// directory. A node of a cloned cluster fails that check. If it were dialled, it would report the WAL
// position of this node's clone, and this node would stop as an older copy.
func (s *session) reportHello(hello *link.Hello) {
	known := s.handler.addresses(hello.Node)
	if hello.State == link.Member && len(known) > 0 && !slices.Contains(known, hello.Raft) {
		s.unconfirmed.Store(hello)
		return
	}
	s.handler.config.Events.Tell(link.Greeted{Hello: *hello})
}

// confirmHello sends the Greeted that reportHello has held back, if there is one.
func (s *session) confirmHello() {
	if hello := s.unconfirmed.Load(); hello != nil && s.unconfirmed.CompareAndSwap(hello, nil) {
		s.handler.config.Events.Tell(link.Greeted{Hello: *hello})
	}
}
