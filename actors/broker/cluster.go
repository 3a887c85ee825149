package broker

import (
	"fmt"
	"net"

	"github.com/chronik-go/chronik/actors/broker/internal/changes"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login/tlsfiles"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/secret"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage/datadir"
)

// joinNetwork prepares the links. It does not connect yet.
func (r *resources) joinNetwork() (err error) {
	if err := r.loadAddresses(); err != nil {
		return err
	}
	settings := r.options.Config
	if settings.Bind.Raft == "" {
		return nil
	}
	if settings.PeerTLS.Cert != "" {
		if r.security.peer, err = r.security.serverTLS(tlsfiles.Peers(&settings)); err != nil {
			return fmt.Errorf("[peer_tls]: %w", err)
		}
	}
	self := link.NewSelf(link.Hello{
		Node: settings.NodeID, Directory: r.storage.home.Dir.ID(), Cluster: r.storage.home.Dir.ClusterID(),
		State: linkState(r.storage.home.Dir), Raft: settings.Advertise.Raft, Build: admin.ReadBuild().Version,
		Feature: link.Feature, Instance: kit.Random.Uint64(),
	})
	known, err := secret.Parse(settings.PeerSecret)
	if err != nil {
		return fmt.Errorf("peer_secret: %w", err)
	}
	r.options.registry.MustRegister(reconciler.NewCollector(settings.NodeID, r.current, &r.report.Plan))
	r.peers = link.NewPeers(self, link.Options{
		Secret: known, Connections: int(settings.Limits.PeerConnections),
		Queue: int64(settings.Limits.PeerQueue), Silence: settings.Limits.PeerSilence,
		TLS: r.security.peer, Past: r.storage.home.Dir, Metrics: r.options.registry, Dial: r.options.dial(),
		Transport: r.options.Transport, Health: r.health.Beat, AllowPlaintext: settings.PeerTLS.AllowPlaintext,
	})
	return nil
}

// linkState returns the cluster state of the data directory at the start of the node. The metadata actor
// publishes later ones.
func linkState(dir *datadir.Dir) link.State {
	switch {
	case dir.ClusterID() != "":
		return link.Member
	case dir.Fresh():
		return link.Fresh
	default:
		return link.Founded
	}
}

// network returns the network configuration of the Raft host, or nil for a standalone node.
func (r *resources) network(services map[link.Service]kit.Address) *raftactor.Network {
	if r.peers == nil {
		return nil
	}
	settings := r.options.Config
	address := settings.Bind.Raft
	if r.raft != nil {
		address = r.raft.String() // the port that peers know
	}
	var others []raftactor.Peer
	for _, peer := range settings.Peers {
		if peer.ID != settings.NodeID {
			others = append(others, raftactor.Peer{Node: peer.ID, Address: peer.Raft})
		}
	}
	admission := changes.NewAdmission(r.changer, &settings, r.storage.home.Dir, r.shared.Env.Audit)
	throttle := r.newReplicationThrottle()
	return &raftactor.Network{
		Peers: r.peers, Nodes: others, Fetches: int(settings.Limits.Catchups),
		ThrottledFetches: int(throttle.slots), Limit: throttle.configured, MoveLimit: throttle.move,
		Server: server.Config{
			Listen: r.options.listen(), Address: address, Self: r.peers.Self(), TLS: r.security.peer,
			Transport: r.options.Transport, Log: r.options.Log,
			Known: admission.Known, Screen: admission.Screen, Postpone: admission.Postpone,
			OnRefusal: r.report.NoteRefusal,
			Discover:  admission.Discover, JoinHosts: settings.PeerTLS.JoinHostPatterns(),
			Rate: int(settings.Limits.CatchupRate), CatchUps: int(settings.Limits.Catchups),
			TrustsPosition: admission.TrustsPosition, Addresses: admission.Addresses,
			Tunnel: r.tunnelDialer().Accept, Services: services,
		},
	}
}

// loadAddresses reads the addresses that the data directory has stored. A node that has joined a cluster and
// is restarted without the setting join gets its Raft listener back.
func (r *resources) loadAddresses() error {
	settings, dir := &r.options.Config, r.storage.home.Dir
	stored, err := dir.Addresses()
	if err != nil {
		r.options.Log.Warn().Err(err).Msg("ignoring the stored addresses of the nodes; the metadata has them too")
	}
	r.current.Addresses.Learn("", stored)
	own := stored.Nodes[settings.NodeID]
	joined := len(dir.InitialVoters()) == 0 && len(stored.Nodes) > 1 && own != ""
	if !joined || !settings.Enabled || settings.Bind.Raft != "" {
		return nil
	}
	_, port, _ := net.SplitHostPort(own) // The data directory has checked the address.
	settings.Bind.Raft = ":" + port
	if config.IsLoopback(own) { // The other nodes may know it as localhost or as 127.0.0.1.
		settings.Advertise.Raft = own
	}
	err = r.options.completeConfig()
	if err == nil && settings.Advertise.Raft != own {
		err = fmt.Errorf("this node has joined a cluster with the Raft address %s: start it with --join again, "+
			"or set bind.raft and the advertised addresses", own)
	}
	r.report.Static = staticConfigs(*settings)
	return err
}
