// Package broker runs one Chronik node, a Kafka-compatible broker. Programs embed a node with Start or
// Props. The package's actor is the root of the node's supervision tree: it starts its children in order,
// restarts those that fail, and drives the controlled shutdown.
//
//	actor     broker
//	parent    none, or whoever embeds the node
//	children  storage, disks, raft, metadata, audit, partitions, brokers, groups, transactions, exporter,
//	          refetch, telemetry, shares, recall, tier, backup, local, tunnel, console, listener-<name>, admin,
//	          producer, reconciler, history, registry, registrylog, registryhttp, policy, mirrors, events
//	owns      the order in which children start and stop; the backoff between their restarts, and between
//	          the attempts of a node of Props to start
//	on panic  the node stops
//	loses     nothing that is not in the write-ahead log
//	mailbox   one by one
//	blocks    on disk: when the data directory learns its cluster's id, and at the end while removed
//	          segments are still being freed
//	receives  Stop, Await, Subscribe, Unsubscribe, Produce, Request, Fetch, Watch, Next, Unwatch,
//	          replicamanager.Moved, storage.Opened, disks.Opened, storage.Failed, server.Bound, listener.Bound,
//	          listener.Drained, localactor.Drained, admin.Opened, admin.Failed, metadata.ImageChanged,
//	          metadata.Removed, replicamanager.LeadersReady, checkReadiness, electionOver, shutdownExpired,
//	          lingered, raftactor.Offline, raftactor.Online,
//	          raftactor.Resigned, janitor.CheckpointsMade, raftactor.DataLost,
//	          link.Refused, policyactor.Changed, rebuild, Send, describeEndpoint,
//	          *kit.HostRequest, hostStopping, Stopped, kafkaclient.Drained,
//	          kafkaclient.Continuation, metadata.Submitted,
//	          retryTopic, maintenanceBegun, registryserver.Bound, link.Incoming,
//	          review, *health.RestartError, nextAttempt, link.Up, link.Down
//	sends     Ready, Failed, LeaderChanged and Stopped; requests to local; listener.Open, listener.Drain,
//	          localactor.Drain, metadata.Announce, coordinatorkit.Look, raftactor.Subscribe, raftactor.Resign,
//	          janitor.CheckpointNow, replicamanager.Reconfigure, metadata.Submit, metadata.Subscribe
//
// Group, Workers and Remote have root actors of their own, above the actors of actors/kafkaclient:
//
//	actor     group, remote
//	parent    whoever spawns them
//	children  member, or producer
//	owns      the connections to the brokers
//	on panic  the supervisor of the host decides
//	loses     uncommitted offsets, or unacknowledged records
//	mailbox   one by one
//	blocks    never
//	receives  Await, Stop, kafkaclient.Joined, kafkaclient.Drained, Send, describeEndpoint, hostStopping,
//	          Describe, MemberEvent, kafkaclient.Stalled
//	sends     Ready, Stopped, kafkaclient.Drain, kafkaclient.DescribeMember; MemberEvent to the EventStream
//
// # Startup
//
//	storage opens       the data directory is locked and identified, and the WAL is replayed
//	raft, metadata,     peers are served first, then links dial; Raft groups start from WAL and metadata;
//	partitions          a new cluster is bootstrapped, or an existing one joined
//	listener binds      the port is known and taken; clients that connect wait in the backlog
//	broker registers    the metadata image lists this node with its endpoints; a new node is admitted first
//	policy settles      the cluster has this node's settings, and listeners that are too weak close
//	topics exist        those of Options.Topics that are missing are created
//	leaders are ready   all partitions have leaders, the local replicas are open, the group and
//	                    transaction coordinators have loaded their logs, and the node is a voter of
//	                    the metadata quorum; or 5 s have passed
//	listener opens      the first request is served
//
// Each step begins when the previous step has finished. If one fails, a node of Props stops its children and
// begins again after a backoff; start_attempts.go has the details.
//
// # Controlled shutdown
//
//	clients finish      Group and Workers leave their groups, and the records of Send are acknowledged
//	leaders move        Raft groups transfer leadership, while clients can still ask for the new leaders
//	listener drains     connections respond to their outstanding requests and close
//	local drains        outstanding in-process requests finish
//	janitor             writes checkpoints, so that the next start has little of the WAL to replay
//	children stop       each before the children that it sends requests to
//
// Stop begins these steps. The first five have time limits, and skipping them loses no acknowledged record.
// controlled_shutdown.go has the details.
//
// # Supervision
//
// The table in children.go describes each child: its spec, when it starts and stops, its restart policy, and
// the calls of other nodes that it answers.
//
// A child that fails is restarted with a growing backoff. When the host of the Raft groups fails, metadata
// and partitions are restarted too, since their groups are gone. Storage is never restarted: its failure is
// fatal to the node, except for a damaged WAL that is found at the start (data_recovery.go).
//
// # Parts
//
// Actor decides when a child runs, and alone changes the phase. resources has what the children share, and
// makes their specs. No part refers to its owner, except through the specs in children. Many read the cluster
// through clusterView.
//
//	of Actor       startup (readiness.go), topicCreation (declared_topics.go), children (supervision.go),
//	               attempts (start_attempts.go), callers, clientActors, controlledShutdown,
//	               restartMaintenance, dataRecovery
//	of resources   nodeStorage (shards.go), nodeEvents (event_log.go), kafkaListeners (listeners.go),
//	               remote (tiered_storage.go), schemaRegistry (registry.go), budgets, security, coordinators
//
// # In a Go program
//
// Start runs a node in a program that has no actors of its own. Any Kafka client can connect to the node, as
// the examples of Start show.
//
// Send, Group and Workers produce and consume at any node, and Client returns a franz-go client. All four
// also work with Remote in place of Props. docs/use/embedding.md is their tutorial.
//
// Props makes the node an actor of an application that uses protoactor already, under that application's
// supervisor. The examples of this package show both, a cluster in one process, and a node that is
// restarted. There is no global state: names, logger, metrics, clock, file system and network come from the
// host, and one process may run several nodes.
//
//	setting                  note
//	DataDir                  each node has its own, and locks it
//	Bind.Kafka               127.0.0.1:9092, or all addresses if Peers, Join or Advertise names another host;
//	                         with port 0 the node picks a free one: see Running.Addr, Ready.Kafka;
//	                         config.Off opens no Kafka port
//	Bind.Metrics             HTTP on 127.0.0.1:(10000 + node id), unless it is config.Off
//	Peers, NodeID, Bind.Raft a cluster: the same list on all nodes; it sets the default replication factor
//	Join                     in place of Peers: the Raft address of a node of a running cluster
//	PeerSecret               a Raft port beyond loopback needs it, or PeerTLS
//	Storage.WALFileBytes     by default four files of 1 MiB at first, which grow to 64 MiB with the load
//	LogLevel, Memory         ignored: the host configures the logger and the garbage collector
//
// With a memnet.Network no port is opened: Bind.Kafka is then any HOST:PORT, which clients dial through that
// network. An idle node takes less than 1 MiB of memory and one goroutine, and 2.7 MiB more if Start creates
// an actor system for it. A stopped node leaves no goroutine, file or port behind.
//
// # Messages of the host
//
//	message                       reply                   purpose
//	Await                         Ready                   when the node serves, or why it does not
//	Subscribe, Unsubscribe        Ready, LeaderChanged,   events of the node
//	                              Failed, Stopped
//	Send                          Sent                    a record, to whichever node leads its partition
//	Produce                       Produced                a batch, to a partition that this node leads
//	Fetch                         Fetched                 records, within limits, with or without waiting
//	Watch, Next, Unwatch          Arrived                 records as they arrive, at the pace of the caller
//	Request                       Responded               any other Kafka request
//	Stop                          Stopped                 controlled shutdown
//
// An actor of the host sends these to the PID with Context.Request; Go code without actors uses kit.Ask with
// Running.System and Running.Broker. The reply carries the Token of the request, which tells apart several
// requests of one caller: two watches need two tokens. Watches and subscriptions end with the actor that
// asked for them.
//
// # Errors
//
//	problem                    how it shows                         what to do
//	startup fails              Start's error; Ready.Err; with       correct what it names and start again;
//	                           Props the actor system's log         Props retries if the cause can pass
//	a fatal error              Running.Done; Failed; the actor      Stop and Start; with Props the supervisor
//	                           of Props logs it and fails           of the host restarts it
//	the node is not serving    Err wraps kit.ErrStopped             retry after Ready
//	another node leads         protocol.NotLeaderOrFollower         ask the node that LeaderChanged names, or
//	                                                                use Send and Group, which follow leaders
//	the request is refused     Err with Kafka's code, which         what a Kafka client would do
//	                           protocol.CodeOf returns
//
// After an error the records of a Produce may have been written all the same. A Produce that names its
// Producer can be repeated without creating duplicates.
//
// # Scope
//
// The requests of Kafka clients do not pass through the root actor, and neither do the status
// (internal/report) and cluster changes (internal/changes). Imported by cmd and by programs that embed a
// node.
//
// This package is part of the supported API.
package broker
