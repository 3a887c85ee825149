package broker

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/broker/internal/changes"
	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/eventlog"
	"github.com/chronik-go/chronik/actors/ops/policyactor"
	registryserver "github.com/chronik-go/chronik/actors/ops/registry/server"
	"github.com/chronik-go/chronik/actors/partition/disks"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/shard"
)

// forceStopTimeout bounds the teardown of a node that failed to start or to shut down in time.
const forceStopTimeout = 5 * time.Second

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
	phase phase
	err   error // why the node has failed
	node  *resources

	children    children
	startup     startup
	shutdown    controlledShutdown
	maintenance restartMaintenance
	recovery    dataRecovery

	// These outlive a failed attempt to start.
	attempts    *attempts // nil unless the node is one of Props
	callers     callers
	application clientActors
}

// phase is the lifecycle state of the node. A fatal error leads to failed, or to abandoning if a node of
// Props can repeat its start. Stop leads to stopping, or to failed between two attempts.
//
//	phase       the node waits for                                       next
//	pausing     the end of the backoff before an attempt                 opening
//	opening     storage and the further shards                           joining
//	joining     the metadata, its registration, the policy, its topics   electing
//	electing    partition leaders and coordinators, or electionTime      binding
//	binding     the listeners of HTTP and of the schema registry         serving
//	serving     Stop                                                     stopping
//	stopping    the steps of controlledShutdown
//	abandoning  the end of the children of a failed attempt              pausing
//	failed      its owner to stop it; no child is started any more
type phase int

const (
	pausing phase = iota - 1
	opening
	joining
	electing
	binding
	serving
	stopping
	abandoning
	failed
)

func (p phase) isBetween(first, last phase) bool { return first <= p && p <= last }

func (p phase) hasFailed() bool { return p >= abandoning }

// Spec returns the specification for spawning a node in an existing kit.System. options.Config must have
// passed config.Config.Complete. The node calls fail when it hits a fatal error, and the caller should then
// stop it. Most programs use Start or Props instead.
func Spec(system *kit.System, options Options, fail func(error)) kit.Spec {
	options.complete()
	configErr := options.check()
	return spec(options.Log, func() kit.Actor {
		return &Actor{node: newResources(system, options, fail), err: configErr}
	})
}

// spec is like Spec. If create returns an Actor with an error, the node fails with it as soon as it starts.
func spec(log zerolog.Logger, create func() kit.Actor) kit.Spec {
	hang := kit.HangPolicy{Then: kit.Report, Affects: kit.AllCallers, Disk: true}
	return kit.Spec{New: create, Log: &log, Hang: hang}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	if a.phase == pausing && isLeftOver(c.Message()) {
		return
	}
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case nextAttempt:
		a.onNextAttempt(c)
	case storage.Opened:
		a.onStorageOpened(c, m)
	case disks.Opened:
		a.onShardsOpened(c, m)
	case listener.Bound:
		a.onBound(c, m)
	case admin.Opened:
		a.onAdminOpened(c, m)
	case admin.Failed:
		a.onAdminFailed(c, m)
	case registryserver.Bound:
		a.onRegistryBound(c, m)
	case policyactor.Changed:
		a.onPolicyChanged(c, m)
	case link.Incoming:
		a.onRegistryCall(c, m)
	case server.Bound:
		a.onPeersBound(c, m)
	case review:
		a.onReview(c)
	case metadata.ImageChanged:
		a.onImageChanged(c, m)
	case replicamanager.LeadersReady, checkReadiness:
		a.onLeadersReady(c)
	case metadata.Submitted, retryTopic:
		a.onTopicCreation(c)
	case electionOver:
		a.onElectionOver(c)
	case Await:
		a.onAwait(c, m)
	case Send, *kit.HostRequest:
		a.application.onSend(c)
	case describeEndpoint:
		a.onDescribeEndpoint(c, m)
	case Subscribe:
		a.onSubscribe(c, m)
	case Unsubscribe:
		a.callers.onUnsubscribe(c, m)
	case replicamanager.Moved:
		a.onMoved(c, m)
	case Produce, Request, Fetch, Watch, Next, Unwatch:
		a.forward(c, m)
	case kit.Stopping:
		a.onStopping(c)
	case kit.Stopped:
		a.node.close()
	default:
		a.receiveFailure(c)
	}
}

