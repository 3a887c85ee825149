package broker

import (
	"cmp"
	"context"
	"net"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Options are the parts and settings of a node. Only Config is required, and kafkaconfig.Default() works.
type Options struct {
	Config config.Config
	Name   string // of the root of the tree; "" for broker
	Log    zerolog.Logger
	FS     vfs.FS // nil: that of the operating system
	// SetLogLevel lets administrators change the log level while the node runs; nil: they cannot.
	SetLogLevel func(zerolog.Level)
	// Recent returns the last lines that the node has logged, for administrators; nil: they are not shown.
	Recent func() []byte
	// Metrics is a registry of the host application that shows the metrics of this node too, with the label
	// node_id, while the node serves; nil: none does. Nodes with different ids can share one. Where two have
	// the same, prometheus.WrapRegistererWith gives each a label more; without, the later one logs an error
	// and is not shown.
	Metrics prometheus.Registerer
	// Clock is that of the actors; nil: the machine's, which a configuration with admin.faults lets calls set
	// wrong. Sockets and disks keep the machine's time.
	Clock   kit.Clock
	Network Network // nil: TCP
	// Transport is how the node speaks with the others, in the place of gRPC over Network. It is for
	// simulations.
	Transport Transport
	// SlowSync is how long syncs of the log must take for it to write on meanwhile: 0 means 500 µs, below 0 it
	// always does. It is for simulations, whose disks take no time.
	SlowSync time.Duration
	// Trace sees each message right before it is handled, in the turn of the actor. It is for tests.
	Trace func(who kit.Address, message any)
	// Pages makes the console that the HTTP listener shows, pages.New; nil: there is none. They stand above this
	// package, since they use the commands, and a program that embeds a node need not have either.
	Pages func(*console.Host) console.Pages
	// Faults makes actors fail on purpose; nil: none, unless the configuration has admin.faults.
	Faults *kit.Faults

	registry *prometheus.Registry // the node's own, behind its /metrics
}

// Network is how a node is reached and reaches others: for Kafka clients, HTTP and the other nodes alike. A
// memnet.Network is one that leaves no port.
type Network interface {
	Listen(ctx context.Context, network, address string) (net.Listener, error)
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Transport connects the nodes of a cluster, in both directions.
type Transport interface {
	link.Transport
	server.Transport
}

// Option changes one of the Options.
type Option func(*Options)

// WithName names the root of the tree, below the actor that the host has spawned.
func WithName(name string) Option { return func(o *Options) { o.Name = name } }

// WithLogger has the node log to a logger; without, it logs nothing.
func WithLogger(log zerolog.Logger) Option { return func(o *Options) { o.Log = log } }

// WithMetrics shows the metrics of the node in a registry of the host.
func WithMetrics(registry prometheus.Registerer) Option {
	return func(o *Options) { o.Metrics = registry }
}

// WithClock gives the actors a clock.
func WithClock(clock kit.Clock) Option { return func(o *Options) { o.Clock = clock } }

// WithFileSystem keeps the data on another file system than the machine's.
func WithFileSystem(fs vfs.FS) Option { return func(o *Options) { o.FS = fs } }

// WithNetwork has the node listen and dial elsewhere than on TCP.
func WithNetwork(network Network) Option { return func(o *Options) { o.Network = network } }

// WithFaults lets a test make actors of the node fail.
func WithFaults(faults *kit.Faults) Option { return func(o *Options) { o.Faults = faults } }

// configure completes and checks the configuration.
func (o *Options) configure() error {
	o.settle()
	notes, err := o.Config.Complete()
	for _, note := range notes {
		o.Log.Warn().Msg(note)
	}
	return err
}

// settle has a node of a cluster in memory listen at the addresses that its peers know: there are no machines
// that would keep the same port of two nodes apart.
func (o *Options) settle() {
	switch o.Network.(type) {
	case *memnet.Network, *memnet.Host:
	default:
		return
	}
	for _, peer := range o.Config.Peers {
		if peer.ID == o.Config.NodeID {
			if len(o.Config.Listeners) == 0 {
				o.Config.Bind.Kafka = cmp.Or(o.Config.Bind.Kafka, peer.Kafka)
			}
			o.Config.Bind.Raft = cmp.Or(o.Config.Bind.Raft, peer.Raft)
		}
	}
}

// complete fills in the defaults.
func (o *Options) complete() {
	if o.Name == "" {
		o.Name = "broker"
	}
	if o.FS == nil {
		o.FS = vfs.OS()
	}
	if o.registry == nil {
		o.registry = prometheus.NewRegistry()
	}
	if o.Faults == nil && o.Config.Admin.Faults {
		o.Faults = new(kit.Faults)
	}
	if o.Clock == nil && o.Config.Admin.Faults {
		o.Clock = kit.NewSetClock(kit.RealClock{})
	}
}

// formerPackages has the packages whose messages people may know by an earlier name, from faults that they
// inject.
var formerPackages = map[string]string{
	"coordinatorkit": "coordinators", "groupactor": "consumers", "interbroker": "brokers", "produce": "write",
	"replicamanager": "partitions",
	"remotefetch":    "recall", "sharepartition": "handout", "deadletter": "letters",
}

// system returns the actor system of the node.
func (o *Options) system() kit.SystemConfig {
	return kit.SystemConfig{
		Logger: o.Log, Metrics: o.registry, Trace: o.Trace, Faults: o.Faults, Clock: o.Clock,
		FormerPackages: formerPackages,
		SlowAfter:      max(o.Config.Limits.HoldTime, 0), // unlimited is below 0
	}
}

// listen is how the node's listeners open their addresses; nil: as they do by themselves.
func (o *Options) listen() func(ctx context.Context, network, address string) (net.Listener, error) {
	if o.Network == nil {
		return nil
	}
	return o.Network.Listen
}

// dial is how the node reaches others; nil: as links do by themselves.
func (o *Options) dial() func(ctx context.Context, network, address string) (net.Conn, error) {
	if o.Network == nil {
		return nil
	}
	return o.Network.DialContext
}
