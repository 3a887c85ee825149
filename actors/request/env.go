package request

import (
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/actors/registry"
	"github.com/chronik-go/chronik/actors/request/activity"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Env is the state of the broker that handlers use. It is built once and shared by all connections; only the
// results of its functions change. Any goroutine may call them.
type Env struct {
	NodeID        int32
	Image         func() *image.Image // the current metadata image
	Controller    func() int32        // the broker that leads the metadata log, -1 if none is known
	Replicas      *partition.Table    // the partition replicas on this broker
	Leaders       *partition.Leaders  // the leaders of all partitions; nil: only local replicas are known
	Alive         func(int32) bool    // whether a broker is known to run; nil: all are
	Unfit         func(int32) bool    // whether a broker runs, but serves no clients; nil: none does
	OthersStopped func() bool         // whether all missing brokers refuse connections; may be nil
	Returning     func(int32) bool    // whether a broker has just shut down; nil: none has
	Metadata      kit.Address         // actor "metadata"
	Partitions    kit.Address         // actor "partitions"
	Brokers       kit.Address         // actor "brokers": sends Kafka requests to any broker
	Groups        kit.Address         // actor "groups"
	Transactions  kit.Address         // actor "transactions"
	Shares        kit.Address         // actor "shares": routes messages to share-partitions
	Telemetry     kit.Address         // actor "telemetry"
	Disk          Disk
	Quotas        *quota.Manager // the quota manager; nil: no quotas
	Tenants       *quota.Tenants // the usage of the tenants; nil: it is not limited
	Settings      Settings
	Log           zerolog.Logger
	Now           func() time.Time
	Audit         *audit.Recorder // the audit log; nil: auditing is off
	Schemas       *registry.Store // the schema registry; nil: it is off

	// ClusterAccess returns the authorization settings of the cluster. If it is nil, Settings.Access applies.
	ClusterAccess func() *Access

	// ListenersOf returns the listeners of this node whose configuration lists a user. It may be nil.
	ListenersOf func(user string) []string

	// AdminURL returns the URL at which the HTTP listener is bound, or "" if it is off. It may be nil.
	AdminURL func() string
	// RegistryURL returns the URL at which the schema registry is bound, or "" if it is off. It may be nil.
	RegistryURL func() string

	// SetLogLevel changes the log level of the process. It is nil if the broker cannot change the level.
	SetLogLevel func(zerolog.Level)

	// Lost reports whether a broker has given up a replica, even though the broker itself may be reachable.
	// If Lost is nil, no replica counts as lost.
	Lost func(group wal.GroupID, replica uint64) bool

	// Activity has what consumers do on this node. It is nil if that is not recorded.
	Activity *activity.Table
	// Moves has the shards of the node, and the moves between them. It is nil if the node has only Disk.
	Moves *mover.Table
	// Mirrors is the actor mirrors.
	Mirrors kit.Address
	// IsOn reports whether a feature that owns system topics is on.
	IsOn func(systemtopics.Feature) bool

	handover *handover
}

// GuardOf is controller.GuardOf for the features that are on.
func (e *Env) GuardOf(i *image.Image, topic *image.Topic) *systemtopics.Topic {
	return controller.GuardOf(i, topic, e.IsOn)
}

// Disk reports the free space of the node.
type Disk interface {
	// Low reports whether free space is below the reserve on every disk. Produce requests are rejected then.
	Low() bool
	// Describe returns the absolute path of the data directory and the total and free space of its file
	// system. It blocks on the file system.
	Describe() (path string, space vfs.Space, err error)
}

// Settings are the limits for requests, and the broker's own configs.
type Settings struct {
	// RequestTimeout caps the duration of requests other than Produce and Fetch, even if the client asks for
	// a longer timeout.
	RequestTimeout time.Duration
	// ProduceTimeout is the deadline of a Produce request whose own timeout does not apply, because acks is
	// not -1 or the timeout is not positive.
	ProduceTimeout time.Duration
	// FetchMaxBytes caps the record bytes in a fetch response, even if the client asks for more.
	FetchMaxBytes int32
	// Static holds the configs of the broker's configuration file by Kafka's names.
	Static map[string]string
	// Access is the authorization configuration of this broker's own file. Env.Access returns the one in effect.
	Access Access
	// ListenerUsers names the users whose passwords are in the configuration of this broker. It may be nil.
	ListenerUsers func() []string
}

// Access returns the authorization settings that are in effect now. The result must not be changed.
func (e *Env) Access() *Access {
	if e.ClusterAccess != nil {
		return e.ClusterAccess()
	}
	return &e.Settings.Access
}

// Layers returns the config sources of a topic on this broker, from which its effective configs are resolved.
// With a nil topic they yield the broker's configs and the topic defaults.
func (e *Env) Layers(i *image.Image, topic *image.Topic) kafkaconfig.Layers {
	return kafkaconfig.LayersOf(i, e.NodeID, e.Settings.Static, topic)
}

// Timeout converts a client's timeout in milliseconds to a duration between 0 and Settings.RequestTimeout.
func (e *Env) Timeout(clientMillis int32) time.Duration {
	return min(max(time.Duration(clientMillis)*time.Millisecond, 0), e.Settings.RequestTimeout)
}

// IsAlive reports whether a broker is known to run. It is always true for this broker itself.
func (e *Env) IsAlive(broker int32) bool {
	return broker == e.NodeID || e.Alive == nil || e.Alive(broker)
}

// IsReturning reports whether an unreachable broker shut down a moment ago, and is therefore likely to be
// restarting.
func (e *Env) IsReturning(broker int32) bool { return e.Returning != nil && e.Returning(broker) }

// IsOffline reports whether a replica is unavailable: its broker serves no clients or has given it up.
func (e *Env) IsOffline(group wal.GroupID, replica image.ReplicaID) bool {
	return !e.Serves(replica.Broker()) || e.Lost != nil && e.Lost(group, uint64(replica))
}

// Coordinator returns the broker that coordinates a key of an internal topic: the leader of the key's
// partition, partition.NoLeader if the topic does not exist or the leader is unknown.
func (e *Env) Coordinator(topic, key string) int32 {
	kept := e.Image().Topic(topic)
	if kept == nil {
		return partition.NoLeader
	}
	index := coordinatorkit.PartitionOf(key, int32(len(kept.Partitions)))
	p, _ := kept.Partition(index)
	return e.Leadership(p.Group, e.Replicas.Lookup(topic, index)).Node
}

// Leadership returns the leader, leader epoch and ISR of a partition, and never nil. replica is the local
// replica, or nil if there is none. An unreachable leader is reported as NoLeader. A client that was sent to
// it would wait for its timeout, whereas a client without a leader soon refreshes its metadata and finds the
// new one.
//
// An unfit broker is named until another one has taken over. It may not learn of that, so it names itself
// only if it is the whole ISR.
func (e *Env) Leadership(group wal.GroupID, replica *partition.Replica) *partition.Leadership {
	known := e.Leaders.Newest(group, replica, e.NodeID)
	replaceable := known.Node == e.NodeID && len(known.InSync) > 1 && e.IsUnfit(e.NodeID)
	if known.Node == partition.NoLeader || e.IsAlive(known.Node) && !replaceable {
		return known
	}
	return &partition.Leadership{Node: partition.NoLeader, Epoch: known.Epoch}
}

// BrokerClientPrefix and a node id are the Client.ID of a request from a broker.
const BrokerClientPrefix = "broker-"

// Client identifies the sender of a request.
type Client struct {
	ID              string // of the request's header; may be empty
	Host            string // address of the peer
	Listener        string // the listener that the connection came in through
	Software        string // reported by the client with ApiVersions 3+
	SoftwareVersion string
	// Principal identifies the client, by Kafka's type and name. It is empty for the other brokers and for
	// the program that embeds this one, which may do everything.
	Principal string
	// Groups are the groups that the client's OAuth token or directory entry names. The memberships that the
	// cluster stores count in addition.
	Groups acl.Groups
	// Token is true if the client has authenticated with a delegation token. Such a client may not create
	// further tokens.
	Token bool
	// DirectoryUntil is the end of a login through the LDAP directory in Unix milliseconds, and otherwise 0.
	DirectoryUntil int64

	// Connection is the one over which the request has come, or nil.
	Connection *coordinatorkit.Connection
	// Tenants is charged with the records that the client moves. It is nil if those are not counted.
	Tenants *quota.TenantAccount
}

// Record adds an event about client c to the audit log; audit.Event explains the arguments. outcome is
// protocol.None if the action succeeded. Record does not block, and callers need not limit how often they
// call it.
func (e *Env) Record(c Client, kind audit.Kind, action string, outcome protocol.Code, resources ...string) {
	e.record(c, audit.Event{Kind: kind, Action: action, Resources: resources}, outcome)
}

// RecordFailedLogin adds a failed authentication to the audit log. The reason must contain no secret.
func (e *Env) RecordFailedLogin(c Client, mechanism, reason string) {
	event := audit.Event{Kind: audit.LoginFailed, Action: mechanism, Reason: reason}
	e.record(c, event, protocol.SaslAuthenticationFailed)
}

// RecordDisconnect adds to the audit log that the broker has closed a connection to end its client's access.
func (e *Env) RecordDisconnect(c Client, reason string) {
	e.record(c, audit.Event{Kind: audit.Disconnected, Reason: reason}, protocol.None)
}

func (e *Env) record(c Client, event audit.Event, outcome protocol.Code) {
	if e.Audit == nil {
		return
	}
	event.Time, event.Principal, event.Host = e.Now(), c.Principal, c.Host
	event.Listener, event.Client = c.Listener, c.ID
	if outcome != protocol.None {
		event.Outcome = outcome.String()
	}
	e.Audit.Record(event)
}

// Done returns the response to a request to its connection. Exactly one Done is sent for each request.
type Done struct {
	Slot uint64 // of the connection's ordered replies
	Body kmsg.Response
}

// IsReply implements kit.Reply: the client may have gone meanwhile.
func (Done) IsReply() {}