// receiveFailure handles the messages about failures and the recovery from them.
func (a *Actor) receiveFailure(c *kit.Context) {
	switch m := c.Message().(type) {
	case storage.Failed:
		a.onFatal(c, m.Err)
	case *health.RestartError:
		a.onFatal(c, m)
	case metadata.Removed:
		a.onRemoved(c, m)
	case raftactor.DataLost:
		a.onDataLost(c, m)
	case link.Refused:
		a.maybeFail(c, a.recovery.onPeerRefused(c, m, a.phase == serving))
	case link.Down:
		a.node.eventLog.onLinkDown(m, a.node.current.Image().Retired(m.Node), a.node.peers.Leaving(m.Node))
	case link.Up:
		a.node.eventLog.onLinkUp(m)
	case raftactor.Offline:
		a.onMetadataOffline(c, m)
	case raftactor.Online:
		a.onMetadataOnline()
	case kit.ChildFailed:
		a.maybeFail(c, a.children.onFailed(c, m))
	case kit.Terminated:
		a.onTerminated(c, m)
	case rebuild:
		if a.maybeFail(c, a.children.onRebuild(c, m, a.phase.isBetween(joining, serving))); m.name == nameMetadata {
			a.announce(c) // Its predecessor may have failed before it registered the node.
		}
	default:
		a.receiveShutdown(c)
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	a.application.options = a.node.options.Producer
	a.prepare(c)
	if configErr := a.err; configErr != nil {
		a.onFatal(c, finalError{configErr})
		return
	}
	c.Every(time.Second, review{})
	for _, m := range a.attempts.takeSubscribers(c) {
		a.onSubscribe(c, m)
	}
	if length := a.attempts.firstPause(c.Now()); length > 0 {
		a.pause(c, length)
		return
	}
	a.start(c, atOnce)
}

// review is the timer message at which a node that serves follows its recovery and its maintenance.
type review struct{}

func (a *Actor) onReview(c *kit.Context) {
	if a.phase == serving {
		a.recovery.checkRecovered(c)
		a.recovery.checkCopy(c)
		a.recovery.reportLosses(c)
		a.maintenance.maybeEnd(c)
	}
}

// prepare connects new resources to the actor.
func (a *Actor) prepare(c *kit.Context) {
	r := a.node
	r.root = c.Self()
	r.changer = changes.New(r.system, r.report, r.child(nameMetadata), r.child(nameReconciler),
		r.child(namePartitions))
	wake := func() { r.child(nameEvents).Tell(eventlog.Wake{}) }
	r.report.Events = &events.Recorder{Node: r.self, Now: r.system.Now, Wake: wake}
	r.eventLog = nodeEvents{recorder: r.report.Events, process: &eventlog.Process{Began: r.report.Begun}}
	c.OnPublished(r.eventLog.onPublished)
	a.children, a.startup.topics.declared = a.describeChildren(), r.options.Topics
	a.maintenance = restartMaintenance{view: &r.clusterView, report: r.report}
	a.recovery = dataRecovery{view: &r.clusterView, report: r.report, storage: &r.storage}
}

// onStorageOpened opens the further shards, if the node has any.
func (a *Actor) onStorageOpened(c *kit.Context, m storage.Opened) {
	if a.phase != opening {
		return // The node was stopped meanwhile.
	}
	switch err := a.node.storage.setHome(m, &a.node.options); {
	case err != nil:
		a.onFatal(c, err)
	case a.node.storage.layout.Single():
		a.onShardsOpened(c, disks.Opened{Shards: shard.Single(m.Shard)})
	default:
		a.start(c, afterDataDirectory)
	}
}

// onShardsOpened spawns the children that depend on storage.
func (a *Actor) onShardsOpened(c *kit.Context, m disks.Opened) {
	if a.phase != opening {
		return // The node was stopped meanwhile.
	}
	a.node.storage.shards = m.Shards
	dir, process := m.Shards.Home().Dir, a.node.eventLog.process
	process.IsEmpty, process.IsDamaged = dir.Fresh(), dir.Fresh() && dir.Replaced() != ""
	process.IsRetry = a.attempts.noteOpened()
	m.Shards.Assign(image.MetadataGroup, 0, m.Shards.Home())
	a.phase = joining
	if err := a.node.prepare(c); err != nil {
		a.onFatal(c, err)
		return
	}
	a.node.health.Start()
	if onMonitor := a.node.options.onMonitor; onMonitor != nil {
		onMonitor(a.node.health)
	}
	a.node.report.Start(a.node.system.ProgressClock(), a.node.child(nameMetadata))
	a.start(c, afterStorage)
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
		address := a.node.options.Config.Bind.Raft
		a.onFatal(c, fmt.Errorf("listen for peers on %s: %w", address, explainBindError(m.Err)))
		return
	}
	a.node.raft = m.Addr
	a.maybeReportOpen()
}

