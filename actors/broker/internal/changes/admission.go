package changes

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage/datadir"
)

// Admission decides which nodes may connect to this one, and answers their discovery requests. Its
// methods run on the goroutines of the peer listener.
type Admission struct {
	configured map[int32]string // the Raft addresses in [[peers]]
	joins      bool             // the setting join is set
	current    *metadata.Current
	dir        *datadir.Dir
	peers      *link.Peers
	changer    *Changer
	audit      func(admin.Caller, admin.AuditText, error)
	kubernetes config.Kubernetes
}

// NewAdmission returns the Admission of a node that has a peer listener.
func NewAdmission(changer *Changer, settings *config.Config, dir *datadir.Dir, log *audit.Recorder,
) *Admission {
	p := &Admission{
		configured: make(map[int32]string), joins: settings.Join != "", current: changer.current, dir: dir,
		peers: changer.report.Peers, changer: changer, audit: Auditor(log, changer.system.Now),
		kubernetes: settings.Kubernetes,
	}
	for _, peer := range settings.Peers {
		p.configured[peer.ID] = peer.Raft
	}
	return p
}

// member returns the address of a node that belongs to the cluster according to the image or to newer
// addresses, or "".
func (p *Admission) member(node int32) string {
	return p.current.Addresses.All(p.current.Image())[node]
}

// Addresses lists a node's Raft addresses from the configuration, the metadata and discovery.
func (p *Admission) Addresses(node int32) []string {
	addresses := []string{p.configured[node]}
	if registered := p.member(node); registered != "" {
		addresses = append(addresses, registered, p.current.Addresses.Hint(node))
	}
	return slices.DeleteFunc(addresses, func(s string) bool { return s == "" })
}

// Known reports whether a peer may connect, which it may if the configuration or the metadata lists it. A
// node that has joined but has no metadata image yet accepts every peer: its addresses may predate the
// metadata leader, which is the only node that can send it an image.
func (p *Admission) Known(node int32) bool {
	i := p.current.Image()
	return p.dir.Incarnation() > 0 && i.ClusterID() == "" || i.Known(node) || len(p.Addresses(node)) > 0
}

