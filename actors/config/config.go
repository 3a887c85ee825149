package config

import (
	"strings"
	"time"
)

// Config is the configuration of a node. Start from Default, or use Load, which also completes and validates
// it. The help tag of each field documents it, and the toml tags along its path form its key, such as
// log.segment_bytes.
type Config struct {
	Enabled           bool   `toml:"enabled" scope:"node" default:"true" help:"false ignores [[peers]] and join, so that a cluster's file can start a single node"`
	NodeID            int32  `toml:"node_id" scope:"node" default:"1" flag:"--node-id" range:"0.." kafka:"node.id" property:"node.id,broker.id" help:"id of this node; it never changes for a data directory"`
	DataDir           string `toml:"data_dir" scope:"node" is:"path" default:"./data" flag:"--data-dir" help:"directory for the data of this node; with data_dirs it is the first disk, and has the identity of the node and the metadata (metadata.log.dir)"`
	DataDirs          string `toml:"data_dirs" scope:"node" is:"paths" help:"further directories for replicas, one on each disk, as a list or separated by commas; data_dir may be among them (log.dirs)"`
	LogLevel          string `toml:"log_level" scope:"node" default:"info" flag:"--log-level" help:"lowest level that is logged: trace, debug, info, warn or error"`
	Rack              string `toml:"rack" scope:"node" kafka:"broker.rack" help:"location of the node (broker.rack): replicas are spread over racks, and clients that name their rack read from a replica in it" kafka_doc:"Location of the broker; replicas of a partition are spread over racks."`
	ReplicationFactor int16  `toml:"replication_factor" scope:"cluster" default:"the number of nodes, 3 at most" range:"1.." stricter:"higher" grows:"true" kafka:"default.replication.factor" help:"replication factor of topics that are created without one (default.replication.factor); at most the number of nodes; 0 takes the default"`
	MinInsyncReplicas int16  `toml:"min_insync_replicas" scope:"cluster" default:"2 with three replicas or more, else 1" range:"1.." stricter:"higher" grows:"true" kafka:"min.insync.replicas" help:"default of the topic config min.insync.replicas; 0 takes the default"`

	Join string `toml:"join" scope:"node" flag:"--join" help:"Raft addresses of running nodes, as HOST:PORT separated by commas: a node with an empty data directory joins their cluster, and never bootstraps one"`

	Bind       Bind      `toml:"bind"`
	Advertise  Advertise `toml:"advertise"`
	PeerSecret string    `toml:"peer_secret" scope:"node" is:"secret" help:"shared secret with which nodes authenticate each other on connections without TLS; a Raft port beyond loopback needs it or [peer_tls]; during a rotation, the old and the new secret separated by a space, where the word none stands for nodes without a secret"`

	Listeners    []Listener   `toml:"listeners"`
	Peers        []Peer       `toml:"peers"`
	PeerTLS      PeerTLS      `toml:"peer_tls"`
	JoinLogin    JoinLogin    `toml:"join_login"`
	Topics       Topics       `toml:"topics"`
	Log          Log          `toml:"log"`
	Groups       Groups       `toml:"groups"`
	Transactions Transactions `toml:"transactions"`
	Access       Access       `toml:"access"`
	OAuth        OAuth        `toml:"oauth"`
	Issuers      []OAuth      `toml:"issuers"`
	LDAP         LDAP         `toml:"ldap"`
	Kerberos     Kerberos     `toml:"kerberos"`
	Audit        Audit        `toml:"audit"`
	Limits       Limits       `toml:"limits"`
	Storage      Storage      `toml:"storage"`
	Remote       Remote       `toml:"remote"`
	Memory       Memory       `toml:"memory"`
	Admin        Admin        `toml:"admin"`
	Registry     Registry     `toml:"registry"`
	Reconciler   Reconciler   `toml:"reconciler"`
	Mirror       Mirror       `toml:"mirror"`
	Kubernetes   Kubernetes   `toml:"kubernetes"`

	ClientMetrics ClientMetrics `toml:"client_metrics"`

	named               []string // see Names
	loaded              bool
	defaultListener     bool
	defaultHost         string // see defaultHostVariable
	localByDefault      bool
	dataDirWritten      string
	secretFiles         []secretFile // only during Load
	replicationDefaults replicationDefaults
}

// DataDirAsWritten returns data_dir as it was given, including the surrounding blanks and quotes that Load
// strips. Older versions took them as a part of the path, so a directory of that name may hold data. The
// result is meaningful only for a Config that Load returned.
func (c *Config) DataDirAsWritten() string { return c.dataDirWritten }

// Bind is the table [bind]: the addresses that the node listens on. Port 0 picks a free port.
type Bind struct {
	Kafka   string `toml:"kafka" scope:"node" default:"127.0.0.1, or all addresses if an advertised address, [[peers]] or join names another host; port of the own [[peers]] entry or 9092" env:"CHRONIK_BIND,CHRONIK_BIND_ADDR" flag:"--bind" help:"address of the plaintext Kafka listener: HOST, HOST:PORT or :PORT; off disables it, which is the default if there are [[listeners]]"`
	Metrics string `toml:"metrics" scope:"node" default:"127.0.0.1:(10000 + node id)" help:"address of the HTTP listener for metrics, health and administration; off disables it"`
	WAL     string `toml:"wal" scope:"node" help:"ignored, and accepted for compatibility: the WAL has no port"`
	Raft    string `toml:"raft" scope:"node" default:"host of bind.kafka, or loopback if all nodes are there; port of the own [[peers]] entry or 5001, 5000 + node id if join is on loopback" help:"address of the listener for Raft and other traffic between nodes; a node without [[peers]] or join opens it only if this is set"`
}