// onImageChanged stores the cluster id in the data directory when it first becomes known.
func (a *Actor) onImageChanged(c *kit.Context, m metadata.ImageChanged) {
	if id := m.Image.ClusterID(); id != "" && a.node.storage.home.Dir.ClusterID() == "" {
		if err := a.node.storage.home.Dir.JoinCluster(id); err != nil {
			a.onFatal(c, err)
			return
		}
	}
	a.node.shared.Env.Quotas.Refresh()
	a.node.report.NoteImage()
	a.startup.caughtUp = a.startup.caughtUp || m.CaughtUp
	a.maybeElect(c, m.Image)
}

// maybeElect continues the startup once the image has caught up, has this broker registered with its
// endpoints, and has its settings and its topics.
func (a *Actor) maybeElect(c *kit.Context, i *image.Image) {
	isKnown := a.startup.caughtUp && a.startup.settled && a.node.listeners.areRegistered(i)
	if a.phase != joining || !isKnown || !a.startup.topics.ensure(c, i, a.node.self, a.node.report.Static) {
		return
	}
	a.phase = electing
	a.recovery.checkCopy(c)
	a.recovery.reportLosses(c)
	a.applyPolicy(c)
	a.startup.awaitLeaders(c, i)
}

// onLeadersReady starts serving clients once this node's replicas are open, its group and transaction
// coordinators have loaded their logs, the node is a voter of the metadata quorum, and the metadata has
// stored its reports of loss.
//
// Leaders alone are not enough, because other nodes may lead all partitions long before that. A rolling
// restart would then stop the next node too early, and a node with an incomplete data directory would report
// that it is ready just before it fails.
func (a *Actor) onLeadersReady(c *kit.Context) {
	a.startup.readinessCheck.Stop()
	switch r := a.node; {
	case a.phase != electing:
	case opened(r.table) && r.coordinators.checkLoaded() && !r.awaitsPromotion() && a.recovery.reportLosses(c):
		a.serve(c)
	default:
		a.startup.readinessCheck.Set(c, readinessInterval, checkReadiness{})
	}
}

// onElectionOver starts serving clients after electionTime.
func (a *Actor) onElectionOver(c *kit.Context) {
	a.startup.electionDeadline.Stop()
	if a.phase == electing {
		logUnready(c, &a.node.clusterView)
		a.serve(c)
	}
}

// serve opens the Kafka listeners and announces Ready. Ready includes the address of the HTTP listener, so
// serve first waits for that listener. If it cannot be opened, the node does not start. The caller
// checks that the phase is electing or binding.
func (a *Actor) serve(c *kit.Context) {
	a.phase = binding
	if a.node.options.Config.Bind.Metrics != config.Off && a.node.http == nil {
		return // onAdminOpened calls serve again
	}
	a.start(c, afterElections)
	if a.children.named(nameRegistryHTTP).started && a.node.schemas.bound.Load() == nil {
		return // onRegistryBound calls serve again
	}
	a.phase = serving
	a.start(c, whenServing)
	a.children.openListeners(c)
	a.node.listeners.warnIfOpen(c, a.node.policy.State())
	a.node.security.warnOfFirstUser(c)
	if a.node.report.LockedOut() {
		c.Log().Warn().Msg(report.LockedOutWarning)
	}
	a.node.publish(nil)
	a.node.export(c)
	a.clearObstacle(c)
	a.maybeReportOpen()
	a.callers.resumeDialing(c)
	a.callers.answer(a.ready())
	a.callers.notify(a.ready())
}

func (a *Actor) ready() Ready {
	return Ready{Kafka: a.node.listeners.first(), Admin: a.node.http, RegistryURL: a.node.schemas.url()}
}

