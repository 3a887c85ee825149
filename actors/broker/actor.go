package broker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	registryserver "github.com/chronik-go/chronik/actors/ops/registry/server"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/actors/request/telemetry"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/datadir"
)

// The names of the child actors. actors/doc.go draws the supervision tree.
const (
	nameStorage      = "storage"
	nameRaft         = "raft"
	nameMetadata     = "metadata"
	namePartitions   = "partitions"
	nameBrokers      = "brokers"
	nameAudit        = audit.Name
	nameGroups       = "groups"
	nameTransactions = "transactions"
	nameLocal        = "local"
	nameAdmin        = "admin"
	nameReconciler   = "reconciler"
	nameExporter     = "exporter"
	nameTelemetry    = "telemetry"
	nameConsole      = "console"
	nameHistory      = "history"
	nameTunnel       = "tunnel"
	nameShares       = "shares"
)

const (
	// forceStopTimeout bounds the teardown of a node that failed to start or to shut down in time.
	forceStopTimeout = 5 * time.Second
	// electionTime bounds how long startup waits for the partitions to elect leaders.
	electionTime = 5 * time.Second
	// maxNamed bounds how many leaderless partitions a warning lists.
	maxNamed = 10
)

var (
	// errStopping is the reply to Await during shutdown.
	errStopping = errors.New("the node is stopping")
	// errNotYet and errNotServing fail requests that arrive before the node serves, or after it has stopped
	// serving.
	errNotYet     = notServing("the node is starting; ask again after Ready")
	errNotServing = notServing("the node has stopped serving")
)

// notServing is an error that wraps kit.ErrStopped and has a more specific message.
type notServing string

// Error implements error.
func (e notServing) Error() string { return string(e) }

// Unwrap returns kit.ErrStopped, which callers check for with errors.Is.
func (e notServing) Unwrap() error { return kit.ErrStopped }

// Actor is the root of a node's supervision tree. Start, Props and Spec create it. The package comment lists
// its children and messages.
type Actor struct {
	system  *kit.System
	options Options
	fail    func(error) // tells the owner of the node that it has to stop

	report    *report
	phase     phase
	storage   storage.Opened
	current   *metadata.Current
	table     *partition.Table
	leaders   *partition.Leaders
	loaded    map[string]*coordinatorkit.Loaded // by the coordinators' internal topic
	lost      *raftactor.OfflineReplicas
	shared    *conn.Shared
	groups    *groupactor.Metrics
	clients   *telemetry.Metrics
	otlp      telemetry.Collector
	cluster   *cluster // the other nodes; nil for a cluster of one
	handles   *partition.Options
	refetch   kit.Spec
	remote    *remote        // nil: the node has no bucket
	listeners kafkaListeners // the Kafka listeners
	security  *security

	schemas           *schemaRegistry // nil if the schema registry is off
	servesRegistryLog bool            // The actor registrylog has been spawned.

	adminAccess admin.Access // outlives an HTTP listener that is rebuilt
	adminURL    atomic.Value // a string, once the HTTP listener is bound

	pages    console.Pages // nil without a console
	http     net.Addr
	raft     net.Addr // address of the peer listener; nil until it is bound
	sockets  int      // file descriptors available for client connections
	memory   memory   // memory limits of the children
	waiting  []Await
	unexport func() // removes the metrics from the host's registry; nil if they are not in it
	restarts map[string]*kit.Restarts
	raftDown bool // the Raft host has failed and has not terminated yet
	caughtUp bool // the image has everything committed before this start
	electing bool // startup has begun to wait for partition leaders
	elected  bool // that wait has ended
	creation topicCreation
	stopping *Stop
	draining bool // controlled shutdown has not reached its last step
	err      error

	checksMaintenance bool // a checkMaintenance is scheduled

	undrained   []string // the listeners' actors that have not replied to Drain
	application clientActors
	dialing     []describeEndpoint // wait for the end of the startup

	stopWaiters []kit.Address // callers of any further Stop
	subscribers []Subscribe
	notified    bool // the subscribers have been sent Stopped
}

// phase is the lifecycle state of the node.
//
//	opening     storage opens                     → joining, failed
//	joining     groups start, the broker registers → serving, failed
//	serving     requests are served               → stopping, failed
//	stopping    controlled shutdown
//	failed      the error has been reported; no child is started any more
type phase int

const (
	opening phase = iota
	joining
	serving
	stopping
	failed
)

// Spec returns the specification for spawning a node in an existing kit.System. options.Config must have
// passed config.Config.Complete. The node calls fail when it hits a fatal error, and the caller should then
// stop it. Most programs use Start or Props instead.
func Spec(system *kit.System, options Options, fail func(error)) kit.Spec {
	options.complete()
	return spec(system, options, fail, options.check())
}

