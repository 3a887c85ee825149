package broker

import (
	"crypto/tls"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/admin"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/shares"
	"github.com/chronik-go/chronik/internal/tlsfiles"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/secret"
	"github.com/chronik-go/chronik/raftactor/link/server"
)

// cluster has the parts that only a node with peers needs.
type cluster struct {
	self  *link.Self
	peers *link.Peers
	tls   *tls.Config
	nodes []raftactor.Peer // the configured peers, without this node
}

// joinNetwork prepares the links. It does not connect yet.
func (a *Actor) joinNetwork() error {
	settings := a.options.Config
	if settings.Bind.Raft == "" {
		return nil
	}
	one := &cluster{}
	if settings.PeerTLS.Cert != "" {
		reloader, err := a.watchCertificate(tlsfiles.Peers(&settings))
		if err != nil {
			return fmt.Errorf("[peer_tls]: %w", err)
		}
		one.tls = reloader.Server()
	}
	for _, peer := range settings.Peers {
		if peer.ID != settings.NodeID {
			one.nodes = append(one.nodes, raftactor.Peer{Node: peer.ID, Address: peer.Raft})
		}
	}
	one.self = link.NewSelf(link.Hello{
		Node: settings.NodeID, Directory: a.storage.Dir.ID(), Cluster: a.storage.Dir.ClusterID(),
		State: a.state(), Raft: settings.Advertise.Raft, Build: admin.ReadBuild().Version,
		Feature: link.Feature, Instance: kit.Random.Uint64(),
	})
	known, err := secret.Parse(settings.PeerSecret)
	if err != nil {
		return fmt.Errorf("peer_secret: %w", err)
	}
	one.peers = link.NewPeers(one.self, link.Options{
		Secret: known,
		Queue:  int64(settings.Limits.PeerQueue), Silence: settings.Limits.PeerSilence,
		TLS: one.tls, Past: a.storage.Dir, Metrics: a.options.registry, Dial: a.options.dial(),
		Transport: a.options.Transport,
	})
	a.cluster = one
	return nil
}

// state returns the cluster state of the data directory at the start of the node. The metadata actor
// publishes later ones.
func (a *Actor) state() link.State {
	switch dir := a.storage.Dir; {
	case dir.ClusterID() != "":
		return link.Member
	case dir.Fresh():
		return link.Fresh
	default:
		return link.Founded
	}
}

// network returns the network configuration of the Raft host, or nil for a standalone node.
func (a *Actor) network(c *kit.Context) *raftactor.Network {
	if a.cluster == nil {
		return nil
	}
	settings := a.options.Config
	address := settings.Bind.Raft
	if a.raft != nil {
		address = a.raft.String() // the port that peers know
	}
	return &raftactor.Network{
		Peers: a.cluster.peers, Nodes: a.cluster.nodes, Fetches: int(settings.Limits.Catchups),
		Limit: a.replicationThrottle(),
		Server: server.Config{
			Listen: a.options.listen(), Address: address, Self: a.cluster.self, TLS: a.cluster.tls,
			Transport: a.options.Transport, Log: a.options.Log,
			Known: a.known(), Rate: int(settings.Limits.CatchupRate), CatchUps: int(settings.Limits.Catchups),
			TrustsPosition: a.trustsPosition(), Addresses: a.addresses(), Tunnel: a.tunnelDialer(c).Accept,
			Services: map[link.Service]kit.Address{
				link.ServiceMetadata:   c.Self().Child(nameMetadata),
				link.ServiceLeaders:    c.Self().Child(namePartitions),
				link.ServiceReconciler: c.Self().Child(nameReconciler),
				link.ServiceKafka:      c.Self().Child(nameBrokers),
				link.ServiceAudit:      c.Self().Child(nameAudit),
				link.ServiceExporter:   c.Self().Child(nameExporter),
				link.ServicePages:      c.Self().Child(nameAdmin),
				link.ServiceConsole:    c.Self().Child(nameConsole),
				link.ServiceDeadLetter: c.Self().Child(nameShares).Child(shares.DLQWriterName),
				link.ServiceBackup:     a.backupService(c),
				link.ServiceSettings:   a.settingsService(),
			},
		},
	}
}

// trustsPosition returns a function that reports whether an unknown peer may stop this node by remembering a
// later position of this node's data directory. That is allowed only if this node is the sole registered
// broker, and so has no other peer to ask. A forgotten machine must not stop several nodes that were
// restored together, or the last node of a cluster from which that machine was removed.
func (a *Actor) trustsPosition() func(node int32) bool {
	current := a.current
	return func(node int32) bool {
		known := current.Image()
		return len(known.Brokers()) == 1 && !known.Retired(node)
	}
}

// addresses returns a function that lists a node's peer addresses from the configuration and the metadata.
func (a *Actor) addresses() func(node int32) []string {
	peers, current := a.options.Config.Peers, a.current
	return func(node int32) (found []string) {
		for _, peer := range peers {
			if peer.ID == node {
				found = append(found, peer.Raft)
			}
		}
		known := current.Image()
		if broker := known.Broker(node); broker != nil && broker.Raft != "" {
			found = append(found, broker.Raft)
		}
		for _, expected := range known.Expected() {
			if expected.ID == node {
				found = append(found, expected.Raft)
			}
		}
		return found
	}
}

// known returns a function that reports whether a peer may connect, which it may if the configuration or the
// metadata lists it. A node that has joined but has no metadata image yet accepts every peer: its
// configuration may predate the metadata leader, which is the only node that can send it an image.
func (a *Actor) known() func(node int32) bool {
	nodes, current, dir := a.cluster.nodes, a.current, a.storage.Dir
	return func(node int32) bool {
		taken := dir.Incarnation() > 0 && current.Image().ClusterID() == ""
		return taken || slices.ContainsFunc(nodes, func(p raftactor.Peer) bool { return p.Node == node }) ||
			current.Image().Known(node)
	}
}
