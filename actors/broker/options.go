package broker

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/pages"
	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/internal/slogbridge"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Options holds the configuration and the dependencies of a node. Only Config is required, and
// config.Default() is a valid value for it.
type Options struct {
	// Config holds the node's settings. Start and Props complete and validate it.
	Config config.Config
	// Machine sizes the budgets that Config does not set. The zero value is a small machine.
	Machine Machine
	// Name is the name of the node's root actor. The default is "broker".
	Name string
	// Log is the node's logger. The zero value logs nothing.
	Log zerolog.Logger
	// Slog, if set, is the node's logger in the place of Log. See WithSlog.
	Slog *slog.Logger
	// Topics are created before the node is ready, unless they exist. See WithTopic.
	Topics []TopicSpec
	// FS is the file system that holds the data directory. The default is that of the operating system.
	FS vfs.FS
	// SetLogLevel is called when an administrator changes the log level at run time. If it is nil, the level
	// cannot be changed.
	SetLogLevel func(zerolog.Level)
	// OnOpen, if set, is called once before Start returns a node: when the storage is recovered and the ports
	// are bound. A node of a cluster may still wait for its quorum then. OnOpen must not block. Props and Spec
	// ignore it.
	OnOpen func(*Reloader)
	// Recent returns the node's latest log lines, which the HTTP listener shows to administrators. If it is
	// nil, no log is shown.
	Recent func() []byte
	// Metrics is an optional Prometheus registry of the host application. While the node serves, its metrics
	// appear there too, with the label node_id. Nodes with different ids can share a registry. Nodes with
	// the same id need a further label from prometheus.WrapRegistererWith; without it, the later node logs
	// an error and its metrics are left out.
	Metrics prometheus.Registerer
	// Clock provides the time and the timers of the node's actors. The default is the system clock, which
	// can be skewed over HTTP if admin.faults is set. Socket and disk I/O always use the system clock.
	Clock kit.Clock
	// Network opens the node's listeners and its connections to peers. The default is TCP.
	Network Network
	// DialBucket opens the connections to the service of remote.url, below TLS. The default is TCP.
	DialBucket func(ctx context.Context, network, address string) (net.Conn, error)
	// Transport carries the traffic between nodes. The default is gRPC over Network. Simulations replace it.
	// The schema registry then has no HTTP listener, because a simulation cannot have its goroutines.
	Transport Transport
	// SlowSync is the fsync latency above which the WAL writes the next frame while the last one syncs. The
	// default is 500 µs. A negative value always overlaps them, which is useful in simulations, whose disks
	// take no time.
	SlowSync time.Duration
	// Trace, if set, is called on an actor's goroutine right before the actor handles a message. It is for
	// tests.
	Trace func(who kit.Address, message any)
	// Pages creates the web console that the HTTP listener serves. WithConsole sets it to New of
	// actors/console/pages. If it is nil, the node has no console, and the linker leaves the pages out.
	Pages func(*console.Host) console.Pages
	// Principal is who Send, Group, Workers and Client act as at every node, for ACLs, quotas and the audit
	// log. It has the form User:NAME and needs no password. The default is User:ANONYMOUS.
	Principal string
	// Producer configures the producer that serves Send.
	Producer ProducerOptions
	// StartRetryPeriod is how long a node of Props repeats a failed start before its actor fails, so that the
	// host's supervisor decides. The default is 6 minutes, or Producer.Timeout if that is longer. With a
	// negative value, no start is repeated.
	StartRetryPeriod time.Duration
	// Faults injects failures into the node's actors, for tests. If it is nil, fault injection is off unless
	// admin.faults is set.
	Faults *kit.Faults
	// RequestFaults fails, delays or drops the Kafka requests of clients, for tests. Several nodes may share
	// one Set. If it is nil, such faults are off unless admin.faults is set.
	RequestFaults *requestfault.Set

	registry     *prometheus.Registry  // the node's own, behind its /metrics
	onMonitor    func(*health.Monitor) // gets the health monitor once it runs; may be nil
	onOpen       func(*security)       // calls OnOpen; nil without it, and after the call
	needsConsole bool                  // settings that turn the console off are an error

	// throttledCatchups is limits.catchups before it grew with the machine. A sender of moves assumes that the
	// receiver runs as many throttled transfers as it does itself, so the number must not depend on the
	// machine.
	throttledCatchups int32
	walFilesGrow      bool // storage.wal_file_bytes is not set
}

