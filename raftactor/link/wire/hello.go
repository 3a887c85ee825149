package wire

import "fmt"

// State is a node's bootstrap status.
type State uint8

const (
	// Fresh means that the node knows no cluster: its data directory is empty.
	Fresh State = iota + 1
	// Founded means that the node has decided to bootstrap a cluster with the initial voters in
	// Hello.Founders, and has not yet learnt that the cluster exists.
	Founded
	// Member means that the node belongs to a cluster.
	Member
)

// String returns the state in lower case.
func (s State) String() string {
	switch s {
	case Fresh:
		return "fresh"
	case Founded:
		return "founded"
	case Member:
		return "member"
	}
	return fmt.Sprintf("state %d", uint8(s))
}

// InitialVoter is a node that took part, with an empty data directory, in the bootstrap of a cluster.
type InitialVoter struct {
	Node      int32
	Directory string // id of its data directory at that time
}

// Hello is the handshake message in which a node identifies itself to a peer.
type Hello struct {
	Node      int32
	Directory string // id of the data directory
	Cluster   string // id of the cluster, "" if it is not known
	State     State
	Founders  []InitialVoter // the initial voters, if State is Founded
	Raft      string         // host:port at which peers reach the node
	Build     string         // version of the program, for operators
	Feature   int32          // feature level, which must be equal on all nodes
	Instance  uint64         // random id of the node's current process
}

// Limits of a hello, for decoding: one that is larger is damaged or not from us.
const (
	maxHelloString   = 1024
	maxInitialVoters = 64
)

// helloSize returns an upper bound of the encoded size of a hello.
func helloSize(h *Hello) int {
	n := 64 + len(h.Directory) + len(h.Cluster) + len(h.Raft) + len(h.Build)
	for _, f := range h.Founders {
		n += 10 + len(f.Directory)
	}
	return n
}

func appendHello(b []byte, h *Hello) []byte {
	b = appendInt32(b, h.Node)
	b = appendString(b, h.Directory)
	b = appendString(b, h.Cluster)
	b = append(b, byte(h.State))
	b = appendUvarint(b, uint64(len(h.Founders)))
	for _, f := range h.Founders {
		b = appendInt32(b, f.Node)
		b = appendString(b, f.Directory)
	}
	b = appendString(b, h.Raft)
	b = appendString(b, h.Build)
	b = appendInt32(b, h.Feature)
	return appendUvarint(b, h.Instance)
}

func decodeHello(r *reader) *Hello {
	h := &Hello{
		Node: r.int32(), Directory: r.string(maxHelloString), Cluster: r.string(maxHelloString),
		State: State(r.Byte()),
	}
	r.FailIf(h.State < Fresh || h.State > Member)
	for range r.UvarintUpTo(maxInitialVoters) {
		h.Founders = append(h.Founders, InitialVoter{Node: r.int32(), Directory: r.string(maxHelloString)})
	}
	h.Raft, h.Build = r.string(maxHelloString), r.string(maxHelloString)
	h.Feature, h.Instance = r.int32(), r.Uvarint()
	return h
}
