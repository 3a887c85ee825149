package config

import (
	"strings"
	"time"
)

// Config is the complete configuration of a node. The help tag of a field is its documentation; the toml
// tags along the path make its key. Load returns it resolved and validated: no address is left empty.
type Config struct {
	Enabled           bool   `toml:"enabled" default:"true" help:"false ignores [[peers]], so that a cluster's file can start a single node"`
	NodeID            int32  `toml:"node_id" default:"1" flag:"--node-id" help:"id of this node; it never changes for a data directory"`
	DataDir           string `toml:"data_dir" is:"path" default:"./data" flag:"--data-dir" help:"folder for all data"`
	LogLevel          string `toml:"log_level" default:"info" flag:"--log-level" help:"trace, debug, info, warn or error"`
	Rack              string `toml:"rack" help:"location of the node (broker.rack): replicas are spread over racks, and clients that name their rack read from a replica in it"`
	ReplicationFactor int16  `toml:"replication_factor" default:"the number of nodes, 3 at most" help:"replicas of a topic that is created without a replication factor; at most the number of nodes; 0 takes the default"`
	MinInsyncReplicas int16  `toml:"min_insync_replicas" default:"2 with three copies or more, else 1" help:"default of the topic config min.insync.replicas; 0 takes the default"`

	Bind       Bind      `toml:"bind"`
	Advertise  Advertise `toml:"advertise"`
	PeerSecret string    `toml:"peer_secret" is:"secret" help:"what nodes have to know to connect to each other, without [peer_tls]; during a change an old and a new one with a space between them, or the word none for nodes without one"`

	Listeners    []Listener   `toml:"listeners"`
	Peers        []Peer       `toml:"peers"`
	PeerTLS      PeerTLS      `toml:"peer_tls"`
	Topics       Topics       `toml:"topics"`
	Log          Log          `toml:"log"`
	Groups       Groups       `toml:"groups"`
	Transactions Transactions `toml:"transactions"`
	Access       Access       `toml:"access"`
	OAuth        OAuth        `toml:"oauth"`
	Issuers      []OAuth      `toml:"issuers"`
	Audit        Audit        `toml:"audit"`
	Limits       Limits       `toml:"limits"`
	Storage      Storage      `toml:"storage"`
	Remote       Remote       `toml:"remote"`
	Memory       Memory       `toml:"memory"`
	Admin        Admin        `toml:"admin"`

	ClientMetrics ClientMetrics `toml:"client_metrics"`

	dataDirWritten string
}

// DataDirAsWritten returns the data directory as it was given, with the blanks and quotes that Load leaves
// out. Once they were taken as a part of its name, so there may be data in a folder that is called that.
// Empty without Load.
func (c *Config) DataDirAsWritten() string { return c.dataDirWritten }

// Bind says where the node listens. A port of 0 takes a free one.
type Bind struct {
	Kafka   string `toml:"kafka" default:"all addresses, port of the own [[peers]] entry or 9092" env:"CHRONIK_BIND,CHRONIK_BIND_ADDR" flag:"--bind" help:"address of the Kafka listener: HOST, HOST:PORT or :PORT; off leaves only [[listeners]], as listing some does by itself"`
	Metrics string `toml:"metrics" default:"127.0.0.1:(10000 + node id)" help:"address of the HTTP listener for metrics, health and administration; off disables it"`
	WAL     string `toml:"wal" help:"accepted and not used: there is no such port"`
	Raft    string `toml:"raft" default:"host of bind.kafka, port of the own [[peers]] entry" help:"address that the other nodes connect to; a node without [[peers]] listens there only when this is set"`
}

// Advertise says which addresses others are told.
type Advertise struct {
	Kafka     string `toml:"kafka" default:"the own [[peers]] entry, else the bound host, localhost for a wildcard" env:"CHRONIK_ADVERTISE,CHRONIK_ADVERTISED_ADDR" flag:"--advertise" help:"address that clients are told: HOST or HOST:PORT; the listener's port if none is given"`
	KafkaPort int32  `toml:"kafka_port" default:"0" env:"CHRONIK_ADVERTISED_PORT" help:"port that clients are told, if it differs from the one above; 0 changes nothing"`
	Metrics   string `toml:"metrics" help:"accepted and not used"`
	WAL       string `toml:"wal" help:"accepted and not used, like bind.wal"`
	Raft      string `toml:"raft" default:"the own [[peers]] entry, else as bind.raft" help:"address of this node that the other nodes are told"`
}