// Advertise is the table [advertise]: the addresses at which clients and peers are told to reach the node.
type Advertise struct {
	Kafka     string `toml:"kafka" scope:"node" default:"the own [[peers]] entry, else the bound host; for a wildcard localhost, or the machine's name if join names another machine" env:"CHRONIK_ADVERTISE,CHRONIK_ADVERTISED_ADDR" flag:"--advertise" help:"address of the bind.kafka listener that is advertised to clients (advertised.listeners): HOST or HOST:PORT; the port defaults to the listener's"`
	KafkaPort int32  `toml:"kafka_port" scope:"node" default:"0" env:"CHRONIK_ADVERTISED_PORT" range:"0..65535" help:"port that is advertised to clients in place of the port of advertise.kafka; 0 changes nothing"`
	Metrics   string `toml:"metrics" scope:"node" help:"ignored, and accepted for compatibility"`
	WAL       string `toml:"wal" scope:"node" help:"ignored, and accepted for compatibility: the WAL has no port"`
	Raft      string `toml:"raft" scope:"node" default:"the own [[peers]] entry, else as bind.raft, with the host of advertise.kafka for a wildcard" help:"address of the bind.raft listener that is advertised to the other nodes"`
}

// Peer is an entry of [[peers]], which lists the first nodes of a cluster and is the same on all of them. ID
// is the entry's node id. Config.Complete normalizes the addresses to HOST:PORT.
type Peer struct {
	ID    int32  `toml:"id" help:"node_id of the node: 0 or more, and unique"`
	Kafka string `toml:"kafka" help:"address of the node that is advertised to clients: HOST:PORT, or HOST for port 9092. With bind.kafka off, give the address of its first listener; the entry opens no port then"`
	WAL   string `toml:"wal" help:"ignored, and accepted for compatibility: the WAL has no port"`
	Raft  string `toml:"raft" help:"address of the node that the other nodes connect to: HOST:PORT, or HOST for port 5001"`
}

// PeerTLS is the table [peer_tls]. It enables mutual TLS between nodes. The zero value means plain TCP.
type PeerTLS struct {
	Cert string `toml:"cert" scope:"node" is:"path" help:"PEM file or key store with this node's certificate for connections between nodes; leave cert, key and ca empty for plain TCP"`
	Key  string `toml:"key" scope:"node" is:"path" help:"PEM file or key store with the private key of peer_tls.cert"`
	CA   string `toml:"ca" scope:"node" is:"path" help:"PEM file or trust store with the CAs that sign the certificates of all nodes"`
	CRL  string `toml:"crl" scope:"node" is:"path" help:"PEM or DER file with the revocation lists of the CAs in peer_tls.ca"`

	AllowPlaintext bool `toml:"allow_plaintext" scope:"node" default:"false" help:"also connect with nodes that have no [peer_tls], so that TLS can be turned on or off node by node; they need peer_secret if it is set"`

	JoinHosts string `toml:"join_hosts" scope:"node" help:"hosts, or patterns such as *.kafka.example, separated by commas: a certificate from peer_tls.ca for such a host lets a new node join without a login"`

	Password    string `toml:"password" scope:"node" is:"secret" help:"password of the key store in peer_tls.cert, or of an encrypted key"`
	KeyPassword string `toml:"key_password" scope:"node" is:"secret" help:"password of the key in a JKS store, if it is not peer_tls.password"`
	CAPassword  string `toml:"ca_password" scope:"node" is:"secret" help:"password of the trust store in peer_tls.ca"`
}

// Topics is the table [topics]: the defaults for topic creation.
type Topics struct {
	AutoCreate bool  `toml:"auto_create" scope:"cluster" default:"true" stricter:"false" guards:"true" kafka:"auto.create.topics.enable" help:"create a topic when a client asks for its metadata (auto.create.topics.enable)"`
	Partitions int32 `toml:"partitions" scope:"cluster" default:"1" range:"1..1000000" stricter:"none" kafka:"num.partitions" help:"partition count of topics that are created without one (num.partitions)"`

	// ProtectAll is the opposite of Kafka's config, so that the zero value allows deletion.
	ProtectAll bool `toml:"protect_all" scope:"cluster" default:"false" stricter:"true" guards:"true" kafka:"delete.topic.enable,inverted" help:"refuse to delete any topic; true means delete.topic.enable=false" kafka_doc:"Whether topics can be deleted."`

	LeaderRacks string `toml:"leader_racks" scope:"cluster" stricter:"none" separator:"," kafka:"leader.racks" property:"-" help:"racks in which partitions should have their leaders, separated by commas; empty for any rack. The topic config leader.racks overrides it"`
}

