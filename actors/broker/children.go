package broker

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/coordinator/shares"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/policyactor"
	"github.com/chronik-go/chronik/actors/request/telemetry"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/link"
)

// The names of the child actors. actors/doc.go draws the supervision tree.
const (
	nameStorage      = "storage"
	nameDisks        = "disks"
	nameRaft         = "raft"
	nameMetadata     = "metadata"
	namePartitions   = "partitions"
	nameBrokers      = "brokers"
	namePolicy       = "policy"
	nameAudit        = audit.Name
	nameEvents       = "events"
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
	nameRefetch      = "refetch"
	nameTier         = "tier"
	nameRemoteFetch  = "recall"
	nameBackup       = "backup"
	nameMirrors      = "mirrors"
	nameRegistry     = "registry"
	nameRegistryLog  = "registrylog"
	nameRegistryHTTP = "registryhttp"
)

// child is a row of the table in describeChildren.
type child struct {
	name    string
	spec    func() kit.Spec
	trySpec func() (kit.Spec, error) // in place of spec; an error is fatal to the node
	only    func() bool              // reports whether this node has the child; nil: every node has it

	start   stage // The children of one stage start in the order of the table.
	stop    int   // Lower numbers stop first: each child before those that it sends requests to.
	poison  bool  // The child handles the messages in its mailbox before it stops.
	restart restartPolicy

	service   link.Service // the calls of other nodes that the child answers, if any
	via       kit.Address  // receives those calls in place of the child, if it is set
	subscribe any          // the message that subscribes the broker to the child's events
	kafka     bool         // The child accepts Kafka connections, but only while the node serves.
	drainAs   string       // its unique name in listener.Drain, if a controlled shutdown drains it

	started  bool // The child has been spawned, and the policy has not closed it since.
	failing  bool // The Raft host has failed, and has not terminated yet.
	restarts *kit.Restarts
	backoff  kit.Reminder
}

// stage is the step of the startup at which a child is first spawned.
type stage int

const (
	atOnce             stage = iota - 2
	afterDataDirectory       // Only a node with further shards has this stage.
	afterStorage             // the default
	afterElections           // The metadata has caught up, so the image lacks no topic and no ACL.
	whenServing              // The replay of the metadata is over, and cannot look like new events.
)

// restartPolicy says what follows the failure of a child.
type restartPolicy int

const (
	withBackoff restartPolicy = iota // the default; more than ten failures in a minute are fatal to the node
	withRaft                         // the same, and the child restarts with the host of its Raft groups
	never                            // a failure is fatal to the node
)

