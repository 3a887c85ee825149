package link

import (
	"fmt"
	"sync/atomic"

	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// Hello is the handshake message in which a node identifies itself.
type Hello = wire.Hello

// InitialVoter is a node that took part in the bootstrap of a cluster.
type InitialVoter = wire.InitialVoter

// State is a node's bootstrap status.
type State = wire.State

// The values of State; see package wire.
const (
	Fresh   = wire.Fresh
	Founded = wire.Founded
	Member  = wire.Member
)

// Feature is this build's feature level. Nodes connect only if their levels are equal.
const Feature int32 = 1

// Self holds this node's current Hello, which links and server send in each handshake. It is safe for
// concurrent use.
type Self struct{ hello atomic.Pointer[Hello] }

// NewSelf returns a Self with the first hello.
func NewSelf(hello Hello) *Self {
	s := new(Self)
	s.Publish(hello)
	return s
}

// Hello returns the newest hello. Its Founders are read only.
func (s *Self) Hello() Hello { return *s.hello.Load() }

// Publish replaces the hello.
func (s *Self) Publish(hello Hello) { s.hello.Store(&hello) }

// Duplicates reports whether two hellos come from different processes with the same data directory. Either
// the node has restarted, or one process runs on a copy.
func Duplicates(a, b Hello) bool {
	return a.Node == b.Node && a.Directory == b.Directory && a.Instance != b.Instance
}

// Check returns an error if the nodes with these hellos must not connect. The error is worded for operators;
// local is the node that reports it.
func Check(local, remote Hello) error {
	switch {
	case remote.Node == local.Node && remote.Instance == local.Instance:
		return fmt.Errorf("node %d is connected to itself: one of its peers has its own address; correct "+
			"[[peers]]", local.Node)
	case remote.Node == local.Node:
		return fmt.Errorf("node %d at %s and node %d at %s have the same node_id: give one of them another",
			local.Node, local.Raft, remote.Node, remote.Raft)
	case local.Cluster != "" && remote.Cluster != "" && local.Cluster != remote.Cluster:
		return fmt.Errorf("node %d belongs to cluster %s and node %d to cluster %s: correct [[peers]], or empty "+
			"the data directory of the node that is in the wrong one",
			local.Node, local.Cluster, remote.Node, remote.Cluster)
	case remote.Feature != local.Feature:
		return fmt.Errorf("node %d (build %s) has feature level %d and node %d (build %s) has %d: run builds of "+
			"the same level", local.Node, local.Build, local.Feature, remote.Node, remote.Build, remote.Feature)
	}
	return nil
}
