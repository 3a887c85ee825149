// Package broker is one node: it starts the parts of the node in order, repairs them, and stops them in
// reverse.
//
//	actor     broker
//	parent    none, or whoever embeds the node
//	children  storage, raft, metadata, audit, partitions, brokers, groups, transactions, exporter,
//	          telemetry, shares, recall, tier, backup, local, console, listener-<name>, admin
//	owns      the order in which parts start and stop; the pace at which they are rebuilt
//	on panic  the node stops
//	loses     nothing that is not in the write-ahead log
//	mailbox   one by one
//	blocks    on disk: when the data directory learns its cluster's id, and at the end while removed
//	          segments are still being freed
//	receives  Stop, Await, Subscribe, Unsubscribe, Produce, Request, Fetch, Watch, Next, Unwatch,
//	          replicamanager.Moved, storage.Opened, storage.Failed, server.Bound, listener.Bound,
//	          listener.Drained, local.Drained, admin.Opened, admin.Failed, metadata.ImageChanged,
//	          metadata.Removed, replicamanager.LeadersReady, openingLook, electionOver, drainLate,
//	          raftactor.Offline, raftactor.Resigned, janitor.CheckpointsMade, raftactor.Forgotten,
//	          link.Refused, link.Up, link.Returned, askSettings, rebuild
//	sends     Ready, Failed, LeaderChanged and Stopped; what local takes; listener.Open, listener.Drain,
//	          local.Drain, metadata.Announce, coordinatorkit.Look, raftactor.Subscribe, raftactor.Resign,
//	          janitor.CheckpointNow, link.Call
//
// # From nothing to ready
//
//	storage opens       lock, identity, write-ahead log replayed
//	raft, metadata,     peers are served first, then links dial; groups start as the log and the image say;
//	partitions          a new cluster is formed, or an existing one joined
//	listener binds      the port is known and taken; clients that connect wait in the backlog
//	broker registers    the image names this node and its address
//	leaders are ready   of the partitions that exist, the replicas here are open, the groups and
//	                    transactions that are coordinated here are known, and a node that has joined votes on
//	                    the metadata; or 5 s are over
//	listener opens      the first request is served
//
// Each step begins when the one before has answered.
//
// # From serving to gone
//
//	raft resigns        leaderships go to other nodes while clients are still served and told where to go
//	listener drains     requests under way are answered
//	local drains        the same for requests of actors in this process
//	janitor             checkpoints, so that the next start has little to replay
//	parts stop          those that ask others before those that answer
//
// A part that does not answer in time is skipped.
//
// # Repairs
//
// A child that fails is built again with growing back-off. When the host of the Raft groups fails, metadata
// and partitions are rebuilt too, since their groups are gone. Storage is never rebuilt: the node stops and
// says why.
//
// # In a Go program
//
// Start runs a node in a program that has no actors of its own. Any Kafka client can connect to it:
//
//	settings := kafkaconfig.Default() // a node by itself, on port 9092
//	settings.DataDir = "/var/lib/orders"
//	node, err := broker.Start(ctx, broker.Options{Config: settings, Log: log})
//	...
//	client, err := kgo.NewClient(kgo.SeedBrokers(node.Addr()))
//	...
//	err = node.Stop(ctx)
//
// Props makes the node an actor of an application that uses protoactor already, under that application's
// supervisor. The examples of this package show both, a cluster in one process, and a node that is restarted.
// There is no global state: names, logger, metrics, clock, file system and network come from the host, and
// one process may run several nodes.
//
//	setting                  note
//	DataDir                  each node has its own, and locks it
//	Bind.Kafka               with port 0 the node picks a free one: see Running.Addr, Ready.Kafka
//	Bind.Metrics             HTTP on 127.0.0.1:(10000 + node id), unless it is kafkaconfig.Off
//	Peers, NodeID, Bind.Raft a cluster: the same list on all nodes; it decides how many copies there are
//	Storage.WALFileBytes     64 MiB; a new node makes four such files at once, in memory with a vfs.Mem
//	LogLevel, Memory         chronik-server's; an embedded node leaves logger and garbage collector to its host
//
// With a memnet.Network no port is opened: Bind.Kafka is then any HOST:PORT, which clients dial through that
// network. An idle node takes less than 1 MiB of memory and one goroutine, and 2.7 MiB more if Start creates
// an actor system for it. A stopped node leaves no goroutine, file or port behind.
//
// # Messages of the host
//
//	message                       answer                  for
//	Await                         Ready                   when the node serves, or why it does not
//	Subscribe, Unsubscribe        Ready, LeaderChanged,   events of the node
//	                              Failed, Stopped
//	Produce                       Produced                records, durable on a majority
//	Fetch                         Fetched                 records, within limits, with or without waiting
//	Watch, Next, Unwatch          Arrived                 records as they arrive, at the pace of the asker
//	Request                       Responded               any other Kafka request
//	Stop                          Stopped                 drains, checkpoints, ends
//
// An actor of the host sends these to the PID with Context.Request; Go code without actors uses kit.Ask with
// Running.System and Running.Broker. The answer carries the Token of the request, which tells apart several
// requests of one asker: two watches need two tokens. Watches and subscriptions end with the actor that asked
// for them.
//
// # When something goes wrong
//
//	problem                    how it shows                         what to do
//	it cannot start            Start's error; Ready.Err             correct what it names and start again
//	it cannot go on            Running.Done; Failed; the actor      Stop and Start; with Props the supervisor
//	                           of Props fails                       of the host restarts it
//	it does not serve now      Err wraps kit.ErrStopped             retry after Ready
//	another node leads         protocol.NotLeaderOrFollower         ask the node that LeaderChanged names, or
//	                                                                use a Kafka client, which does that itself
//	the request is refused     Err with Kafka's code, which         what a Kafka client would do
//	                           protocol.CodeOf returns
//
// After an error the records of a Produce may have been written all the same. A Produce that names its
// Producer can be repeated without creating duplicates.
//
// # What it does not do
//
// Requests of clients do not pass through it. Imported by cmd and by programs that embed a node.
package broker