// Log is the table [log]: the defaults of topic configs, and the settings of retention and compaction. The
// minimum of a segment is Kafka's: the smallest batch header. Kafka's producer expiration has 32 bits.
type Log struct {
	SegmentBytes            Size          `toml:"segment_bytes" scope:"cluster" default:"1GiB" range:"14..2147483647" stricter:"higher" kafka:"log.segment.bytes" help:"size at which a log segment is rolled (segment.bytes)"`
	SegmentTime             time.Duration `toml:"segment_time" scope:"cluster" default:"7d" range:"1ms..,unlimited" stricter:"higher" kafka:"log.roll.ms" help:"age at which a log segment is rolled (segment.ms)"`
	RetentionBytes          Size          `toml:"retention_bytes" scope:"cluster" default:"unlimited" range:"0..,unlimited" stricter:"higher" guards:"true" keeps_all:"unlimited" kafka:"log.retention.bytes" help:"size of a partition above which its oldest segments are deleted (retention.bytes)"`
	RetentionTime           time.Duration `toml:"retention_time" scope:"cluster" default:"7d" range:"1ms..,unlimited" stricter:"higher" guards:"true" keeps_all:"unlimited" kafka:"log.retention.ms" help:"age above which segments are deleted; unlimited keeps them (retention.ms)"`
	RetentionCheckInterval  time.Duration `toml:"retention_check_interval" scope:"node" default:"5m" range:"1ms.." kafka:"log.retention.check.interval.ms" help:"how often to look for segments that retention deletes (log.retention.check.interval.ms)" kafka_doc:"How often retention is checked."`
	ProducerExpiration      time.Duration `toml:"producer_expiration" scope:"cluster" default:"1d" range:"1ms..2147483647ms" stricter:"higher" guards:"true" kafka:"producer.id.expiration.ms" help:"how long a partition remembers an idle producer (producer.id.expiration.ms)"`
	CompactionCheckInterval time.Duration `toml:"compaction_check_interval" scope:"node" default:"15s" range:"1ms.." kafka:"log.cleaner.backoff.ms" help:"how often to look for logs to compact (log.cleaner.backoff.ms)"`
	CompactionRate          Size          `toml:"compaction_rate" scope:"node" default:"0" range:"14..,0,unlimited" kafka:"log.cleaner.io.max.bytes.per.second" help:"limit on the bytes per second that all compactions read and write (log.cleaner.io.max.bytes.per.second). With 0 the rate rises with the backlog and yields to producers; may be unlimited"`
	CompactionThreads       int32         `toml:"compaction_threads" scope:"node" default:"0" range:"0.." kafka:"log.cleaner.threads" help:"logs that are compacted at once (log.cleaner.threads); 0 follows the machine"`
	CompactionMemory        Size          `toml:"compaction_memory" scope:"node" default:"64MiB" range:"14.." kafka:"log.cleaner.dedupe.buffer.size" help:"memory for keys, which the compaction threads share equally; more keys go through a temporary file (log.cleaner.dedupe.buffer.size). The default grows with the machine"`
	MaxMessageBytes         Size          `toml:"max_message_bytes" scope:"cluster" default:"1048588" range:"0..2147483647" stricter:"lower" kafka:"message.max.bytes" help:"largest record batch that is accepted (max.message.bytes)"`
	IndexIntervalBytes      Size          `toml:"index_interval_bytes" scope:"node" default:"4KiB" range:"0..2147483647" kafka:"log.index.interval.bytes" help:"bytes of log between two index entries (index.interval.bytes)"`
	IndexBytes              Size          `toml:"index_bytes" scope:"node" default:"10MiB" range:"4..2147483647" kafka:"log.index.size.max.bytes" help:"largest index of a segment (segment.index.bytes)"`
}