func (a *Actor) onAdminOpened(c *kit.Context, m admin.Opened) {
	a.node.http = m.Addr
	a.node.report.SetAdminAddress(m.Addr, a.node.security != nil && a.node.security.http != nil)
	a.maybeReportOpen()
	if a.phase == binding {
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

func (a *Actor) onAwait(c *kit.Context, m Await) {
	switch {
	case a.phase == serving:
		m.ReplyTo.Tell(a.ready())
	case a.phase == stopping:
		m.ReplyTo.Tell(Ready{Err: errStopping})
	case a.phase == failed:
		m.ReplyTo.Tell(Ready{Err: a.err})
	default:
		a.callers.waiting = append(a.callers.waiting, m)
		a.hasten(c)
	}
}

// start spawns the children of a stage.
func (a *Actor) start(c *kit.Context, now stage) { a.maybeFail(c, a.children.dueAt(now).spawn(c)) }

// maybeFail calls onFatal unless err is nil.
func (a *Actor) maybeFail(c *kit.Context, err error) {
	if err != nil {
		a.onFatal(c, err)
	}
}

// onFatal marks the node as failed and reports err to the node's owner, who then stops it. Client
// connections are closed, because the log may no longer be trustworthy. The Raft groups stop at once:
// otherwise the node could become the only replica with some data before the owner reacts, although err may
// tell the operator that the data directory can be emptied. A node of Props repeats a failed start instead,
// if the cause can pass.
func (a *Actor) onFatal(c *kit.Context, err error) {
	if a.phase.hasFailed() {
		return
	}
	starting := a.phase < serving
	retries := starting && a.attempts != nil && !a.shutdown.isAsked() && canPass(err)
	if retries && a.attempts.isOverdue(c.Now()) {
		retries = false
		a.attempts.keepSubscribers(c, a.callers.subscribers)
	}
	if final, is := err.(finalError); is {
		err = final.error
	}
	switch {
	case retries:
		if a.attempts.noteObstacle(c.Now(), err) {
			a.logError(c, err, "node cannot start; retrying")
		}
	case !starting && isRemoval(err):
		c.Log().Info().Err(err).Msg("node stops serving clients")
	case !starting:
		a.logError(c, err, "node stops serving clients")
	case a.attempts != nil: // Start returns the error.
		a.logError(c, err, "node cannot start")
	}
	a.phase, a.err = failed, err
	if !retries || a.attempts.failures == 1 {
		a.node.eventLog.recordEnd(err)
	}
	a.node.publish(err)
	if isAlive(c, nameRaft) {
		c.Stop(c.Self().Child(nameRaft))
	}
	a.callers.answer(Ready{Err: err})
	a.callers.notify(Failed{Err: err})
	if retries {
		a.phase = abandoning // maybeStopped calls backOff after the last child.
		a.callers.refuseDialing(notServing("the node cannot start: " + err.Error()))
		a.maybeStopped(c)
		return
	}
	a.reportFailure(c, starting)
	a.callers.resumeDialing(c)
	a.application.abort(c)
	a.children.stopListeners(c)
	a.maybeStopped(c)
}

// reportFailure tells the owner of the node of a fatal error, at once or after a delay.
func (a *Actor) reportFailure(c *kit.Context, starting bool) {
	switch {
	case a.node.changer.Lingers(c.Now()):
		c.After(changes.LingerTime, lingered{})
	case starting && a.attempts != nil:
		a.attempts.hopeless = true
		c.After(refusalTime, lingered{})
	default:
		a.tellOwner()
	}
}

// tellOwner leaves out the host's supervisor if the node was asked to stop, since it would restart the node.
func (a *Actor) tellOwner() {
	if a.attempts == nil || !a.shutdown.isAsked() {
		a.node.fail(a.err)
	}
}

// onMetadataOffline reports that this node is no longer ready. Without its replica of the metadata log it
// serves the topics that it knows but learns of no change.
func (a *Actor) onMetadataOffline(c *kit.Context, m raftactor.Offline) {
	switch {
	case a.phase == serving:
		a.node.publish(fmt.Errorf("the replica of the metadata log is offline: %w", m.Err))
	case a.phase.isBetween(joining, binding) && !m.Transient: // startup might never finish
		a.onFatal(c, fmt.Errorf("the replica of the metadata log cannot be started: %w", m.Err))
	}
}

func (a *Actor) onMetadataOnline() {
	if a.phase == serving {
		a.node.publish(nil)
	}
}

// onDataLost fails a node that has lost some of its data. The remaining data is not touched.
func (a *Actor) onDataLost(c *kit.Context, m raftactor.DataLost) {
	reason := fmt.Sprintf("is incomplete: %v; restore what is missing, or %s; a node of a cluster also copies "+
		"everything from the others if you empty the whole directory", m.Err, storage.SalvageAdvice)
	a.onFatal(c, &datadir.RefusedError{Dir: a.node.storage.home.Dir.Path(""), Reason: reason})
}
