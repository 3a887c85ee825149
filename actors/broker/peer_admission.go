package broker

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage/datadir"
)

// peerAdmission decides which nodes may connect to this one, and answers their discovery requests. Its
// methods run on the goroutines of the peer listener.
type peerAdmission struct {
	configured map[int32]string // the Raft addresses in [[peers]]
	joins      bool             // the setting join is set
	current    *metadata.Current
	dir        *datadir.Dir
	peers      *link.Peers
	adminURL   *atomic.Value
	metadata   kit.Address
	audit      func(by admin.Caller, change any, err error)
	scaler     *scaler
}

func (a *Actor) peerAdmission(c *kit.Context) *peerAdmission {
	p := &peerAdmission{
		configured: make(map[int32]string), joins: a.options.Config.Join != "", current: a.current,
		dir: a.storage.Dir, peers: a.cluster.peers, adminURL: &a.adminURL,
		metadata: c.Self().Child(nameMetadata), audit: a.auditChange(), scaler: a.scaler(c),
	}
	for _, peer := range a.options.Config.Peers {
		p.configured[peer.ID] = peer.Raft
	}
	return p
}

// member returns the address of a node that belongs to the cluster according to the image or to newer
// addresses, or "".
func (p *peerAdmission) member(node int32) string {
	return p.current.Addresses.All(p.current.Image())[node]
}

// addresses lists a node's Raft addresses from the configuration and the metadata.
func (p *peerAdmission) addresses(node int32) []string {
	both := []string{p.configured[node], p.member(node)}
	return slices.DeleteFunc(both, func(s string) bool { return s == "" })
}

// known reports whether a peer may connect, which it may if the configuration or the metadata lists it. A
// node that has joined but has no metadata image yet accepts every peer: its addresses may predate the
// metadata leader, which is the only node that can send it an image.
func (p *peerAdmission) known(node int32) bool {
	i := p.current.Image()
	return p.dir.Incarnation() > 0 && i.ClusterID() == "" || i.Known(node) || len(p.addresses(node)) > 0
}

// screen refuses a removed node that still has its data, even if [[peers]] lists it. It notes each member
// that this node does not know, since that member may have newer addresses.
func (p *peerAdmission) screen(hello link.Hello) error {
	if hello.State == link.Fresh || p.member(hello.Node) != "" {
		return nil
	}
	p.current.Addresses.NoteCaller(hello.Raft)
	if p.current.Image().Retired(hello.Node) {
		return fmt.Errorf("node %d was removed from the cluster: empty its data directory to let it join again",
			hello.Node)
	}
	return nil
}

// postpone reports whether this node is joining and the peer's cluster has not accepted it yet.
func (p *peerAdmission) postpone(hello link.Hello) bool {
	if !p.joins || !p.dir.Fresh() || p.configured[hello.Node] != "" {
		return false
	}
	cluster := p.current.Addresses.Cluster()
	return cluster == "" || hello.Cluster != "" && hello.Cluster != cluster
}

// discover answers a discovery request.
func (p *peerAdmission) discover(m server.Discovery) ([]byte, error) {
	var request discovery.Request
	if err := json.Unmarshal(m.Body, &request); err != nil {
		return nil, fmt.Errorf("decode the discovery request: %w", err)
	}
	self, leader := p.peers.Self().Hello(), p.current.Controller()
	receiver := discovery.Receiver{
		Self: self, Image: p.current.Image(), Configured: p.configured, Linked: p.peers.Hello,
		HasController: p.current.CaughtUp() && (leader == self.Node || p.peers.Alive(leader)),
	}
	if request.Scale != 0 {
		return json.Marshal(p.scaler.scale(m, receiver, request.Scale))
	}
	response := receiver.Decide(m.From, request, m.Proof)
	response.Seen = p.dir.Seen(m.From.Node, m.From.Directory)
	switch response.Outcome {
	case discovery.Unproven:
		response.AdminURL, _ = p.adminURL.Load().(string)
	case discovery.Announcing:
		p.announce(admin.AddNode{ID: m.From.Node, Raft: m.From.Raft, Kafka: request.Kafka}, m.Host)
	}
	return json.Marshal(response)
}

// announce does what cluster add-node does, without waiting: the new node asks until it is expected.
func (p *peerAdmission) announce(node admin.AddNode, host string) {
	p.metadata.Tell(metadata.Submit{
		Request: controller.ExpectBroker{ID: node.ID, Raft: node.Raft, Kafka: node.Kafka},
		ReplyTo: kit.AddressFor("join", func(message any) {
			if submitted, is := message.(metadata.Submitted); is {
				p.audit(admin.Caller{Host: host}, node, submitted.Err)
			}
		}),
	})
}