// spec is like Spec. If configErr is not nil, the node fails with that error as soon as it starts.
func spec(system *kit.System, options Options, fail func(error), configErr error) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			a := &Actor{
				system: system, options: options, fail: fail, err: configErr,
				current: metadata.NewCurrent(), table: partition.NewTable(), leaders: partition.NewLeaders(),
				loaded: map[string]*coordinatorkit.Loaded{
					image.OffsetsTopic: {}, image.TransactionsTopic: {},
				},
				lost: new(raftactor.OfflineReplicas), listeners: newKafkaListeners(&options.Config),
				restarts: map[string]*kit.Restarts{}, application: clientActors{options: options.Producer},
			}
			a.report = &report{
				node: options.Config.NodeID, begun: system.Now(), current: a.current, table: a.table,
				leaders: a.leaders, static: staticConfigs(options.Config), now: system.Now, tree: system.Tree,
				needsPasswords: options.Config.NeedsPasswords(),
			}
			a.report.removal.left, a.report.removal.complete = context.WithCancel(context.Background())
			a.report.settings.set(options.Config.NodeID, sharedSettingsOf(&options.Config))
			a.report.state.Store(&reported{notReady: errStarting})
			return a
		},
		Log: &options.Log,
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case storage.Opened:
		a.onStorageOpened(c, m)
	case storage.Failed:
		a.onFatal(c, m.Err)
	case listener.Bound:
		a.onBound(c, m)
	case admin.Opened:
		a.onAdminOpened(c, m)
	case admin.Failed:
		a.onAdminFailed(c, m)
	case registryserver.Bound:
		a.onRegistryBound(c, m)
	case link.Incoming:
		a.onRegistryCall(c, m)
	case server.Bound:
		a.onPeersBound(c, m)
	case metadata.Removed:
		a.onRemoved(c, m)
	case raftactor.DataLost:
		a.onDataLost(c, m)
	case link.Up, link.Returned, askSettings:
		a.compareSettings(c)
	case link.Refused:
		a.onPeerRefused(c, m)
	case raftactor.Offline:
		a.onMetadataOffline(c, m)
	case metadata.ImageChanged:
		a.onImageChanged(c, m)
	case replicamanager.LeadersReady, checkReadiness:
		a.onLeadersReady(c)
	case metadata.Submitted, retryTopic:
		a.onTopicCreation(c)
	case electionOver:
		a.onElectionOver(c)
	case Await:
		a.onAwait(m)
	case kit.ChildFailed:
		a.onChildFailed(c, m)
	case kit.Terminated:
		a.onTerminated(c, m)
	case rebuild:
		a.onRebuild(c, m)
	case Send, *kit.HostRequest:
		a.application.onSend(c)
	case describeEndpoint:
		a.onDescribeEndpoint(c, m)
	case Subscribe:
		a.onSubscribe(c, m)
	case Unsubscribe:
		a.onUnsubscribe(c, m)
	case replicamanager.Moved:
		a.onMoved(c, m)
	case Produce, Request, Fetch, Watch, Next, Unwatch:
		a.forward(c, m)
	case kit.Stopping:
		a.onStopping(c)
	case kit.Stopped:
		a.closeRemote()
	default:
		a.receiveShutdown(c)
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	if configErr := a.err; configErr != nil {
		a.onFatal(c, configErr)
		return
	}
	a.spawn(c, nameStorage)
}

// onStorageOpened spawns all other children, which depend on storage.
func (a *Actor) onStorageOpened(c *kit.Context, m storage.Opened) {
	a.storage = m
	a.phase = joining
	if err := a.prepare(c); err != nil {
		a.onFatal(c, err)
		return
	}
	if a.cluster != nil {
		a.report.peers.Store(a.cluster.peers)
	}
	children := []string{
		nameRaft, nameMetadata, nameAudit, namePartitions, nameBrokers, nameGroups, nameTransactions, nameExporter,
		nameTelemetry, nameShares, nameRefetch,
	}
	if a.cluster != nil {
		children = append(children, nameReconciler)
	}
	children = append(children, a.remoteChildren()...)
	children = slices.Concat(children, a.listeners.names(), []string{nameLocal, nameConsole, nameAdmin})
	for _, name := range children {
		if a.spawn(c, name); a.phase == failed {
			return
		}
	}
	a.subscribe(c, nameRaft)
	a.subscribe(c, nameMetadata)
}