// Peer is one node of a cluster, the same list on all nodes. Complete turns the addresses that are given into
// HOST:PORT.
type Peer struct {
	ID    int32  `toml:"id"`
	Kafka string `toml:"kafka"` // what clients are told
	WAL   string `toml:"wal"`   // accepted and not used, may be empty
	Raft  string `toml:"raft"`  // what the other nodes connect to
}

// PeerTLS encrypts the links between nodes, which then authenticate each other.
type PeerTLS struct {
	Cert string `toml:"cert" is:"path" help:"PEM file with this node's certificate for connections between nodes; leave cert, key and ca empty for plain TCP"`
	Key  string `toml:"key" is:"path" help:"PEM file with the key of the certificate"`
	CA   string `toml:"ca" is:"path" help:"PEM file with the authorities that sign the certificates of all nodes"`
}

// Topics are the rules for making topics.
type Topics struct {
	AutoCreate bool  `toml:"auto_create" default:"true" help:"create a topic when a client asks for its metadata (auto.create.topics.enable)"`
	Partitions int32 `toml:"partitions" default:"1" help:"partitions of a topic that is created without a number (num.partitions)"`
}

// Log holds the defaults of topic configs and what all partition logs share.
type Log struct {
	SegmentBytes            Size          `toml:"segment_bytes" default:"1GiB" help:"size at which a new segment begins (segment.bytes)"`
	SegmentTime             time.Duration `toml:"segment_time" default:"7d" help:"age at which a new segment begins (segment.ms)"`
	RetentionBytes          Size          `toml:"retention_bytes" default:"unlimited" help:"size of a partition above which its oldest segments are deleted (retention.bytes)"`
	RetentionTime           time.Duration `toml:"retention_time" default:"7d" help:"age above which segments are deleted; unlimited keeps them (retention.ms)"`
	RetentionCheckInterval  time.Duration `toml:"retention_check_interval" default:"5m" help:"how often retention is checked"`
	ProducerExpiration      time.Duration `toml:"producer_expiration" default:"1d" help:"how long a partition remembers an idle producer (producer.id.expiration.ms)"`
	CompactionCheckInterval time.Duration `toml:"compaction_check_interval" default:"15s" help:"how often to look for logs to compact (log.cleaner.backoff.ms)"`
	CompactionRate          Size          `toml:"compaction_rate" default:"32MiB" help:"bytes per second that compaction may read and write (log.cleaner.io.max.bytes.per.second)"`
	CompactionMemory        Size          `toml:"compaction_memory" default:"64MiB" help:"memory for keys during a compaction; more keys go through a temporary file (log.cleaner.dedupe.buffer.size)"`
	MaxMessageBytes         Size          `toml:"max_message_bytes" default:"1048588" help:"largest record batch that is accepted (max.message.bytes)"`
	IndexIntervalBytes      Size          `toml:"index_interval_bytes" default:"4KiB" help:"bytes of log between two index entries (index.interval.bytes)"`
	IndexBytes              Size          `toml:"index_bytes" default:"10MiB" help:"largest index of a segment (segment.index.bytes)"`
}