// Groups is the table [groups]: the settings of the group coordinator. The fields that begin with Consumer
// apply to the consumer group protocol of KIP-848.
type Groups struct {
	OffsetsPartitions      int32         `toml:"offsets_partitions" scope:"cluster" default:"50" range:"1..10000" stricter:"none" kafka:"offsets.topic.num.partitions" help:"partitions of __consumer_offsets when it is created (offsets.topic.num.partitions)" kafka_doc:"Partitions of __consumer_offsets when it is created."`
	OffsetsReplication     int32         `toml:"offsets_replication_factor" scope:"cluster" default:"the number of nodes, 3 at most" range:"1..nodes" stricter:"higher" grows:"true" kafka:"offsets.topic.replication.factor" help:"replicas of __consumer_offsets when it is created (offsets.topic.replication.factor); 0 takes the default"`
	OffsetsRetention       time.Duration `toml:"offsets_retention" scope:"cluster" default:"7d" range:"1m.." stricter:"higher" guards:"true" keeps_all:"36500d" kafka:"offsets.retention.minutes,int" help:"how long offsets are kept after the last member has left their group (offsets.retention.minutes)" kafka_doc:"How long offsets are kept after the last member has left their group."`
	RetentionCheckInterval time.Duration `toml:"retention_check_interval" scope:"node" default:"10m" range:"1ms.." kafka:"offsets.retention.check.interval.ms" help:"how often to look for offsets and groups that expire (offsets.retention.check.interval.ms)" kafka_doc:"How often to look for offsets and groups that expire."`
	OffsetMetadataBytes    Size          `toml:"offset_metadata_bytes" scope:"node" default:"4096" range:"0..32767" kafka:"offset.metadata.max.bytes,int" help:"maximum size of the metadata of a committed offset (offset.metadata.max.bytes)" kafka_doc:"Longest text that a client may store with an offset."`
	InitialRebalanceDelay  time.Duration `toml:"initial_rebalance_delay" scope:"node" default:"3s" range:"0s.." kafka:"group.initial.rebalance.delay.ms,int" help:"how long an empty group waits for more members before its first rebalance (group.initial.rebalance.delay.ms)" kafka_doc:"How long an empty group waits for more members before its first rebalance."`
	MinSessionTime         time.Duration `toml:"min_session_time" scope:"node" default:"6s" range:"1ms.." kafka:"group.min.session.timeout.ms,int" help:"shortest session timeout that a member of a classic group may ask for (group.min.session.timeout.ms)" kafka_doc:"Shortest session timeout that a member may ask for."`
	MaxSessionTime         time.Duration `toml:"max_session_time" scope:"node" default:"30m" range:"groups.min_session_time.." kafka:"group.max.session.timeout.ms,int" help:"longest session timeout that a member of a classic group may ask for (group.max.session.timeout.ms)" kafka_doc:"Longest session timeout that a member may ask for."`
	MaxSize                int32         `toml:"max_size" scope:"node" default:"2147483647" range:"1.." kafka:"group.max.size" help:"maximum number of members in a classic group (group.max.size)" kafka_doc:"Most members in a group of the classic protocol."`
	ConsumerSessionTime    time.Duration `toml:"consumer_session_time" scope:"node" default:"45s" kafka:"group.consumer.session.timeout.ms,int" help:"session timeout of KIP-848 consumer groups: a member without a heartbeat for this long is removed (group.consumer.session.timeout.ms)" kafka_doc:"A member of the KIP-848 protocol that sends nothing for this long is removed."`
	ConsumerHeartbeat      time.Duration `toml:"consumer_heartbeat_interval" scope:"node" default:"5s" range:"1ms.." kafka:"group.consumer.heartbeat.interval.ms,int" help:"heartbeat interval of the members of KIP-848 consumer groups (group.consumer.heartbeat.interval.ms)" kafka_doc:"How often members of the KIP-848 protocol are told to send heartbeats."`
	ConsumerMinSession     time.Duration `toml:"consumer_min_session_time" scope:"node" default:"45s" range:"1ms.." kafka:"group.consumer.min.session.timeout.ms,int" help:"smallest consumer.session.timeout.ms that a group may be configured with (group.consumer.min.session.timeout.ms)" kafka_doc:"Smallest consumer.session.timeout.ms that a group may be configured with."`
	ConsumerMaxSession     time.Duration `toml:"consumer_max_session_time" scope:"node" default:"60s" range:"groups.consumer_min_session_time.." kafka:"group.consumer.max.session.timeout.ms,int" help:"largest consumer.session.timeout.ms that a group may be configured with (group.consumer.max.session.timeout.ms)" kafka_doc:"Largest consumer.session.timeout.ms that a group may be configured with."`
	ConsumerMinHeartbeat   time.Duration `toml:"consumer_min_heartbeat_interval" scope:"node" default:"5s" range:"1ms.." kafka:"group.consumer.min.heartbeat.interval.ms,int" help:"smallest consumer.heartbeat.interval.ms that a group may be configured with (group.consumer.min.heartbeat.interval.ms)" kafka_doc:"Smallest consumer.heartbeat.interval.ms that a group may be configured with."`
	ConsumerMaxHeartbeat   time.Duration `toml:"consumer_max_heartbeat_interval" scope:"node" default:"15s" range:"groups.consumer_min_heartbeat_interval.." kafka:"group.consumer.max.heartbeat.interval.ms,int" help:"largest consumer.heartbeat.interval.ms that a group may be configured with (group.consumer.max.heartbeat.interval.ms)" kafka_doc:"Largest consumer.heartbeat.interval.ms that a group may be configured with."`
	ConsumerMaxSize        int32         `toml:"consumer_max_size" scope:"node" default:"2147483647" range:"1.." kafka:"group.consumer.max.size" help:"maximum number of members in a KIP-848 consumer group (group.consumer.max.size)" kafka_doc:"Most members in a group of the KIP-848 protocol."`
	ConsumerAssignors      string        `toml:"consumer_assignors" scope:"node" default:"uniform,range" kafka:"group.consumer.assignors,list" help:"server-side assignors that KIP-848 consumer groups may choose from; the first is the default (group.consumer.assignors)" kafka_doc:"Assignors that members of the KIP-848 protocol may choose from; the first is the default."`
	ConsumerMigration      string        `toml:"consumer_migration_policy" scope:"node" default:"bidirectional" kafka:"group.consumer.migration.policy" help:"directions in which a group with members may migrate between the classic and the KIP-848 protocol: bidirectional, upgrade, downgrade or disabled (group.consumer.migration.policy)" kafka_doc:"Which groups may change protocol while they have members."`
}

// Transactions is the table [transactions]: the settings of the transaction coordinator.
type Transactions struct {
	StatePartitions     int32         `toml:"state_partitions" scope:"cluster" default:"50" range:"1..10000" stricter:"none" kafka:"transaction.state.log.num.partitions" help:"partitions of __transaction_state when it is created (transaction.state.log.num.partitions)" kafka_doc:"Partitions of __transaction_state when it is created."`
	StateReplication    int32         `toml:"state_replication_factor" scope:"cluster" default:"the number of nodes, 3 at most" range:"1..nodes" stricter:"higher" grows:"true" kafka:"transaction.state.log.replication.factor" help:"replicas of __transaction_state when it is created (transaction.state.log.replication.factor); 0 takes the default"`
	MaxTime             time.Duration `toml:"max_time" scope:"node" default:"15m" range:"1ms.." kafka:"transaction.max.timeout.ms,int" help:"longest transaction timeout that a producer may ask for (transaction.max.timeout.ms)" kafka_doc:"Longest transaction timeout that a producer may ask for."`
	IDExpiration        time.Duration `toml:"id_expiration" scope:"cluster" default:"7d" range:"1ms.." stricter:"higher" guards:"true" keeps_all:"36500d" kafka:"transactional.id.expiration.ms,int" help:"how long an unused transactional id is kept (transactional.id.expiration.ms)" kafka_doc:"How long an unused transactional id is remembered."`
	AbortCheckInterval  time.Duration `toml:"abort_check_interval" scope:"node" default:"10s" range:"1ms.." kafka:"transaction.abort.timed.out.transaction.cleanup.interval.ms,int" help:"how often to look for transactions that have timed out (transaction.abort.timed.out.transaction.cleanup.interval.ms)" kafka_doc:"How often to look for transactions that have timed out."`
	ExpiryCheckInterval time.Duration `toml:"expiry_check_interval" scope:"node" default:"1h" range:"1ms.." kafka:"transaction.remove.expired.transaction.cleanup.interval.ms,int" help:"how often to look for transactional ids that expire (transaction.remove.expired.transaction.cleanup.interval.ms)" kafka_doc:"How often to look for transactional ids that expire."`
}