// subscribe subscribes the broker to the events of a newly spawned child.
func (a *Actor) subscribe(c *kit.Context, name string) {
	switch name {
	case nameMetadata:
		c.Self().Child(name).Tell(metadata.Subscribe{Who: c.Self()})
	case nameRaft:
		c.Self().Child(name).Tell(raftactor.Subscribe{Who: c.Self()})
	}
}

// explainBindError adds the likely cause to an error from binding an address, if the cause is known.
func explainBindError(err error) error {
	var unknown *net.DNSError
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("%w; another process uses the port", err)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("%w; this machine has no such address", err)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("%w; ports below 1024 are for root", err)
	case errors.As(err, &unknown):
		return fmt.Errorf("%w; the host name has to belong to this machine", err)
	}
	return err
}

// onPeersBound records the address of the peer listener. A failure to bind it is fatal.
func (a *Actor) onPeersBound(c *kit.Context, m server.Bound) {
	if m.Err != nil {
		a.onFatal(c, fmt.Errorf("listen for peers on %s: %w", a.options.Config.Bind.Raft, explainBindError(m.Err)))
		return
	}
	a.raft = m.Addr
}

// onImageChanged stores the cluster id in the data directory when it first becomes known. Startup continues
// once the metadata image has caught up and has this broker registered with its endpoints.
func (a *Actor) onImageChanged(c *kit.Context, m metadata.ImageChanged) {
	if id := m.Image.ClusterID(); id != "" && a.storage.Dir.ClusterID() == "" {
		if err := a.storage.Dir.JoinCluster(id); err != nil {
			a.onFatal(c, err)
			return
		}
	}
	a.shared.Env.Quotas.Refresh()
	a.watchMaintenance(c)
	a.caughtUp = a.caughtUp || m.CaughtUp
	known := registered(m.Image, a.options.Config.NodeID, a.endpoints())
	if a.phase != joining || !a.caughtUp || !known || a.electing || !a.ensureTopics(c, m.Image) {
		return
	}
	a.electing = true
	a.awaitLeaders(c, m.Image)
}

// awaitLeaders keeps clients in the backlog until the existing partitions have leaders: a client that comes
// too early gets an error, and many wait seconds before they retry. The wait is limited, since a single
// partition that cannot start must not keep the others from serving.
func (a *Actor) awaitLeaders(c *kit.Context, i *image.Image) {
	ask := replicamanager.AwaitLeaders{Last: i.NextGroup() - 1, ReplyTo: c.Self()}
	for topic := range i.Topics() {
		ask.Topics = append(ask.Topics, topic.ID)
	}
	c.After(electionTime, electionOver{})
	c.Self().Child(namePartitions).Tell(ask)
}

// onElectionOver starts serving clients after electionTime, and logs what startup was still waiting for.
func (a *Actor) onElectionOver(c *kit.Context) {
	if a.phase != joining || a.elected {
		return
	}
	var missing []string
	for topic := range a.current.Image().Topics() {
		for _, p := range topic.Partitions {
			if l := a.leaders.Of(p.Group); !l.Ready {
				known := fmt.Sprintf("%s-%d (node %d, epoch %d)", topic.Name, p.Index, l.Node, l.Epoch)
				missing = append(missing, known)
			}
		}
	}
	switch {
	case len(missing) > 0:
		c.Log().Warn().Int("partitions", len(missing)).Strs("first", missing[:min(len(missing), maxNamed)]).
			Dur("waited", electionTime).Msg("serving clients before all partitions have a leader")
	case a.awaitsPromotion():
		c.Log().Warn().Dur("waited", electionTime).Msg("serving clients before this node votes on the metadata")
	default:
		c.Log().Info().Dur("waited", electionTime).
			Msg("serving clients while groups and transactions are being read")
	}
	a.serve(c)
}

// serve opens the Kafka listeners and announces Ready. Ready includes the address of the HTTP listener, so
// serve first waits for that listener. If it cannot be opened, the node does not start.
func (a *Actor) serve(c *kit.Context) {
	if a.phase != joining {
		return
	}
	a.elected = true
	if a.options.Config.Bind.Metrics != config.Off && a.http == nil {
		return // onAdminOpened calls serve again
	}
	if !a.startRegistry(c) {
		return // onRegistryBound calls serve again
	}
	a.phase = serving
	if a.keepsHistory() {
		a.spawn(c, nameHistory) // Any earlier, the replay of the metadata would look like new events.
	}
	a.tellListeners(c, listener.Open{})
	a.warnOfOpenListeners(c)
	a.warnOfFirstUser(c)
	if a.report.lockedOut() {
		c.Log().Warn().Msg(lockedOutWarning)
	}
	a.publish(nil)
	a.export(c)
	a.resumeDialing(c)
	a.answer(a.ready())
	a.notify(a.ready())
}

