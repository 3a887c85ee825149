package discovery

import (
	"fmt"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
)

// Member says where a node of the cluster is now, which the metadata does not know before it has a quorum.
type Member struct {
	Node        int32  `json:"node"`
	Incarnation uint32 `json:"incarnation"`
	Raft        string `json:"raft"`
	// Linked has the addresses of the nodes to which this one has links. They are only addresses to ask.
	Linked map[int32]string `json:"linked,omitempty"`
}

// answerMember completes the response to a node of the same cluster. It needs no image, because a node on a
// copied directory may not open its metadata log before it has a link.
func (r Receiver) answerMember(response *Response, from link.Hello, proof server.Proof) {
	running, up := r.Linked(from.Node)
	switch {
	case r.Stale:
		response.Outcome = Wait
		response.Reason = fmt.Sprintf("node %d runs on an older copy of its data directory", r.Self.Node)
	case from.Node == r.Self.Node || up && link.Duplicates(running, from):
		response.Outcome, response.Reason, response.Duplicate = Wait, stillRunning(from), true
	default:
		// A sender without proof learns who this node is from the refusal of a link as well.
		response.Member = &Member{Node: r.Self.Node, Incarnation: r.Incarnation, Raft: r.Self.Raft}
		if proof == server.CAOnly {
			response.Outcome, response.Reason = r.unproven(proof)
		} else {
			response.Member.Linked = r.linkedMembers()
		}
	}
}

func (r Receiver) linkedMembers() map[int32]string {
	addresses := make(map[int32]string)
	for _, node := range r.Nodes {
		if hello, up := r.Linked(node); up {
			addresses[node] = hello.Raft
		}
	}
	return addresses
}