// Network opens a node's listeners (Kafka, HTTP and peer) and dials its peers. The methods have the meaning
// of net.ListenConfig.Listen and net.Dialer.DialContext. memnet.Network implements it without opening any
// port.
type Network interface {
	Listen(ctx context.Context, network, address string) (net.Listener, error)
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Transport replaces gRPC between the nodes of a cluster. It has a dialing side and an accepting side.
type Transport interface {
	link.Transport
	server.Transport
}

// Option sets a field of Options for Props.
type Option func(*Options)

// WithName sets the name of the node's root actor, a child of the actor that the host spawns. The default is
// "broker".
func WithName(name string) Option { return func(o *Options) { o.Name = name } }

// WithLogger sets the node's logger. By default the node logs nothing.
func WithLogger(log zerolog.Logger) Option { return func(o *Options) { o.Log, o.Slog = log, nil } }

// WithSlog makes the node log to log, with its fields as attributes. The handler decides which levels are
// logged, and a line of a disabled level is not built. Of WithLogger and WithSlog, the last one applies.
func WithSlog(log *slog.Logger) Option {
	return func(o *Options) { o.Log, o.Slog = zerolog.Nop(), log }
}

// WithTopic makes sure that a topic exists before the node is ready. configs are Kafka topic configs:
//
//	broker.WithTopic("prices", 6, "cleanup.policy=compact", "segment.ms=3600000")
//
// All nodes of a cluster may declare the same topic, at every start. An existing topic is never changed; a
// difference is logged as a warning. A new topic gets the cluster's default replication factor, and startup
// waits until that many nodes have registered. No ACL is needed. An invalid name, number of partitions or
// config fails the start.
func WithTopic(name string, partitions int, configs ...string) Option {
	topic := TopicSpec{Name: name, Partitions: partitions, Configs: slices.Clone(configs)}
	return func(o *Options) { o.Topics = append(slices.Clip(o.Topics), topic) }
}

// WithConsole serves the web console on the node's HTTP listener, whose address is Ready.Admin. The start
// fails if Bind.Metrics is config.Off or Admin.Console is false.
func WithConsole() Option { return func(o *Options) { o.Pages, o.needsConsole = pages.New, true } }

// WithMetrics registers the node's metrics with a Prometheus registry of the host. See Options.Metrics.
func WithMetrics(registry prometheus.Registerer) Option {
	return func(o *Options) { o.Metrics = registry }
}

// WithClock sets the clock of the node's actors. The default is the system clock.
func WithClock(clock kit.Clock) Option { return func(o *Options) { o.Clock = clock } }

// WithFileSystem keeps the node's data on fs, such as a vfs.Mem, instead of the operating system's file
// system.
func WithFileSystem(fs vfs.FS) Option { return func(o *Options) { o.FS = fs } }

// WithNetwork makes the node listen and dial on network, such as a memnet.Network, instead of TCP.
func WithNetwork(network Network) Option { return func(o *Options) { o.Network = network } }

// WithStartRetryPeriod sets how long a failed start is repeated. See Options.StartRetryPeriod.
func WithStartRetryPeriod(period time.Duration) Option {
	return func(o *Options) { o.StartRetryPeriod = period }
}

// WithFaults lets a test inject failures into the node's actors.
func WithFaults(faults *kit.Faults) Option { return func(o *Options) { o.Faults = faults } }

// WithRequestFaults lets a test fail, delay or drop the Kafka requests that the node serves.
func WithRequestFaults(faults *requestfault.Set) Option {
	return func(o *Options) { o.RequestFaults = faults }
}

// configure completes and checks the configuration.
func (o *Options) configure() error {
	o.bridgeSlog()
	if err := o.checkClients(); err != nil {
		return err
	}
	o.defaultForMemnet()
	if err := o.completeConfig(); err != nil {
		return err
	}
	return o.check()
}

// completeConfig completes Config, and refuses one that lets somebody in unasked.
func (o *Options) completeConfig() error {
	notes, err := o.Config.Complete()
	for _, note := range notes {
		o.Log.Warn().Msg(note)
	}
	if exposures := o.Config.Exposures(); err == nil && len(exposures) > 0 {
		return &config.Error{Problems: exposures}
	}
	return err
}

// check validates the options other than Config.
func (o *Options) check() error {
	switch {
	case o.needsConsole && o.Config.Bind.Metrics == config.Off:
		return errors.New("WithConsole needs the HTTP listener, but Bind.Metrics is off; set it to an address")
	case o.needsConsole && !o.Config.Admin.Console:
		return errors.New("WithConsole asks for the web console, but Admin.Console is false")
	}
	return checkTopics(o.Topics)
}

// bridgeSlog makes Log write to Slog, if that is set.
func (o *Options) bridgeSlog() {
	if o.Slog != nil {
		o.Log = slogbridge.Logger(o.Slog)
	}
}

// defaultForMemnet makes a node on an in-memory network bind the addresses of its own [[peers]] entry. The
// usual wildcard address would collide, because all nodes of such a network share one address space.
// Such a node needs no peer secret, since nothing outside the process reaches it.
func (o *Options) defaultForMemnet() {
	switch o.Network.(type) {
	case *memnet.Network, *memnet.Host:
	default:
		return
	}
	if !o.Config.HasPeerChoice() {
		o.Config.PeerSecret = config.NoPeerSecret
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
	o.bridgeSlog()
	o.sizeBudgets()
	o.Name = cmp.Or(o.Name, "broker")
	if o.FS == nil {
		o.FS = vfs.OS()
	}
	if o.registry == nil {
		o.registry = prometheus.NewRegistry()
	}
	if o.Faults == nil && o.Config.Admin.Faults {
		o.Faults = new(kit.Faults)
	}
	if o.RequestFaults == nil && o.Config.Admin.Faults {
		o.RequestFaults = new(requestfault.Set)
	}
	if o.Clock == nil && o.Config.Admin.Faults {
		o.Clock = kit.NewSetClock(kit.RealClock{})
	}
}

// system returns the configuration of the node's actor system.
func (o *Options) system() kit.SystemConfig {
	return kit.SystemConfig{
		Logger: o.Log, Metrics: o.registry, Trace: o.Trace, Faults: o.Faults, Clock: o.Clock,
		FaultRoot: "broker",
		SlowAfter: max(o.Config.Limits.HoldTime, 0), // unlimited is below 0
		HangAfter: o.Config.Limits.HangTime, Workers: int(o.Config.Limits.Workers),
	}
}

// listen returns the function that opens listeners, or nil for TCP.
func (o *Options) listen() func(ctx context.Context, network, address string) (net.Listener, error) {
	if o.Network == nil {
		return nil
	}
	return o.Network.Listen
}

// dial returns the function that connects to peers, or nil for TCP.
func (o *Options) dial() func(ctx context.Context, network, address string) (net.Conn, error) {
	if o.Network == nil {
		return nil
	}
	return o.Network.DialContext
}
