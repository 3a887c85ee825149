// Package actors is the parent directory of the broker's actors and of the packages that support them. This
// page is their index.
//
// # Packages
//
// Each folder imports only the folders that follow it in this list:
//
//   - broker: the root actor, with the start and the controlled shutdown of a node
//   - eventstore: a persistence provider for protoactor-go that keeps events and snapshots in Kafka topics
//   - console: the web console, its record search, and a day of time series (history)
//   - adminclient: the operations that the command line and the console share
//   - ops: the HTTP APIs (admin, registry), backup and restore, mirrors, topic and lag metrics (exporter),
//     the event log (eventlog), and the repair, drain and balance of a cluster (reconciler)
//   - kafkaclient: the producer, consumer groups and workers of an application
//   - local: requests from actors of the same process
//   - frontend: sockets, request ordering and backpressure (listener, conn), and Kafka connections from this
//     process to any node without a Kafka port (tunnel)
//   - request: a handler for each Kafka API, authorization, and client metrics (telemetry, KIP-714)
//   - coordinator: consumer, share and Streams groups with their offsets (groups), share-partitions and their
//     dead-letter queue (shares, KIP-932), transactions, and the code that they share (coordinatorkit)
//   - registry: the schema registry, and the validation of records against it
//   - login, quota, audit: SASL authentication and TLS certificates, client quotas, and the audit log
//   - partition: the replicated state machine of one partition and its waiting fetches; the replicas of this
//     node, their moves, retention and recovery (replicamanager); compaction (cleaner); the repair of damaged
//     batches from other replicas (refetch); and tiered storage (tier, remotefetch, KIP-405)
//   - metadata: the controller, the metadata image, the bootstrap of a cluster, and Kafka requests from one
//     broker to another (interbroker)
//   - config: the settings
//   - events: the kinds of events and problems, and their recorder
//   - kit, memnet: the actor runtime, and an in-memory network
//
// Replication is in the top-level directory raftactor; raftactor/group has elections and the ISR. The
// write-ahead log (WAL) and the segments are in storage.
//
// # Supervision tree
//
// A test compares this drawing with the tree of a running broker. Actor paths are a released interface, so
// some of them differ from the names of their packages.
//
//	broker                     starts the other actors and stops them, in dependency order
//	├─ storage                 locks and opens the data directory
//	│  ├─ wal                  group commit: one write and one fsync for all pending entries
//	│  │  └─ sync-<n>          runs a slow fsync while the next WAL frame is written
//	│  ├─ janitor              writes checkpoints and monitors free disk space
//	│  ├─ sorter               copies batches from WAL files into segment files, and frees WAL files
//	│  │  └─ flush-<n>         fsyncs the segment files that the sorter has written
//	│  └─ scrubber             reads all local data from the disk at intervals, to find damage
//	├─ disks                   opens the further storage shards, if the node has any
//	│  └─ storage-<n>          one shard, with its own write-ahead log and replicas
//	│     ├─ wal               as above
//	│     │  └─ sync-<n>       as above
//	│     ├─ janitor           as above
//	│     ├─ sorter            as above
//	│     │  └─ flush-<n>      as above
//	│     └─ scrubber          as above
//	├─ raft                    hosts all Raft replicas of this node
//	│  ├─ server               accepts the links of peers
//	│  ├─ link-<node>          connects to one peer, sends to it in order and detects its failure
//	│  └─ group-<name>         Raft core of the metadata or of one partition replica
//	│     ├─ applier           applies committed entries to the state machine
//	│     └─ catchup           receives a snapshot transfer from another node
//	├─ metadata                publishes the metadata image, and submits changes to the controller
//	├─ audit                   writes audit events to the log and to a topic
//	├─ events                  logs and stores what the cluster does by itself, and its problems
//	├─ partitions              replica manager: starts and stops replicas, and runs retention
//	│  ├─ cleaner              chooses the logs to compact, and sets the rates
//	│  │  └─ compactor-<n>     compacts one log, or scans those of a shard
//	│  ├─ mover-<name>         copies one replica to another shard, or removes what it has left there
//	│  └─ partition-<name>     tracks the leadership and the waiting fetches of one replica
//	├─ brokers                 sends Kafka requests to other brokers, and serves theirs
//	│  └─ call-<id>            serves one broker request that waits for other actors or for the disk
//	├─ groups                  runs a coordinator for each partition of __consumer_offsets led here
//	│  ├─ expressions          matches the regular expressions of subscriptions against topics
//	│  └─ coordinator-<n>      loads groups from the log, writes their records and runs their timers
//	│     └─ consumers-<group> owns the members, assignments and offsets of one group
//	├─ transactions            runs a coordinator for each partition of __transaction_state led here
//	│  └─ coordinator-<n>      commits and aborts transactions, and has their markers written
//	├─ shares                  runs the share-partitions of the partitions led here
//	│  ├─ share-<group>-<...>  one share-partition: acquires records for share consumers
//	│  └─ letters              dead-letter queue writer
//	├─ recall                  remote fetch: downloads tiered records into a cache
//	├─ tier                    uploads segments to the bucket, and deletes local and expired segments
//	├─ backup                  writes backups to the bucket, and restores from them
//	├─ mirrors                 brings the partitions led here to the copy state of their topics
//	│  ├─ mirror-<name>        gives the partitions of one mirror to its fetchers
//	│  │  ├─ fetcher-<n>       copies records from one broker of the source
//	│  │  └─ sync              on the controller: copies topics, ACLs and offsets, and promotes
//	│  └─ operation-<n>        carries out one request, such as mirror add
//	├─ registry                schema registry: follows the topic _schemas, and appends to it
//	├─ registrylog             serves this node's replica of _schemas to the registries of all nodes
//	├─ registryhttp            HTTP listener of the schema registry
//	├─ listener-<name>         accepts connections
//	│  └─ conn-<n>             serves one Kafka connection, and responds in request order
//	│     ├─ write-<id>        collects the results of one produce request at a time
//	│     ├─ fetch-<id>        serves the fetch requests of the connection
//	│     ├─ share-<id>        serves the share fetches and acknowledgements of the connection
//	│     └─ call-<id>         serves one request that waits for other actors or for the disk
//	├─ local                   serves actors of the same process, without a socket
//	│  ├─ write-<id>           collects the results of one produce request at a time
//	│  ├─ call-<id>            serves one request that waits for other actors or for the disk
//	│  └─ pull-<id>            decodes the records of one Fetch or Watch
//	│     └─ fetch-<id>        reads those records, and waits for new ones
//	├─ producer                writes the records that the embedding program sends
//	├─ tunnel                  accepts Kafka connections from the embedding program and the console
//	│  └─ conn-<n>             serves one such connection, with children as below a listener, such as:
//	│     ├─ write-<id>        collects the results of one produce request at a time
//	│     └─ call-<id>         serves one request that waits for other actors or for the disk
//	├─ console                 queues the searches of console users
//	│  └─ search-<n>           runs one step of a record search
//	├─ history                 keeps a day of throughput, latency and lag for the console
//	├─ telemetry               aggregates client metrics, and forwards them to a collector
//	├─ policy                  stores the node's settings in the policy of the cluster
//	├─ reconciler              in a cluster: repairs, drains and balances
//	├─ refetch                 fetches damaged batches again from another replica
//	├─ exporter                looks up end offsets and record timestamps for lag metrics
//	└─ admin                   serves HTTP: metrics, health, status and administration
//
// # Failures
//
// To restart an actor, its parent stops it and spawns a new instance. If a child of broker fails more than 10
// times in a minute, the node stops.
//
//	failed actor               consequence
//	write, fetch, call         The client gets an error response to that request.
//	conn                       The socket closes, and its requests end.
//	listener, admin            It is restarted with backoff.
//	local, pull                Waiting callers get an error, and local is restarted.
//	applier or group           Both restart from the WAL. A sixth failure in 30 s takes the replica offline.
//	partition                  It is restarted, and waiting fetches read again.
//	cleaner, compactor         It is restarted, and an interrupted compaction goes on at its last swap.
//	metadata, partitions       It is restarted from the image and the running Raft groups.
//	audit                      It is restarted. Events not yet in the topic remain only in the log.
//	tunnel                     Its connections close, and their clients connect again.
//	console, search            Waiting pages get an error and retry; a search resumes at its position.
//	history                    It is restarted, and the charts lose the past of this node.
//	telemetry                  It is restarted, and clients fetch their subscriptions again.
//	policy                     It is restarted. The node goes on applying the policy.
//	reconciler                 It is restarted, and plans again from the metadata.
//	refetch                    It is restarted, and the repair in progress starts over.
//	exporter                   It is restarted, and one scrape lacks the lag of some groups.
//	brokers                    It is restarted. Pending requests to other brokers fail and are retried.
//	groups, its coordinator    It is restarted, and groups are loaded from the log again.
//	expressions                It is restarted, and groups have their expressions matched again.
//	consumers                  The coordinator loads the group from the log, and its members rejoin.
//	shares, share              It is restarted, and unacknowledged records are delivered again.
//	"letters" (DLQ writer)     It is restarted. Its pending records wait until their share-partition reloads.
//	"recall" (remote fetch)    It is restarted. Fetches of tiered records fail and are retried.
//	tier                       It is restarted, and interrupted uploads start over.
//	backup                     It is restarted and soon writes a backup. A restore has to be repeated.
//	mirrors, mirror, fetcher   It is restarted, and its partitions are checked against the source again.
//	"sync" of a mirror         It is restarted, and compares both clusters again.
//	operation                  The command gets an error, and can be repeated.
//	transactions, its child    It is restarted, and completes the transactions that the log shows as decided.
//	raft                       It is restarted together with metadata and partitions.
//	link, server               It is restarted with backoff. Queued messages are lost, as on a network.
//	catchup                    Its group is restarted, and keeps the chunks that it has received.
//	wal, storage, disks        The node stops with an error, because the state of the disk is unknown.
//
// An actor that hangs is fenced, and then restarted in the same way. These could not run beside a successor:
//
//	hung actor                 consequence
//	applier                    Its replica is offline until the turn ends.
//	wal, sync, broker, raft,   The node is stalled: the other nodes take over its leaderships.
//	link, server
//	storage, janitor, sorter,  The status reports it.
//	scrubber, tier
//
// If such a hang lasts, the node asks its owner for a restart; see package raftactor/health.
//
// The only code of this package is Docs, from which the console shows the cards of actors. This package is
// not part of the supported API.
package actors