// Access is the table [access]: the authentication and authorization settings that all listeners share.
type Access struct {
	ACLs        bool   `toml:"acls" scope:"cluster" default:"false" stricter:"true" guards:"true" help:"enforce ACLs, and allow them to be changed (authorizer.class.name)"`
	SuperUsers  string `toml:"super_users" scope:"cluster" stricter:"intersection" separator:";" guards:"true" under:"access.acls" property:"super.users" help:"principals that ACLs do not restrict, separated by semicolons, such as User:admin;Group:ops (super.users)"`
	OpenUnruled bool   `toml:"open_unruled" scope:"cluster" default:"false" stricter:"false" guards:"true" under:"access.acls" property:"allow.everyone.if.no.acl.found" help:"allow everybody to use resources that have no ACL (allow.everyone.if.no.acl.found)"`

	FirstUser      string        `toml:"first_user" scope:"node" is:"secret" help:"NAME:PASSWORD of a SASL user with all permissions, who is created once, at cluster bootstrap"`
	TokenSecret    string        `toml:"token_secret" scope:"node" is:"secret" help:"secret from which the HMACs of delegation tokens are derived, the same on all nodes; empty disables delegation tokens (delegation.token.secret.key)"`
	Reauthenticate time.Duration `toml:"reauthenticate" scope:"cluster" default:"unlimited" range:"1s..,unlimited" zero:"default" stricter:"lower" guards:"true" property:"connections.max.reauth.ms" help:"maximum lifetime of a SASL session; a client that does not re-authenticate in time (KIP-368) is disconnected (connections.max.reauth.ms)"`

	DisconnectRevoked bool `toml:"disconnect_revoked" scope:"cluster" default:"true" stricter:"true" guards:"true" help:"close a connection when its user is deleted, its password is changed, its token expires, or its certificate is revoked"`
}

// First splits FirstUser into a name and a password. Both are empty if FirstUser is.
func (a *Access) First() (name, password string) {
	name, password, _ = strings.Cut(a.FirstUser, ":")
	return name, password
}

