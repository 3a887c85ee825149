package request

import (
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Env is the state of the broker that handlers use. It is built once and shared by all connections; only the
// results of its functions change. Any goroutine may call them.
type Env struct {
	NodeID       int32
	Image        func() *image.Image // the newest image of the cluster
	Controller   func() int32        // the broker that leads the metadata log, -1 if none is known
	Replicas     *partition.Table    // the partition replicas on this broker
	Leaders      *partition.Leaders  // the leaders of all partitions; nil: only local replicas are known
	Alive        func(int32) bool    // whether a broker can be reached from here; nil: every one can
	Returning    func(int32) bool    // whether one that cannot be reached has just ended; nil: none has
	Metadata     kit.Address         // actor "metadata"
	Partitions   kit.Address         // actor "partitions"
	Brokers      kit.Address         // actor "brokers": asks any broker in Kafka's requests
	Groups       kit.Address         // actor "groups"
	Transactions kit.Address         // actor "transactions"
	Shares       kit.Address         // actor "shares": takes the messages of package shares/handout
	Telemetry    kit.Address         // actor "telemetry"
	Disk         Disk
	Quotas       *quota.Book // what clients are held to; nil: nothing
	Settings     Settings
	Log          zerolog.Logger
	Now          func() time.Time
	Audit        *audit.Recorder // who did what; nil: nobody wants to know

	// SetLogLevel changes the log level of the process; nil: the broker cannot change it.
	SetLogLevel func(zerolog.Level)

	// Lost tells whether a replica was given up by its broker, which may be reached all the same; nil: none
	// was.
	Lost func(group wal.GroupID, replica uint64) bool
}

// Disk tells whether there is room to write.
type Disk interface {
	// Low says that free space is below the reserve: produce is refused.
	Low() bool
	// Describe returns the absolute path of the data directory and the room of its file system. It asks
	// the file system.
	Describe() (path string, space vfs.Space, err error)
}

// Settings are the limits for requests, and the broker's own configs.
type Settings struct {
	// RequestTimeout bounds every request but produce and fetch, whatever the client asks for.
	RequestTimeout time.Duration
	// ProduceTimeout bounds a produce request without a timeout that counts.
	ProduceTimeout time.Duration
	// FetchMaxBytes bounds the answer to a fetch, whatever the client asks for.
	FetchMaxBytes int32
	// Static holds the configs of the broker's configuration file by Kafka's names.
	Static map[string]string
	// Access says whether clients may do only what ACLs allow.
	Access Access
}

// Layers returns where the configs of a topic come from on this broker; topic may be nil for the broker's
// own configs and the defaults of topics.
func (e *Env) Layers(i *image.Image, topic *image.Topic) kafkaconfig.Layers {
	return kafkaconfig.LayersOf(i, e.NodeID, e.Settings.Static, topic)
}

// Timeout returns how long a request may take whose client allows for so many milliseconds: no longer
// than RequestTimeout, and not at all where the client says 0 or less.
func (e *Env) Timeout(clientMillis int32) time.Duration {
	return min(max(time.Duration(clientMillis)*time.Millisecond, 0), e.Settings.RequestTimeout)
}

// IsAlive tells whether a broker can be reached from here. This one always can.
func (e *Env) IsAlive(broker int32) bool {
	return broker == e.NodeID || e.Alive == nil || e.Alive(broker)
}

// IsReturning tells whether a broker that cannot be reached from here has ended a moment ago, and will rather
// be started again than stay away.
func (e *Env) IsReturning(broker int32) bool { return e.Returning != nil && e.Returning(broker) }

// IsOffline tells whether a replica is unavailable: its broker cannot be reached from here or has given it
// up.
func (e *Env) IsOffline(group wal.GroupID, replica image.ReplicaID) bool {
	return !e.IsAlive(replica.Broker()) || e.Lost != nil && e.Lost(group, uint64(replica))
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

// Leadership returns the leadership of a partition, never nil. The replica is that on this broker, nil if
// there is none. A leader that cannot be reached from here does not count: a client that was sent there would
// wait for its timeout, while one that is told that there is no leader asks again soon, when another one is
// elected.
func (e *Env) Leadership(group wal.GroupID, replica *partition.Replica) *partition.Leadership {
	known := e.Leaders.Newest(group, replica, e.NodeID)
	if known.Node == partition.NoLeader || e.IsAlive(known.Node) {
		return known
	}
	return &partition.Leadership{Node: partition.NoLeader, Epoch: known.Epoch}
}

// Client is the client that sends a request.
type Client struct {
	ID              string // of the request's header; may be empty
	Host            string // address of the peer
	Listener        string // the listener that the connection came in through
	Software        string // reported by the client with ApiVersions 3+
	SoftwareVersion string
	// Principal identifies the client, by Kafka's type and name. It is empty for the other brokers and for
	// the program that embeds this one, which may do everything.
	Principal string
	// Groups are the groups that the client's OAuth token names. The memberships that the cluster stores
	// count in addition.
	Groups acl.Groups
	// Token says that the client has logged in by a delegation token, with which it makes no other.
	Token bool
}

// Record tells who did what: see audit.Event for what the arguments mean. Outcome is protocol.None if it was
// done. Whoever calls it does not wait, and need not care how often that is.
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

// Done brings the answer to a request back to its connection. Exactly one is sent for each.
type Done struct {
	Slot uint64 // of the connection's ordered replies
	Body kmsg.Response
}

// IsReply implements kit.Reply: the client may have gone meanwhile.
func (Done) IsReply() {}