// Groups are the rules for consumer groups.
type Groups struct {
	OffsetsPartitions      int32         `toml:"offsets_partitions" default:"50" help:"partitions of __consumer_offsets when it is created (offsets.topic.num.partitions)"`
	OffsetsReplication     int32         `toml:"offsets_replication_factor" default:"the number of nodes, 3 at most" help:"replicas of __consumer_offsets when it is created (offsets.topic.replication.factor); 0 takes the default"`
	OffsetsRetention       time.Duration `toml:"offsets_retention" default:"7d" help:"how long offsets are kept after the last member has left their group (offsets.retention.minutes)"`
	RetentionCheckInterval time.Duration `toml:"retention_check_interval" default:"10m" help:"how often to look for offsets and groups that expire (offsets.retention.check.interval.ms)"`
	OffsetMetadataBytes    Size          `toml:"offset_metadata_bytes" default:"4096" help:"longest text that a client may store with an offset (offset.metadata.max.bytes)"`
	InitialRebalanceDelay  time.Duration `toml:"initial_rebalance_delay" default:"3s" help:"how long an empty group waits for more members before its first rebalance (group.initial.rebalance.delay.ms)"`
	MinSessionTime         time.Duration `toml:"min_session_time" default:"6s" help:"shortest session timeout that a member may ask for (group.min.session.timeout.ms)"`
	MaxSessionTime         time.Duration `toml:"max_session_time" default:"30m" help:"longest session timeout that a member may ask for (group.max.session.timeout.ms)"`
	MaxSize                int32         `toml:"max_size" default:"2147483647" help:"most members in a group of the classic protocol (group.max.size)"`
	ConsumerSessionTime    time.Duration `toml:"consumer_session_time" default:"45s" help:"a member of the newer protocol that sends nothing for this long is removed (group.consumer.session.timeout.ms)"`
	ConsumerHeartbeat      time.Duration `toml:"consumer_heartbeat_interval" default:"5s" help:"how often members of the newer protocol are told to send heartbeats (group.consumer.heartbeat.interval.ms)"`
	ConsumerMinSession     time.Duration `toml:"consumer_min_session_time" default:"45s" help:"smallest consumer.session.timeout.ms that a group may be configured with (group.consumer.min.session.timeout.ms)"`
	ConsumerMaxSession     time.Duration `toml:"consumer_max_session_time" default:"60s" help:"largest consumer.session.timeout.ms that a group may be configured with (group.consumer.max.session.timeout.ms)"`
	ConsumerMinHeartbeat   time.Duration `toml:"consumer_min_heartbeat_interval" default:"5s" help:"smallest consumer.heartbeat.interval.ms that a group may be configured with (group.consumer.min.heartbeat.interval.ms)"`
	ConsumerMaxHeartbeat   time.Duration `toml:"consumer_max_heartbeat_interval" default:"15s" help:"largest consumer.heartbeat.interval.ms that a group may be configured with (group.consumer.max.heartbeat.interval.ms)"`
	ConsumerMaxSize        int32         `toml:"consumer_max_size" default:"2147483647" help:"most members in a group of the newer protocol (group.consumer.max.size)"`
	ConsumerAssignors      string        `toml:"consumer_assignors" default:"uniform,range" help:"assignors that members of the newer protocol may choose from; the first is the default (group.consumer.assignors)"`
	ConsumerMigration      string        `toml:"consumer_migration_policy" default:"bidirectional" help:"which groups may change protocol while they have members: bidirectional, upgrade, downgrade or disabled (group.consumer.migration.policy)"`
}

// Transactions are the rules for transactions.
type Transactions struct {
	StatePartitions     int32         `toml:"state_partitions" default:"50" help:"partitions of __transaction_state when it is created (transaction.state.log.num.partitions)"`
	StateReplication    int32         `toml:"state_replication_factor" default:"the number of nodes, 3 at most" help:"replicas of __transaction_state when it is created (transaction.state.log.replication.factor); 0 takes the default"`
	MaxTime             time.Duration `toml:"max_time" default:"15m" help:"longest transaction timeout that a producer may ask for (transaction.max.timeout.ms)"`
	IDExpiration        time.Duration `toml:"id_expiration" default:"7d" help:"how long an unused transactional id is remembered (transactional.id.expiration.ms)"`
	AbortCheckInterval  time.Duration `toml:"abort_check_interval" default:"10s" help:"how often to look for transactions that have timed out (transaction.abort.timed.out.transaction.cleanup.interval.ms)"`
	ExpiryCheckInterval time.Duration `toml:"expiry_check_interval" default:"1h" help:"how often to look for transactional ids that expire (transaction.remove.expired.transaction.cleanup.interval.ms)"`
}

// Access has the settings for permissions.
type Access struct {
	ACLs        bool   `toml:"acls" default:"false" help:"allow clients only what an ACL allows, and let ACLs be changed (authorizer.class.name); set it alike on all nodes"`
	SuperUsers  string `toml:"super_users" help:"principals that may do everything, such as User:admin;Group:ops (super.users)"`
	OpenUnruled bool   `toml:"open_unruled" default:"false" help:"allow everybody to use resources that have no ACL (allow.everyone.if.no.acl.found)"`

	FirstUser      string        `toml:"first_user" is:"secret" help:"NAME:PASSWORD of a user who may do everything; made once, when the cluster is formed"`
	TokenSecret    string        `toml:"token_secret" is:"secret" help:"what delegation tokens are made with, the same on all nodes; without it there are none (delegation.token.secret.key)"`
	Reauthenticate time.Duration `toml:"reauthenticate" default:"unlimited" help:"how long a login counts; clients log in again on the open connection, and others are cut off (connections.max.reauth.ms)"`

	DisconnectRevoked bool `toml:"disconnect_revoked" default:"false" help:"close a connection when its user is deleted, its password is changed, or its token expires; set it alike on all nodes"`
}

// First returns the name and the password of the first user; both are empty if there is none.
func (a *Access) First() (name, password string) {
	name, password, _ = strings.Cut(a.FirstUser, ":")
	return name, password
}

