package discovery

import (
	"fmt"
	"net"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage/datadir"
)

// Request asks a node for the addresses of its cluster. The sender's link.Hello comes with it.
type Request struct {
	Join        bool   `json:"join"` // the receiver's address is in the sender's setting join
	Kafka       string `json:"kafka"`
	Incarnation uint32 `json:"incarnation"`
	// Seen has the last WAL positions that the sender knows of other nodes, by directory id. It is nil if the
	// sender is a command, or a node that does not understand Response.Member.
	Seen map[string]datadir.Mark `json:"seen"`
	// Scale, unless it is 0, asks for that number of pods and not for addresses: see Receiver.Scale.
	Scale int32 `json:"scale,omitempty"`
}

// Outcome is the kind of a Response. An unknown one counts as Wait.
type Outcome string

// The package comment says when each outcome applies.
const (
	Accepted     Outcome = "accepted"
	Announcing   Outcome = "announcing"
	Wait         Outcome = "wait"
	Unproven     Outcome = "unproven"
	Scaling      Outcome = "scaling"
	Scaled       Outcome = "scaled"
	OtherCluster Outcome = "other_cluster"
	Refused      Outcome = "refused" // final: the sender stops
)

// Response answers a Request.
type Response struct {
	Outcome       Outcome           `json:"outcome"`
	Reason        string            `json:"reason"` // for the operator of the request's sender
	Cluster       string            `json:"cluster"`
	HasController bool              `json:"has_controller"`
	Addresses     datadir.Addresses `json:"addresses"` // only with Accepted
	Seen          datadir.Mark      `json:"seen"`      // the last known WAL position of the request's sender
	AdminURL      string            `json:"admin_url"` // with Unproven: where the HTTP listener is bound, if any
	// Rejoin says that the sender's directory is that of a removed node, and its id has been announced again.
	Rejoin bool `json:"rejoin,omitempty"`
	// Member describes the responding node to another member of its cluster.
	Member *Member `json:"member,omitempty"`
	// Duplicate says that another process is running with the sender's data directory.
	Duplicate bool `json:"duplicate,omitempty"`
}

// RemovedReason is what a node is told that comes back with its data after it was removed.
const RemovedReason = "this node was removed from the cluster; empty its data directory to let it join again"

// Receiver is the state of the node that answers a request.
type Receiver struct {
	Self          link.Hello
	Image         *image.Image
	HasController bool             // the image is current, apart from the replication lag
	Configured    map[int32]string // the Raft addresses in [[peers]]
	Linked        func(node int32) (link.Hello, bool)
	Nodes         []int32 // the nodes for which Linked may be true
	Incarnation   uint32
	Stale         bool // Request.Seen shows that the receiver's data directory is an older copy
}

// Decide returns the response to a request, without Seen and AdminURL. After Announcing, the caller has to
// submit the announcement to the controller.
func (r Receiver) Decide(from link.Hello, request Request, proof server.Proof) Response {
	response := Response{Cluster: r.Image.ClusterID(), HasController: r.HasController}
	response.Outcome, response.Reason = r.outcome(from, request, proof)
	response.Rejoin = response.Reason == RemovedReason && from.Cluster == response.Cluster &&
		r.HasController && r.Image.Known(from.Node)
	member := request.Seen != nil && from.Cluster != "" && from.Cluster == r.Self.Cluster
	if member && from.Instance != r.Self.Instance && response.Outcome != Refused {
		r.answerMember(&response, from, proof)
	}
	if response.Outcome == Accepted && proof == server.CAOnly {
		response.Outcome, response.Reason = r.unproven(proof)
	}
	if response.Outcome == Accepted {
		response.Addresses = addressesOf(r.Image)
		response.Addresses.Nodes[r.Self.Node] = r.Self.Raft // It may not be registered yet.
	}
	return response
}