// Screen refuses a removed node that still has its data, even if [[peers]] lists it. It notes each member
// that this node does not know, since that member may have newer addresses.
func (p *Admission) Screen(hello link.Hello) error {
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

// Postpone reports whether this node is joining and the peer's cluster has not accepted it yet, or
// whether another process with the peer's directory and address is still linked. After a restart that link
// is about to go down. Otherwise the peer runs on a copy, and must not replace it.
func (p *Admission) Postpone(hello link.Hello) bool {
	running, up := p.peers.Hello(hello.Node)
	if up && link.Duplicates(running, hello) && running.Raft == hello.Raft {
		return true
	}
	if !p.joins || !p.dir.Fresh() || p.configured[hello.Node] != "" {
		return false
	}
	cluster := p.current.Addresses.Cluster()
	return cluster == "" || hello.Cluster != "" && hello.Cluster != cluster
}

// Discover answers a discovery request.
func (p *Admission) Discover(m server.Discovery) ([]byte, error) {
	var request discovery.Request
	if err := json.Unmarshal(m.Body, &request); err != nil {
		return nil, fmt.Errorf("decode the discovery request: %w", err)
	}
	self, leader := p.peers.Self().Hello(), p.current.Controller()
	receiver := discovery.Receiver{
		Self: self, Image: p.current.Image(), Configured: p.configured, Linked: p.peers.Hello,
		HasController: p.current.CaughtUp() && (leader == self.Node || p.peers.Alive(leader)),
		Nodes:         p.peers.Nodes(), Incarnation: p.dir.Incarnation(),
		Stale: p.dir.Verify(request.Seen[self.Directory], m.From.Node) != nil,
	}
	if request.Scale != 0 {
		return json.Marshal(p.scale(m, receiver, request.Scale))
	}
	response := receiver.Decide(m.From, request, m.Proof)
	response.Seen = p.dir.Seen(m.From.Node, m.From.Directory)
	if response.Member != nil && m.Proof != server.CAOnly && !p.peers.Alive(m.From.Node) {
		p.current.Addresses.NoteCaller(m.From.Raft)
	}
	switch response.Outcome {
	case discovery.Unproven:
		response.AdminURL = p.changer.report.AdminURL()
	case discovery.Announcing:
		p.announce(admin.AddNode{ID: m.From.Node, Raft: m.From.Raft, Kafka: request.Kafka}, m.Host)
	}
	return json.Marshal(response)
}

// announce does what cluster add-node does, without waiting: the new node asks until it is expected.
func (p *Admission) announce(node admin.AddNode, host string) {
	action := node.Action()
	metadata.Call(p.changer.metadata, 0, metadata.Submit{
		Request: action.Request,
		ReplyTo: kit.AddressFor("join", func(message any) {
			if submitted, is := message.(metadata.Submitted); is {
				p.audit(admin.Caller{Host: host}, action.Audit, submitted.Err)
			}
		}),
	})
}

// TrustsPosition reports whether an unknown peer may stop this node by remembering a later position of this
// node's data directory. That is allowed only if this node is the sole registered broker, and so has no other
// peer to ask. A forgotten machine must not stop several nodes that were restored together, or the last node
// of a cluster from which that machine was removed.
func (p *Admission) TrustsPosition(node int32) bool {
	known := p.current.Image()
	return len(known.Brokers()) == 1 && !known.Retired(node)
}

// scaleTimeout bounds the work for one request, and is shorter than its sender waits.
const scaleTimeout = time.Second

// scale answers the command kubernetes scale: it stores the intents that are missing for a number of pods,
// and reports the progress. The command has the configuration of a node and no login. That gives it no new
// rights: whoever passes as a node can send any request to the controller.
func (p *Admission) scale(m server.Discovery, receiver discovery.Receiver, pods int32) discovery.Response {
	switch {
	case p.kubernetes.PodAddress == "":
		return discovery.Response{Outcome: discovery.Wait, Reason: "the node runs without kubernetes.pod_address"}
	case m.Proof == server.CAOnly:
		return discovery.Response{Outcome: discovery.Refused, Reason: "the certificate is not that of a node"}
	case !receiver.HasController:
		return discovery.Response{Outcome: discovery.Wait, Reason: "the node knows no controller"}
	}
	steps, err := receiver.Scale(pods, p.kubernetes.RaftAddress)
	if err != nil {
		return discovery.Response{Outcome: discovery.Refused, Reason: err.Error()}
	}
	if err := p.submit(admin.Caller{Host: m.Host}, steps); err != nil {
		return discovery.Response{Outcome: discovery.Scaling, Reason: "trying again: " + err.Error()}
	}
	if leaving := slices.Concat(steps.Draining, steps.Remove); len(leaving) > 0 {
		return discovery.Response{Outcome: discovery.Scaling, Reason: p.progress(leaving)}
	}
	return discovery.Response{Outcome: discovery.Scaled}
}

// submit stops at the first error. The next request continues from there.
func (p *Admission) submit(by admin.Caller, steps discovery.ScaleSteps) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), scaleTimeout)
	defer cancel()
	submit := func(action admin.Action) {
		if err == nil {
			err = p.changer.submit(ctx, action.Request)
			p.audit(by, action.Audit, err)
		}
	}
	for _, id := range steps.Keep {
		submit(admin.CancelRemoval{ID: id}.Action())
	}
	for _, id := range steps.Announce {
		submit(admin.AddNode{ID: id, Raft: p.kubernetes.RaftAddress(id)}.Action())
	}
	for _, id := range steps.Remove {
		removal := admin.RemoveNode{ID: id}.Action()
		if p.current.Image().Broker(id) == nil {
			removal.Request = controller.UnregisterBroker{ID: id}
		}
		submit(removal)
	}
	return err
}

func (p *Admission) progress(leaving []int32) string {
	parts := []string{fmt.Sprintf("the nodes %v are leaving", leaving)}
	if plan := p.changer.report.Plan.Load(); plan != nil {
		parts = append(parts, fmt.Sprintf("%d moves with %d MiB are left",
			plan.Running+plan.Waiting, plan.BytesLeft>>20))
		for _, obstacle := range plan.Obstacles {
			parts = append(parts, obstacle.Text)
		}
	}
	return strings.Join(parts, "; ")
}