// Principals returns the super users.
func (a *Access) Principals() []string {
	var names []string
	for name := range strings.SplitSeq(a.SuperUsers, ";") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// Limits bound what clients and other nodes can take.
type Limits struct {
	Connections      int32         `toml:"connections" default:"20000" help:"most client connections at once; further ones are closed. Fewer if the process may not open enough files"`
	IdleTime         time.Duration `toml:"idle_time" default:"10m" help:"a connection without requests is closed after this time"`
	StallTime        time.Duration `toml:"stall_time" default:"30s" help:"a connection is closed when a client stops for this long in the middle of a request or reply, or when the rest of a request gets no memory for this long, but at least 30s"`
	RequestBytes     Size          `toml:"request_bytes" default:"100MiB" help:"largest request; a larger one closes its connection"`
	RequestMemory    Size          `toml:"request_memory" default:"256MiB" help:"memory for the unanswered requests of all connections; further requests wait"`
	ConnectionMemory Size          `toml:"connection_memory" default:"16MiB" help:"memory that the unanswered requests of one connection may take before its next one is read"`
	Pipeline         int32         `toml:"pipeline" default:"256" help:"most unanswered requests of one connection; further ones wait"`
	ProduceTime      time.Duration `toml:"produce_time" default:"10s" help:"time limit of a produce request; with acks=all the client's own timeout counts instead"`
	RequestTime      time.Duration `toml:"request_time" default:"30s" help:"time limit of any other request"`
	FetchBytes       Size          `toml:"fetch_bytes" default:"55MiB" help:"largest fetch reply, whatever the client asks for (fetch.max.bytes)"`
	FetchSessions    int32         `toml:"fetch_sessions" default:"1000" help:"most incremental fetch sessions; further clients send full requests"`
	PeerQueue        Size          `toml:"peer_queue" default:"64MiB" help:"most bytes that wait for one other node; more is dropped, and Raft sends it again"`
	PeerSilence      time.Duration `toml:"peer_silence" default:"500ms" help:"another node counts as dead when nothing is heard from it for this long; it is pinged every 100 ms"`
	CatchupRate      Size          `toml:"catchup_rate" default:"512MiB" help:"bytes per second that this node sends to replicas that copy what they lack, all together"`
	Catchups         int32         `toml:"catchups" default:"4" help:"most such copies at once; further ones wait"`
	HoldTime         time.Duration `toml:"hold_time" default:"1s" help:"an actor that takes longer for one message is logged and counted in chronik_actor_slow_total; unlimited disables the check"`
	DrainTime        time.Duration `toml:"drain_time" default:"15s" help:"time for unfinished requests when the node is stopped"`
}

// Storage bounds the write-ahead log and guards the disk.
type Storage struct {
	WALDir          string `toml:"wal_dir" is:"path" default:"wal in data_dir" help:"folder for the write-ahead log, outside of data_dir and of this node alone; worth it on a disk of its own that syncs fast. To change it, stop the node and move the files"`
	WALFileBytes    Size   `toml:"wal_file_bytes" default:"64MiB" help:"size of each file of the write-ahead log; files are allocated in full and reused"`
	CheckpointBytes Size   `toml:"checkpoint_bytes" default:"256MiB" help:"bytes of write-ahead log between checkpoints; limits how long a start after a crash takes"`
	PlaceBytes      Size   `toml:"place_bytes" default:"0" help:"a partition with at least this much to write at once writes its large batches straight to their segment, not to the log first; that costs another sync. 0 takes 256KiB, and 32KiB while many partitions share the disk; unlimited writes everything to the log first"`
	ReserveBytes    Size   `toml:"reserve_bytes" default:"256MiB" help:"free disk space below which producers are refused; they are served again at 1.25 times this"`
}

// Remote names the bucket for tiered storage and backups, the same on all nodes.
type Remote struct {
	URL            string        `toml:"url" help:"bucket for the old segments of topics with remote.storage.enable, and for backups: s3://bucket/prefix, or a folder that all nodes share; empty: there is none"`
	Endpoint       string        `toml:"endpoint" help:"URL of a service that speaks S3, such as https://s3.example.com:9000; empty: Amazon"`
	Region         string        `toml:"region" help:"region of the bucket; empty: AWS_REGION, else Amazon is asked and other services get us-east-1"`
	AccessKey      string        `toml:"access_key" help:"id of the key for the bucket; empty: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, else the shared credentials file"`
	SecretKey      string        `toml:"secret_key" is:"secret" help:"secret of that key"`
	Role           bool          `toml:"role" default:"false" help:"where no key is found, use the role of the machine or the pod (IAM)"`
	CA             string        `toml:"ca" is:"path" help:"PEM file with authorities that sign the certificate of the endpoint, besides those of the system"`
	Addressing     string        `toml:"addressing" default:"auto" help:"where requests name the bucket: path (endpoint/bucket), virtual-host (bucket.endpoint), or auto, which is virtual-host at Amazon, Google and Alibaba and path elsewhere"`
	Encryption     string        `toml:"encryption" default:"none" help:"server-side encryption that uploads ask for: sse-s3, sse-kms, or none, which leaves it to the default of the bucket"`
	KMSKeyID       string        `toml:"kms_key_id" help:"id, alias or ARN of the KMS key for sse-kms; empty: the default key of the service"`
	CacheBytes     Size          `toml:"cache_bytes" default:"1GiB" help:"room in data_dir for what was read from the bucket; at least 32MiB; 0 takes the default"`
	Lag            time.Duration `toml:"lag" default:"1h" help:"records of a segment that is still open are uploaded after waiting this long; unlimited waits until it is closed; 0 takes the default"`
	Grace          time.Duration `toml:"grace" default:"1h" help:"how long an object that no partition refers to stays in the bucket; 0 takes the default"`
	BackupInterval time.Duration `toml:"backup_interval" default:"5m" help:"how often a backup is written to the bucket; unlimited: only on request; 0 takes the default"`
	BackupTopics   string        `toml:"backup_topics" default:"compacted" help:"the topics whose records a backup includes: compacted, all or none; the topic config remote.backup.enable overrides it"`
}

// Memory steers the garbage collector. GOMEMLIMIT and GOGC in the environment win.
type Memory struct {
	Limit     Size  `toml:"limit" default:"0" help:"memory that the garbage collector aims for; 0 takes 60 % of what the machine or container has, and leaves the rest to the page cache"`
	GCPercent int32 `toml:"gc_percent" default:"100" help:"how much the heap may grow between two collections, in percent of its live data, which counts as at least 64 MiB; 20 while live data grows slowly"`
}

// Audit is about the record of who did what. The log has it in any case.
type Audit struct {
	Topic bool `toml:"topic" default:"false" help:"also write who did what into the topic __chronik_audit"`
}

// Admin is about the HTTP listener.
type Admin struct {
	TLS     AdminTLS `toml:"tls"`
	APIKey  string   `toml:"api_key" is:"secret" env:"CHRONIK_ADMIN_API_KEY" help:"key that opens every admin route, in the header X-API-Key; with it, callers on this machine need credentials, too"`
	Console bool     `toml:"console" default:"true" help:"show the console, for people with a browser, at / of the HTTP listener"`
	Pprof   bool     `toml:"pprof" default:"false" help:"serve /debug/pprof"`
	Faults  bool     `toml:"faults" default:"false" help:"serve /admin/faults, which makes actors fail on purpose; for tests only"`

	RequireLogin  bool `toml:"require_login" default:"false" help:"while logins or ACLs are on, callers on this machine need credentials for the admin routes, too, and so do the status, the tree, profiles and the metrics of topics and groups"`
	RequireTLS    bool `toml:"require_tls" default:"false" help:"while logins or ACLs are on, other machines get neither the console nor routes that need credentials over plain HTTP"`
	PublicMetrics bool `toml:"public_metrics" default:"false" help:"serve the metrics of topics and groups without credentials in spite of admin.require_login"`

	ConsoleURL string `toml:"console_url" help:"address at which browsers reach the console behind a proxy, such as https://chronik.example; single sign-on returns there"`
}

// AdminTLS encrypts the HTTP listener. The zero value is plain HTTP.
type AdminTLS struct {
	Cert    string `toml:"cert" is:"path" help:"PEM file with the certificate of the HTTP listener; empty: plain HTTP"`
	Key     string `toml:"key" is:"path" help:"PEM file with its key, if that is not in admin.tls.cert"`
	CA      string `toml:"ca" is:"path" help:"PEM file with the authorities that sign certificates of clients; the commands of chronik-server trust them too"`
	Clients string `toml:"clients" default:"none" help:"none, requested or required: whether clients of the HTTP listener need a certificate"`
	Names   string `toml:"names" help:"rules that map a client certificate to a principal, or DEFAULT for its subject (ssl.principal.mapping.rules); if set, a certificate is a login even without access.acls"`
}