// Principals splits SuperUsers into its principals, such as "User:admin".
func (a *Access) Principals() []string {
	var names []string
	for name := range strings.SplitSeq(a.SuperUsers, ";") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// Limits is the table [limits]. It bounds the connections, memory, time and bandwidth that clients and peers
// can use. The maximum of a request is that of a frame, whose length is a signed 32-bit number. The minimum
// of PeerSilence leaves a live node the time for two heartbeats.
type Limits struct {
	Connections      int32         `toml:"connections" scope:"node" default:"20000" range:"1.." kafka:"max.connections" help:"maximum number of client connections (max.connections); further ones are closed. It is lowered to fit the open-file limit"`
	IdleTime         time.Duration `toml:"idle_time" scope:"node" default:"10m" range:"1s..,unlimited" kafka:"connections.max.idle.ms" help:"a client connection without requests is closed after this time (connections.max.idle.ms)" kafka_doc:"A connection without requests is closed after this time."`
	StallTime        time.Duration `toml:"stall_time" scope:"node" default:"30s" range:"100ms.." help:"a connection is closed when a client stalls for this long in the middle of a request or response, or when the rest of a request gets no memory for this long, but at least 30s"`
	RequestBytes     Size          `toml:"request_bytes" scope:"node" default:"100MiB" range:"1KiB..2147483647" kafka:"socket.request.max.bytes,int" help:"maximum size of a request; a larger one closes its connection (socket.request.max.bytes)" kafka_doc:"Largest request; a larger one closes its connection."`
	RequestMemory    Size          `toml:"request_memory" scope:"node" default:"256MiB" range:"1KiB.." kafka:"queued.max.request.bytes" help:"memory for the outstanding requests of all connections; further requests wait (queued.max.request.bytes). The default grows with the machine" kafka_doc:"Memory for unanswered requests; at this limit the broker stops reading. -1 for no limit."`
	ConnectionMemory Size          `toml:"connection_memory" scope:"node" default:"16MiB" range:"1KiB.." help:"memory for the outstanding requests of one connection; at this limit its next request is not read"`
	ProduceBurst     int32         `toml:"produce_burst" scope:"node" default:"4, or 1 if limits.connection_memory is set" range:"1..1000" help:"one connection may hold this many times limits.connection_memory in produce requests over 64 KiB, while half of limits.request_memory is free; 0 takes the default"`
	Pipeline         int32         `toml:"pipeline" scope:"node" default:"256" range:"1..100000" help:"maximum number of outstanding requests on one connection; further ones wait"`
	ProduceTime      time.Duration `toml:"produce_time" scope:"node" default:"10s" range:"1ms.." help:"time limit of a produce request; with acks=all the client's own timeout counts instead"`
	RequestTime      time.Duration `toml:"request_time" scope:"node" default:"30s" range:"1ms.." help:"time limit of requests other than Produce"`
	FetchBytes       Size          `toml:"fetch_bytes" scope:"node" default:"55MiB" range:"1KiB..2147483647" kafka:"fetch.max.bytes,int" help:"maximum size of a fetch response, whatever the client asks for (fetch.max.bytes)" kafka_doc:"Largest fetch reply, whatever the client asks for."`
	FetchSessions    int32         `toml:"fetch_sessions" scope:"node" default:"1000" range:"0.." kafka:"max.incremental.fetch.session.cache.slots" help:"maximum number of incremental fetch sessions (KIP-227); further clients send full fetch requests" kafka_doc:"Most incremental fetch sessions; further clients send full requests."`
	PeerQueue        Size          `toml:"peer_queue" scope:"node" default:"64MiB" range:"1MiB.." help:"maximum size of the send queue to each other node; further messages are dropped, and Raft sends them again"`
	PeerConnections  int32         `toml:"peer_connections" scope:"node" default:"0" range:"0..64" help:"number of TCP connections that carry records to each other node; 0 takes one for every four CPUs, at least 1 and at most 8. Raise it if the network limits the rate of each connection"`
	PeerSilence      time.Duration `toml:"peer_silence" scope:"node" default:"500ms" range:"300ms.." help:"another node counts as dead when nothing is heard from it for this long; it is pinged every 125 ms"`
	CatchupRate      Size          `toml:"catchup_rate" scope:"node" default:"512MiB" range:"1MiB.." help:"total bytes per second that this node sends in snapshot transfers to replicas that are catching up. The default grows with the machine"`
	Catchups         int32         `toml:"catchups" scope:"node" default:"4" range:"1..1000" help:"maximum number of concurrent snapshot transfers; further ones wait. The default grows with the machine"`
	RaftTailMemory   Size          `toml:"raft_tail_memory" scope:"node" default:"0" range:"0.." help:"memory for the Raft entries that lagging followers need; a follower that is further behind gets a snapshot transfer. 0 follows the machine"`
	Workers          int32         `toml:"workers" scope:"node" default:"0" range:"16..4096,0" help:"maximum number of actors that run at once; 0 follows the machine"`
	HoldTime         time.Duration `toml:"hold_time" scope:"node" default:"1s" range:"10ms..,unlimited" help:"an actor that takes longer than this to handle one message is logged and counted in chronik_actor_slow_total; unlimited disables the check"`
	HangTime         time.Duration `toml:"hang_time" scope:"node" default:"4s" range:"1s.." help:"an actor that makes no progress for this long hangs: it is restarted, or its replica or node gives way to the others"`
	ExitAfterHang    time.Duration `toml:"exit_after_hang" scope:"node" default:"1m" range:"1s..,unlimited" help:"a node exits, in order to be restarted, when a hang has lasted this long and the other nodes can do without it; unlimited keeps it running"`
	DrainTime        time.Duration `toml:"drain_time" scope:"node" default:"15s" range:"0s.." help:"time budget of a controlled shutdown, in which the node transfers its leaderships and finishes outstanding requests"`

	StateMemory Size `toml:"state_memory" scope:"node" default:"0" range:"1MiB..,0,-1" help:"memory for the state that clients create, such as replicas, groups, ACLs, schemas and connections; at this limit more is refused. At least 1MiB; 0 derives it from memory.limit; may be unlimited"`
}

// Storage is the table [storage]: the settings of the write-ahead log (WAL) and the reserve of free disk
// space.
type Storage struct {
	WALDir          string `toml:"wal_dir" scope:"node" is:"path" default:"wal in data_dir" help:"directory for the write-ahead log (WAL), outside data_dir and not shared with other nodes. With it, every batch is also copied to the segment files in data_dir at once; without it, the WAL holds most records. To change it, stop the node and move the files"`
	WALFileBytes    Size   `toml:"wal_file_bytes" scope:"node" default:"64MiB" range:"1MiB..2147483647" help:"size of each file of the write-ahead log; files are allocated in full. The default grows with the machine; with it, a new node starts with files of 1MiB, which double as the log is written"`
	CheckpointBytes Size   `toml:"checkpoint_bytes" scope:"node" default:"256MiB" range:"1MiB.." help:"bytes of write-ahead log between checkpoints; limits how long a start after a crash takes. The default grows with the machine"`
	PlaceBytes      Size   `toml:"place_bytes" scope:"node" default:"0" range:"0..,unlimited" help:"deprecated and ignored: every batch is written to the write-ahead log"`
	ReserveBytes    Size   `toml:"reserve_bytes" scope:"node" default:"256MiB" range:"0.." help:"free disk space below which producers are refused; they are served again at 1.25 times this"`

	Shards int32 `toml:"shards" scope:"node" default:"0" range:"0..16" help:"storage shards in each directory of data_dirs and in data_dir, each with a write-ahead log of its own; 0 follows the machine"`

	SortAfter time.Duration `toml:"sort_after" scope:"node" default:"0s" range:"0s.." help:"age at which small or scattered batches are copied from the write-ahead log into the segment files of their partition, and time for which a log file may stay a quarter dead; with 0, such batches are copied only when a consumer has read them from the disk, and that time is 15m"`
	SortRate  Size          `toml:"sort_rate" scope:"node" default:"0" range:"0..,unlimited" help:"limit on the bytes a second that are copied from the write-ahead log into segment files; it does not apply while the copying has to free disk space or memory. With 0 the rate rises with the backlog and yields to producers; may be unlimited"`

	EraseAfter time.Duration `toml:"erase_after" scope:"node" default:"24h" range:"0s.." help:"time after which a deleted record is in no file of the node, whatever has deleted it; 0 takes the default"`

	ScrubInterval time.Duration `toml:"scrub_interval" scope:"node" default:"7d" range:"0s.." help:"how often all local data is read from the disk and compared with its checksums; 0 takes the default"`
	ScrubRate     Size          `toml:"scrub_rate" scope:"node" default:"32MiB" range:"0..,unlimited" help:"bytes a second that the scrubber reads; 0 takes the default; may be unlimited"`
}

// Remote is the table [remote]: the bucket for tiered storage (KIP-405) and backups. The minimum of
// CacheBytes is enough for the chunks that a few consumers are reading, and for their read-ahead.
type Remote struct {
	URL            string        `toml:"url" scope:"cluster" help:"bucket for the old segments of topics with remote.storage.enable, and for backups: s3://bucket/prefix, gs://bucket/prefix, azblob://account/container/prefix, or a directory that all nodes share; empty: no tiered storage and no backups"`
	Endpoint       string        `toml:"endpoint" scope:"node" help:"URL of an S3-compatible service, such as https://s3.example.com:9000, or of an Azure storage account; empty: Amazon, Google or Azure, by remote.url"`
	Region         string        `toml:"region" scope:"node" help:"region of the bucket; empty: AWS_REGION, else Amazon is asked and other services get us-east-1"`
	AccessKey      string        `toml:"access_key" scope:"node" help:"access key id for S3 or Google; empty, for S3: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, else the shared credentials file"`
	SecretKey      string        `toml:"secret_key" scope:"node" is:"secret" help:"secret key that belongs to remote.access_key, or the key of an Azure storage account"`
	SASToken       string        `toml:"sas_token" scope:"node" is:"secret" help:"shared access signature for an Azure container, with the permissions to read, write, delete and list"`
	Role           bool          `toml:"role" scope:"node" default:"false" help:"use the IAM role or the Azure managed identity of the machine or the pod if no other credentials are found"`
	CA             string        `toml:"ca" scope:"node" is:"path" help:"PEM file with the CA of the certificate of remote.endpoint, trusted in addition to the system's CAs"`
	Addressing     string        `toml:"addressing" scope:"node" default:"auto" help:"S3 addressing style: path (endpoint/bucket), virtual-host (bucket.endpoint), or auto, which is virtual-host at Amazon, Google and Alibaba and path elsewhere"`
	Encryption     string        `toml:"encryption" scope:"cluster" default:"none" help:"server-side encryption that uploads ask for: sse-s3, sse-kms, or none, which leaves it to the default of the bucket"`
	KMSKeyID       string        `toml:"kms_key_id" scope:"cluster" help:"id, alias or ARN of the KMS key for sse-kms; empty: the default key of the service"`
	AgeKeyFile     string        `toml:"age_key_file" scope:"node" is:"path" help:"file with the age keys with which nodes encrypt backups and segments before they upload them; chronik-server encryption new-key writes one; empty: objects are plain"`
	AgeAcceptPlain bool          `toml:"age_accept_plain" scope:"node" default:"false" help:"trust the plain objects that this cluster has in the bucket, and begin to encrypt once all nodes have remote.age_key_file; remove it after that"`
	CacheBytes     Size          `toml:"cache_bytes" scope:"node" default:"1GiB" range:"32MiB.." zero:"default" help:"size of the cache in data_dir for remote fetches from the bucket; at least 32MiB; 0 takes the default"`
	Lag            time.Duration `toml:"lag" scope:"cluster" default:"1h" range:"1ms..,unlimited" zero:"default" stricter:"lower" guards:"true" help:"time after which records of the active segment are uploaded to the bucket; unlimited waits until the segment is rolled; 0 takes the default"`
	Grace          time.Duration `toml:"grace" scope:"cluster" default:"1h" range:"1ms.." zero:"default" stricter:"higher" guards:"true" keeps_all:"36500d" help:"how long an object that no partition refers to stays in the bucket; 0 takes the default"`
	BackupInterval time.Duration `toml:"backup_interval" scope:"cluster" default:"5m" range:"1ms..,unlimited" zero:"default" stricter:"lower" guards:"true" help:"how often a backup is written to the bucket; unlimited: only on request; 0 takes the default"`
	BackupTopics   string        `toml:"backup_topics" scope:"cluster" default:"all" stricter:"all,compacted" guards:"true" help:"the topics whose records a backup includes: all, compacted, which includes tiered topics too, or none; the topic config remote.backup.enable overrides it"`

	BackupRetention   time.Duration `toml:"backup_retention" scope:"cluster" default:"7d" range:"1ms..,unlimited" zero:"default" stricter:"higher" guards:"true" keeps_all:"unlimited" help:"how long the last backup of each day, and the last backup that has a deleted topic, stay in the bucket; may be unlimited; 0 takes the default"`
	BackupKeepLast    int32         `toml:"backup_keep_last" scope:"cluster" default:"12" range:"1.." zero:"default" stricter:"higher" guards:"true" keeps_all:"2147483647" help:"how many of the newest backups stay in the bucket, whatever their age; 0 takes the default"`
	BackupKeepWeekly  int32         `toml:"backup_keep_weekly" scope:"cluster" default:"0" range:"0.." stricter:"higher" guards:"true" keeps_all:"2147483647" help:"for how many weeks the last backup of each stays"`
	BackupKeepMonthly int32         `toml:"backup_keep_monthly" scope:"cluster" default:"0" range:"0.." stricter:"higher" guards:"true" keeps_all:"2147483647" help:"for how many months the last backup of each stays"`
	VerifyInterval    time.Duration `toml:"verify_interval" scope:"cluster" default:"1d" range:"1s..,unlimited" zero:"default" stricter:"lower" guards:"true" help:"how often the newest backup is verified; unlimited: only on request; 0 takes the default"`
	VerifyBytes       Size          `toml:"verify_bytes" scope:"cluster" default:"64GiB" range:"1..,unlimited" zero:"default" stricter:"higher" help:"bytes of records that scheduled verifications read in each remote.verify_interval, going on where the last one stopped; may be unlimited; 0 takes the default"`
}

// Memory is the table [memory], which tunes the garbage collector of chronik-server. GOMEMLIMIT and GOGC in
// the environment take precedence. An embedded node ignores the table.
type Memory struct {
	Limit     Size  `toml:"limit" scope:"node" default:"0" range:"0.." help:"soft memory limit of the garbage collector, like GOMEMLIMIT; 0 takes 60 % of what the machine or container has, and leaves the rest to the page cache"`
	GCPercent int32 `toml:"gc_percent" scope:"node" default:"100" range:"10..10000" help:"how much the heap may grow between two collections, at most, in percent of 64 MiB plus its live data; less if most of that is records, and 20 while live data grows slowly"`
}

// Audit is the table [audit]. Audit events are always written to the node's log, and optionally to a topic.
type Audit struct {
	Topic bool `toml:"topic" scope:"cluster" default:"false" stricter:"true" guards:"true" help:"write audit events to the topic __chronik_audit, in addition to the node's log"`
}

// Admin is the table [admin]: the settings of the HTTP listener, which serves metrics, admin routes and the
// console.
type Admin struct {
	TLS     AdminTLS `toml:"tls"`
	APIKey  string   `toml:"api_key" scope:"node" is:"secret" env:"CHRONIK_ADMIN_API_KEY" help:"API key that authorizes every admin route, in the header X-API-Key; with it, callers on this machine need credentials, too"`
	Console bool     `toml:"console" scope:"node" default:"true" help:"serve the web console at / of the HTTP listener"`
	Pprof   bool     `toml:"pprof" scope:"node" default:"false" help:"serve Go profiles at /debug/pprof of the HTTP listener"`
	Faults  bool     `toml:"faults" scope:"node" default:"false" help:"serve /admin/faults, which injects failures into actors; for tests only"`

	RequireLogin  bool `toml:"require_login" scope:"cluster" default:"true" stricter:"true" guards:"true" help:"if authentication or ACLs are on, require credentials for the admin routes from callers on this machine too, and also for the status, the actor tree, profiles and the metrics of topics and groups"`
	RequireTLS    bool `toml:"require_tls" scope:"cluster" default:"true" stricter:"true" guards:"true" help:"if authentication or ACLs are on, refuse plain HTTP from other machines for the console, the schema registry and routes that need credentials"`
	PublicMetrics bool `toml:"public_metrics" scope:"cluster" default:"false" stricter:"false" guards:"true" under:"admin.require_login" help:"serve the metrics of topics and groups without credentials in spite of admin.require_login"`

	ConsoleURL string `toml:"console_url" scope:"node" help:"address at which browsers reach the console behind a proxy, such as https://chronik.example; single sign-on returns there"`
	Hosts      string `toml:"hosts" scope:"node" help:"further host names, separated by commas, under which a proxy may ask the HTTP listener and the schema registry on loopback without credentials"`

	Registry ExternalRegistry `toml:"registry"`
}

// AdminTLS is the table [admin.tls]. It enables HTTPS on the HTTP listener. The zero value means plain HTTP.
type AdminTLS struct {
	Cert    string `toml:"cert" scope:"node" is:"path" help:"PEM file or key store with the certificate of the HTTP listener; empty: plain HTTP"`
	Key     string `toml:"key" scope:"node" is:"path" help:"PEM file with the private key of admin.tls.cert, unless that file contains it"`
	CA      string `toml:"ca" scope:"node" is:"path" help:"PEM file or trust store with the CAs that sign client certificates for the HTTP listener; the commands of chronik-server trust them too"`
	CRL     string `toml:"crl" scope:"node" is:"path" help:"PEM or DER file with the revocation lists of the CAs in admin.tls.ca"`
	Clients string `toml:"clients" scope:"cluster" default:"none" help:"none, requested or required: whether clients of the HTTP listener need a certificate"`
	Names   string `toml:"names" scope:"cluster" help:"rules that map a client certificate to a principal, or DEFAULT for its subject (ssl.principal.mapping.rules); if set, a certificate authenticates its client even without access.acls"`

	MinVersion string `toml:"min_version" scope:"node" default:"1.2" help:"lowest TLS version of the HTTP listener: 1.2 or 1.3"`

	Password    string `toml:"password" scope:"node" is:"secret" help:"password of the key store in admin.tls.cert, or of an encrypted key"`
	KeyPassword string `toml:"key_password" scope:"node" is:"secret" help:"password of the key in a JKS store, if it is not admin.tls.password"`
	CAPassword  string `toml:"ca_password" scope:"node" is:"secret" help:"password of the trust store in admin.tls.ca"`
}
