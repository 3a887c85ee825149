package stage

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console/pages"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
	testnode "github.com/chronik-go/chronik/tests/harness/node"
)

// Admin and its Password are a user who may do everything, where people log in.
const (
	Admin    = "ann"
	Password = "correct horse"
)

// Options say what to start.
type Options struct {
	Logins   bool   // people log in, and may do what ACLs allow
	Issuer   string // is the URL of an OpenID provider for single sign-on, or empty
	Registry bool   // turns the schema registry on
	Log      zerolog.Logger
}

// Stage is a running cluster.
type Stage struct {
	options Options
	network *memnet.Network
	nodes   []*node
}

type node struct {
	settings config.Config
	disk     vfs.FS
	running  *broker.Running // nil while it does not run
	console  string          // HOST:PORT
}

const count = 3

// Start returns when all nodes serve.
func Start(ctx context.Context, options Options) (*Stage, error) {
	s := &Stage{options: options, network: memnet.New()}
	var peers []config.Peer
	for id := int32(1); id <= count; id++ {
		host := fmt.Sprintf("broker-%d", id)
		peers = append(peers, config.Peer{ID: id, Kafka: host + ":9092", Raft: host + ":5001"})
	}
	for _, peer := range peers {
		s.nodes = append(s.nodes, &node{settings: s.settings(peer, peers), disk: vfs.NewMem()})
	}
	errs := make([]error, count)
	var all sync.WaitGroup
	for i := range s.nodes {
		all.Go(func() { errs[i] = s.Run(ctx, i+1) })
	}
	all.Wait()
	if err := errors.Join(errs...); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Stage) settings(peer config.Peer, peers []config.Peer) config.Config {
	c := config.Default()
	c.NodeID, c.Peers, c.DataDir, c.PeerSecret = peer.ID, peers, "data", "all-nodes-are-in-one-process"
	c.Bind.Raft, c.Bind.Metrics = peer.Raft, "127.0.0.1:0"
	c.Storage.WALFileBytes, c.Storage.CheckpointBytes, c.Storage.ReserveBytes = 4<<20, 16<<20, 0
	c.Groups.InitialRebalanceDelay, c.Groups.OffsetsPartitions = 0, 4
	c.Transactions.StatePartitions = 4
	c.Limits.PeerSilence = 2 * time.Second
	c.Admin.Faults, c.Admin.Pprof = true, true
	if s.options.Logins {
		c.Listeners = []config.Listener{{
			Name: "people", Bind: peer.Kafka, Advertise: peer.Kafka, SASL: []string{config.Plain},
		}}
		c.Access.ACLs, c.Access.SuperUsers = true, "User:"+Admin
		c.Access.FirstUser = Admin + ":" + Password
	} else {
		c.Bind.Kafka, c.Advertise.Kafka = peer.Kafka, peer.Kafka
	}
	if s.options.Registry {
		c.Registry.Bind = config.On
	}
	if s.options.Issuer != "" {
		c.Issuers = []config.OAuth{issuerSettings(s.options.Issuer)}
	}
	return c
}

// network has ports for HTTP only.
type network struct{ *memnet.Network }

func (n network) Listen(ctx context.Context, kind, address string) (net.Listener, error) {
	if strings.HasPrefix(address, "127.0.0.1:") {
		return new(net.ListenConfig).Listen(ctx, kind, address)
	}
	return n.Network.Listen(ctx, kind, address)
}

// Run starts a node that does not run, by its number.
func (s *Stage) Run(ctx context.Context, number int) error {
	one := s.nodes[number-1]
	running, err := broker.Start(ctx, broker.Options{
		Config: one.settings, Log: s.options.Log, FS: one.disk, Network: network{s.network}, Pages: pages.New,
	})
	if err != nil {
		return fmt.Errorf("node %d: %w", number, err)
	}
	one.running, one.console = running, running.AdminAddr()
	one.settings.Bind.Metrics = one.console // a browser finds it there again
	return nil
}

// Kill ends a node at once.
func (s *Stage) Kill(number int) error {
	one := s.nodes[number-1]
	if one.running == nil {
		return nil
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel() // it has no time to say goodbye
	_ = one.running.Stop(ctx)
	one.running.System().Shutdown()
	one.running = nil
	return nil
}

// Console returns the address of the console of a node: http://127.0.0.1:12345.
func (s *Stage) Console(number int) string { return "http://" + s.nodes[number-1].console }

// Client returns a Kafka client, of Admin where people log in.
func (s *Stage) Client(more ...kgo.Opt) (*kgo.Client, error) {
	options := []kgo.Opt{
		kgo.Dialer(s.network.DialContext), kgo.AllowAutoTopicCreation(), kgo.ProducerLinger(0),
		kgo.MetadataMinAge(100 * time.Millisecond),
	}
	for _, one := range s.nodes {
		options = append(options, kgo.SeedBrokers(one.settings.Peers[one.settings.NodeID-1].Kafka))
	}
	if s.options.Logins {
		options = append(options, kgo.SASL(plain.Auth{User: Admin, Pass: Password}.AsMechanism()))
	}
	return kgo.NewClient(append(options, more...)...)
}

// Close stops all nodes.
func (s *Stage) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), testnode.Deadline)
	defer cancel()
	var all sync.WaitGroup
	errs := make([]error, len(s.nodes))
	for i, one := range s.nodes {
		if one.running != nil {
			all.Go(func() { errs[i] = one.running.Stop(ctx) })
		}
	}
	all.Wait()
	return errors.Join(errs...)
}