func (a *Actor) ready() Ready {
	return Ready{Kafka: a.listeners.first(), Admin: a.http, RegistryURL: a.schemas.url()}
}

// export registers the node's metrics with the host's registry. A failure is only logged.
func (a *Actor) export(c *kit.Context) {
	if a.options.Metrics == nil {
		return
	}
	end, err := export(a.options.registry, a.options.Metrics, a.options.Config.NodeID)
	if err != nil {
		c.Log().Error().Err(err).Msg("cannot register this node's metrics with the given registry")
	}
	a.unexport = end
}

func (a *Actor) onAdminOpened(c *kit.Context, m admin.Opened) {
	a.http = m.Addr
	a.publishAdminURL()
	if a.elected {
		a.serve(c)
	}
}

// onAdminFailed handles a failure of the HTTP listener. It is fatal during startup, and only logged later.
func (a *Actor) onAdminFailed(c *kit.Context, m admin.Failed) {
	if a.phase < serving {
		a.onFatal(c, m.Err)
		return
	}
	c.Log().Error().Err(m.Err).Msg("HTTP listener is off until the node restarts")
}

func (a *Actor) onAwait(m Await) {
	switch a.phase {
	case serving:
		m.ReplyTo.Tell(a.ready())
	case stopping:
		m.ReplyTo.Tell(Ready{Err: errStopping})
	case failed:
		m.ReplyTo.Tell(Ready{Err: a.err})
	default:
		a.waiting = append(a.waiting, m)
	}
}

func (a *Actor) answer(ready Ready) {
	for _, m := range a.waiting {
		m.ReplyTo.Tell(ready)
	}
	a.waiting = nil
}

// onFatal marks the node as failed and reports err to the node's owner, who then stops it. Client
// connections are closed, because the log may no longer be trustworthy. The Raft groups stop at once:
// otherwise the node could become the only replica with some data before the owner reacts, although err may
// tell the operator that the data directory can be emptied.
func (a *Actor) onFatal(c *kit.Context, err error) {
	if a.phase == failed {
		return
	}
	if a.phase >= serving {
		c.Log().Error().Err(err).Msg("node stops serving clients")
	}
	a.phase, a.err = failed, err
	a.publish(err)
	if a.alive(c, nameRaft) {
		c.Stop(c.Self().Child(nameRaft))
	}
	a.answer(Ready{Err: err})
	a.notify(Failed{Err: err})
	if a.report.removal.lingers(c.Now()) {
		c.After(lingerTime, lingered{})
	} else {
		a.fail(err)
	}
	a.resumeDialing(c)
	a.application.abort(c)
	a.stopListeners(c)
	a.maybeStopped(c)
}

// onMetadataOffline reports that this node is no longer ready. Without its replica of the metadata log it
// serves the topics that it knows but learns of no change; an operator or supervisor may restart it.
func (a *Actor) onMetadataOffline(c *kit.Context, m raftactor.Offline) {
	switch a.phase {
	case serving:
		a.publish(fmt.Errorf("the replica of the metadata log is offline: %w", m.Err))
	case joining: // startup would never finish
		a.onFatal(c, fmt.Errorf("the replica of the metadata log cannot be started: %w", m.Err))
	}
}

// onPeerRefused stops a node whose data directory is an older copy than one that a peer has seen. Other
// refusals may be the fault of the peer.
func (a *Actor) onPeerRefused(c *kit.Context, m link.Refused) {
	if refused, is := errors.AsType[*datadir.RefusedError](m.Err); is {
		a.onFatal(c, refused)
	}
}

// onDataLost fails a node that has lost some of its data. The remaining data is not touched.
func (a *Actor) onDataLost(c *kit.Context, m raftactor.DataLost) {
	reason := fmt.Sprintf("is incomplete: %v; restore what is missing, or empty the whole directory: then a "+
		"node of a cluster copies everything from the others, and a single node starts empty", m.Err)
	a.onFatal(c, &datadir.RefusedError{Dir: a.storage.Dir.Path(""), Reason: reason})
}

// publish updates the readiness and the other state that the HTTP listener reports.
func (a *Actor) publish(notReady error) {
	now := &reported{notReady: notReady}
	if endpoints := a.listeners.endpoints(); len(endpoints) > 0 {
		now.kafka = net.JoinHostPort(endpoints[0].Host, strconv.Itoa(int(endpoints[0].Port)))
	}
	if a.shared != nil {
		metrics := a.shared.Metrics
		now.connections, now.listConns, now.traffic = metrics.Open, metrics.Connections, metrics.Traffic
	}
	if a.security != nil {
		now.certMonitors = a.security.certMonitors
	}
	a.report.state.Store(now)
}