// describeChildren returns the table of the children. It lacks only the producer, which belongs to
// clientActors because a Remote has one too.
func (a *Actor) describeChildren() children {
	r, settings := a.node, &a.node.options.Config
	hasRegistry := func() bool { return r.schemas != nil }
	table := children{
		{name: nameStorage, stop: 29, spec: r.storageSpec, start: atOnce, restart: never},
		{name: nameDisks, stop: 28, spec: r.disksSpec, start: afterDataDirectory, restart: never},
		{name: nameRaft, stop: 25, spec: func() kit.Spec { return r.raftSpec(a.services()) },
			subscribe: raftactor.Subscribe{Who: r.root}},
		{name: nameMetadata, stop: 24, trySpec: r.metadataSpec, restart: withRaft, service: link.ServiceMetadata,
			subscribe: metadata.Subscribe{Who: r.root}},
		// The audit events in the mailbox exist nowhere else.
		{name: nameAudit, stop: 26, spec: r.auditSpec, poison: true, service: link.ServiceAudit},
		{name: nameEvents, stop: 27, spec: r.eventLogSpec, service: link.ServiceEvents},
		{name: namePartitions, stop: 23, spec: r.partitionsSpec, restart: withRaft, service: link.ServiceLeaders},
		{name: nameBrokers, stop: 17, spec: r.brokersSpec, service: link.ServiceKafka},
		{name: namePolicy, stop: 16, spec: r.policySpec},
		{name: nameGroups, stop: 12, spec: r.coordinators.groupsSpec},
		{name: nameTransactions, stop: 13, spec: r.coordinators.transactionsSpec},
		{name: nameExporter, stop: 9, spec: r.exporterSpec, service: link.ServiceExporter},
		{name: nameTelemetry, stop: 10, spec: func() kit.Spec { return telemetry.Spec(r.telemetry) }},
		{name: nameShares, stop: 11, spec: r.sharesSpec,
			service: link.ServiceDeadLetter, via: r.child(nameShares).Child(shares.DLQWriterName)},
		{name: nameRefetch, stop: 18, spec: func() kit.Spec { return r.refetch }, service: link.ServiceRefetch},
		{name: nameReconciler, stop: 19, spec: r.reconcilerSpec, service: link.ServiceReconciler,
			only: r.report.Reconciles},
		{name: nameRemoteFetch, stop: 15, spec: r.remote.fetchSpec, only: r.remote.hasBucket},
		{name: nameTier, stop: 14, spec: r.remote.tierSpec, only: r.remote.hasBucket},
		{name: nameBackup, stop: 8, spec: r.remote.backupSpec, only: r.remote.hasBucket,
			service: link.ServiceBackup, via: r.backupService()},
	}
	for _, l := range r.listeners.all {
		table = append(table, &child{name: listenerPrefix + l.settings.Name, stop: 1,
			spec: func() kit.Spec { return r.listenerSpec(l) }, kafka: true, drainAs: l.settings.Name})
	}
	return append(table, children{
		{name: nameTunnel, stop: 2, spec: func() kit.Spec { return r.tunnelSpec(a.phase != serving) },
			kafka: true, drainAs: image.Inside},
		{name: nameLocal, stop: 3, spec: r.localSpec},
		{name: nameConsole, stop: 5, spec: r.consoleSpec, service: link.ServiceConsole},
		{name: nameAdmin, stop: 4, spec: r.adminSpec, service: link.ServicePages,
			only: func() bool { return settings.Bind.Metrics != config.Off }},
		{name: nameRegistryLog, stop: 22, spec: r.registryLogSpec, start: afterElections, only: hasRegistry,
			service: link.ServiceRegistry, via: r.root}, // onRegistryCall spawns it on any node.
		{name: nameRegistry, stop: 21, spec: r.registrySpec, start: afterElections, only: hasRegistry},
		// A simulation cannot have the goroutines of an HTTP server. No Kafka listener has a space in its name.
		{name: nameRegistryHTTP, stop: 20, spec: r.registryHTTPSpec, start: afterElections,
			only: func() bool { return hasRegistry() && r.options.Transport == nil }, drainAs: "schema registry"},
		{name: nameMirrors, stop: 6, spec: r.mirrorsSpec, start: afterElections, service: link.ServiceMirrors},
		{name: nameHistory, stop: 7, spec: r.historySpec, start: whenServing, only: r.keepsHistory},
	}...)
}

// services returns the addresses that answer the calls of other nodes.
func (a *Actor) services() map[link.Service]kit.Address {
	services := map[link.Service]kit.Address{
		link.ServiceSettings: policyactor.Service(a.node.policy, a.node.current),
		link.ServiceHealth:   a.node.health.Service(),
		link.ServiceFindings: a.node.report.Service(),
	}
	for _, child := range a.children {
		if child.service != 0 {
			services[child.service] = cmp.Or(child.via, a.node.child(child.name))
		}
	}
	services[link.ServiceRelay] = link.Relay(a.node.links(), map[link.Service]kit.Address{
		link.ServiceFindings:   services[link.ServiceFindings],
		link.ServiceKafka:      services[link.ServiceKafka],
		link.ServiceLeaders:    services[link.ServiceLeaders],
		link.ServiceReconciler: services[link.ServiceReconciler],
		link.ServiceExporter:   services[link.ServiceExporter],
	})
	return services
}

// children is the table of a node's children, or a selection of its rows. See also supervision.go.
type children []*child

// named returns nil if no child has the name.
func (table children) named(name string) *child {
	if at := slices.IndexFunc(table, func(c *child) bool { return c.name == name }); at >= 0 {
		return table[at]
	}
	return nil
}

func (table children) filter(keep func(*child) bool) children {
	return slices.DeleteFunc(slices.Clone(table), func(c *child) bool { return !keep(c) })
}

func (table children) inStopOrder() children {
	return slices.SortedStableFunc(slices.Values(table), func(a, b *child) int { return a.stop - b.stop })
}
