package broker

import (
	"crypto/tls"
	"fmt"
	"net"

	"github.com/chronik-go/chronik/actors/coordinator/shares"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login/tlsfiles"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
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
	if err := a.loadAddresses(); err != nil {
		return err
	}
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
	a.options.registry.MustRegister(reconciler.NewCollector(settings.NodeID, a.current, &a.report.plan))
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
	admission := a.peerAdmission(c)
	throttle := a.newReplicationThrottle()
	return &raftactor.Network{
		Peers: a.cluster.peers, Nodes: a.cluster.nodes, Fetches: int(settings.Limits.Catchups),
		Limit: throttle.configured, MoveLimit: throttle.move,
		Server: server.Config{
			Listen: a.options.listen(), Address: address, Self: a.cluster.self, TLS: a.cluster.tls,
			Transport: a.options.Transport, Log: a.options.Log,
			Known: admission.known, Screen: admission.screen, Postpone: admission.postpone,
			Discover: admission.discover, JoinHosts: settings.PeerTLS.JoinHostPatterns(),
			Rate: int(settings.Limits.CatchupRate), CatchUps: int(settings.Limits.Catchups),
			TrustsPosition: a.trustsPosition(), Addresses: admission.addresses, Tunnel: a.tunnelDialer(c).Accept,
			Services: map[link.Service]kit.Address{
				link.ServiceMetadata:   c.Self().Child(nameMetadata),
				link.ServiceLeaders:    c.Self().Child(namePartitions),
				link.ServiceReconciler: c.Self().Child(nameReconciler),
				link.ServiceKafka:      c.Self().Child(nameBrokers),
				link.ServiceAudit:      c.Self().Child(nameAudit),
				link.ServiceExporter:   c.Self().Child(nameExporter),
				link.ServiceRefetch:    c.Self().Child(nameRefetch),
				link.ServicePages:      c.Self().Child(nameAdmin),
				link.ServiceConsole:    c.Self().Child(nameConsole),
				link.ServiceDeadLetter: c.Self().Child(nameShares).Child(shares.DLQWriterName),
				link.ServiceBackup:     a.backupService(c),
				link.ServiceSettings:   a.settingsService(),
				link.ServiceRegistry:   c.Self(),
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

// loadAddresses reads the addresses that the data directory has stored. A node that has joined a cluster and
// is restarted without the setting join gets its Raft listener back.
func (a *Actor) loadAddresses() error {
	settings, dir := &a.options.Config, a.storage.Dir
	stored, err := dir.Addresses()
	if err != nil {
		a.options.Log.Warn().Err(err).Msg("ignoring the stored addresses of the nodes; the metadata has them too")
	}
	a.current.Addresses.Learn("", stored)
	own := stored.Nodes[settings.NodeID]
	joined := len(dir.InitialVoters()) == 0 && len(stored.Nodes) > 1 && own != ""
	if !joined || !settings.Enabled || settings.Bind.Raft != "" {
		return nil
	}
	_, port, _ := net.SplitHostPort(own) // The data directory has checked the address.
	settings.Bind.Raft = ":" + port
	notes, err := settings.Complete()
	if err == nil && settings.Advertise.Raft != own {
		err = fmt.Errorf("this node has joined a cluster with the Raft address %s: start it with --join again, "+
			"or set bind.raft and the advertised addresses", own)
	}
	for _, note := range notes {
		a.options.Log.Warn().Msg(note)
	}
	a.report.static = staticConfigs(*settings)
	return err
}

// publishAdminURL tells joining nodes and the command line where the admin API is.
func (a *Actor) publishAdminURL() {
	scheme := "http://"
	if a.security != nil && a.security.http != nil {
		scheme = "https://"
	}
	a.adminURL.Store(scheme + a.http.String())
}