func (r Receiver) outcome(from link.Hello, request Request, proof server.Proof) (Outcome, string) {
	cluster := r.Image.ClusterID()
	switch {
	case from.Instance == r.Self.Instance:
		return Wait, "that is this node's own address"
	case cluster == "":
		return Wait, fmt.Sprintf("node %d is still starting, or waits for other nodes itself", r.Self.Node)
	case from.Cluster != "" && from.Cluster != cluster:
		return OtherCluster, fmt.Sprintf("this node's data directory belongs to cluster %s, and node %d to "+
			"cluster %s: only a node with an empty data directory can join; correct join or data_dir",
			from.Cluster, r.Self.Node, cluster)
	case from.State != link.Fresh && max(request.Incarnation, 1) <= r.Image.RetiredIncarnation(from.Node):
		return Refused, RemovedReason
	case from.State != link.Fresh && from.Cluster == "" && !r.Image.Known(from.Node):
		return Wait, fmt.Sprintf("this node's data directory is not empty, and node %d does not know it",
			r.Self.Node)
	case from.State != link.Fresh:
		return Accepted, ""
	}
	if broker := r.Image.Broker(from.Node); broker != nil {
		return r.registered(from, broker)
	}
	return r.unregistered(from, request, proof)
}

// registered tells a disk replacement from a mistaken id by the address: a stopped node must not lose its
// place to a new node whose operator has forgotten to change node_id.
func (r Receiver) registered(from link.Hello, broker *image.Broker) (Outcome, string) {
	switch {
	case image.TopicID(broker.Directory).String() == from.Directory: // The registration was interrupted.
		return Accepted, ""
	case !strings.EqualFold(broker.Raft, from.Raft):
		reason := fmt.Sprintf("node_id %d is in use by the node at %s: start this node with a free id and an "+
			"empty data directory. To replace that node, advertise its Raft address, or first run: "+
			"chronik-server cluster remove-node %d --force", from.Node, broker.Raft, from.Node)
		if !r.HasController {
			return Wait, reason
		}
		return Refused, reason
	case r.runsElsewhere(from):
		return Wait, stillRunning(from)
	}
	return Accepted, ""
}

func (r Receiver) unregistered(from link.Hello, request Request, proof server.Proof) (Outcome, string) {
	addresses := addressesOf(r.Image).Nodes
	announced, known := addresses[from.Node], r.Image.Known(from.Node)
	proven := proof == server.Proven || proof == server.Unauthenticated && r.Configured[from.Node] != ""
	owner, taken := r.runningAt(from.Raft)
	switch {
	case r.runsElsewhere(from):
		return Wait, stillRunning(from)
	case known && (announced == from.Raft || announced == "" || !proven):
		return Accepted, ""
	case !request.Join:
		return Wait, fmt.Sprintf("the cluster of node %d does not expect node %d", r.Self.Node, from.Node)
	case !r.HasController:
		return Wait, fmt.Sprintf("the cluster of node %d has no leader; see its status", r.Self.Node)
	case IsLoopback(from.Raft) != IsLoopback(r.Self.Raft):
		return Wait, fmt.Sprintf("this node advertises %s and node %d advertises %s, but other machines cannot "+
			"reach a loopback address: set advertise.raft or --advertise", from.Raft, r.Self.Node, r.Self.Raft)
	case taken: // Dialling that address for the new id would replace the links to its owner again and again.
		return Wait, fmt.Sprintf("this node advertises %s, the address of the running node %d: "+
			"correct advertise.raft or --advertise", from.Raft, owner)
	case !proven:
		return r.unproven(proof)
	}
	return Announcing, fmt.Sprintf("node %d is announcing this node to the cluster", r.Self.Node)
}

// runningAt returns the running broker that has a Raft address.
func (r Receiver) runningAt(address string) (node int32, found bool) {
	for _, broker := range r.Image.Brokers() {
		_, up := r.Linked(broker.ID)
		if strings.EqualFold(broker.Raft, address) && (up || broker.ID == r.Self.Node) {
			return broker.ID, true
		}
	}
	return 0, false
}

// runsElsewhere reports whether a node with the same id runs on another data directory.
func (r Receiver) runsElsewhere(from link.Hello) bool {
	other, up := r.Linked(from.Node)
	return from.Node == r.Self.Node || up && other.Directory != from.Directory
}

func stillRunning(from link.Hello) string {
	return fmt.Sprintf("node_id %d is in use by a node that is running: stop that node, or start this one with "+
		"a free id and an empty data directory", from.Node)
}

func (r Receiver) unproven(proof server.Proof) (Outcome, string) {
	if proof == server.CAOnly {
		return Unproven, fmt.Sprintf("the host of this node's certificate is not in peer_tls.join_hosts of node %d",
			r.Self.Node)
	}
	return Unproven, "the nodes share no peer_secret or [peer_tls]"
}

// IsLoopback reports whether a HOST:PORT can be reached from its own machine only. It resolves no names.
func IsLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address) // A malformed address has no host.
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}
