// Package sim is a deterministic simulation of whole clusters, in one process and in virtual time, with fault
// injection.
//
//	go test ./tests/seeded/sim -timeout 1h                               144 seeds and all scenarios
//	go test ./tests/seeded/sim -run TestSeeds -seed 7 -seeds 1 -story    one seed, with all that happens in it
//	go test ./tests/seeded/sim -run TestApplications -seeds 100          the client actors of applications
//	go test ./tests/seeded/sim -run TestReconcilerSeeds -seeds 100       repair, drain and balance under faults
//	go test ./tests/seeded/sim -run TestRegistrySeeds -seeds 100         the schema registry under faults
//	go test ./tests/seeded/sim -run TestPolicySeeds -seeds 100           nodes with random files
//	go test ./tests/seeded/sim -run TestHealthSeeds -seeds 100           disks, actors and links that hang
//	go test ./tests/seeded/sim -run TestDiskSeeds -seeds 100             nodes with several disks, which fail
//	go test ./tests/seeded/sim -run TestMirrorSeeds -seeds 100           two clusters that mirror each other
//	go test ./tests/seeded/sim -run TestSalvageSeeds -seeds 100          damaged disks, and salvage
//	go test -tags simbugs -run Planted ./tests/seeded/sim                do the checks find planted bugs?
//	make sim                                                      new seeds for SIMTIME, on all CPUs
//	make sim SIMTIME=6m SIM="-nodes 3"                            only clusters of three nodes
//	make sim SIMTIME=6m SIM=-people                               only clusters that operators change
//	make sim-hours                                                1,000 virtual hours of TestLongRuns
//
// # What runs
//
// Each broker has the complete tree of actors/broker, with the reconciler. Only what touches the outside
// world is replaced, at interfaces that the production code has:
//
//	in place of           here                   what it adds
//	the dispatcher        scheduler, process     one goroutine; the next turn is drawn from the seed
//	the clock             scheduler, clock       advances when no actor has anything to do; may be skewed
//	gRPC between nodes    wire, port             delays, cuts links, resets; loses Raft messages
//	the disk              disk (vfs.Mem)         tears unsynced writes; I/O errors, full disk, slow fsyncs
//	crypto/rand           testing/cryptotest     ids and raft's time-outs come from the seed
//	the Kafka listener    actors/local           clients send messages, which meet the same handlers
//	sockets of clients    socket                 has a limited buffer
//
// Frames between nodes are encoded and decoded as on a network, and package link and its server handle them.
// Pollers use the listener and the actors of connections, whose readers and writers are coroutines here. Only
// gRPC, TCP and HTTP are missing, and with gRPC the replication throttle: reconciler.move_rate has no effect.
// Instead, options.chunkTime slows snapshot transfers down.
//
// # What happens in a run
//
//	bootstrap  The nodes start within 2 s of each other, in any order.
//	work       Clients produce, fetch and commit offsets, and a consumer group changes its members and its
//	           protocol. Every few seconds the nemesis injects a fault; the variable faults lists them.
//	           The seed sets both rates, so idle Raft groups also sleep and wake for the next request.
//	repair     All faults end. Within two minutes all nodes must serve, all clients must finish, and all
//	           replicas must be in the ISR.
//	check      Each acknowledged record is stored once and in order. Transactions are atomic. Consumers
//	           have read what is stored. The files of all replicas are equal. Committed offsets are the
//	           latest. Each partition is assigned to a group member. All nodes have the acknowledged
//	           users and quotas.
//
// In every other run the listeners require SASL, and the pollers authenticate with SCRAM. A userAdmin
// creates, alters and deletes users and their quotas, while a saslClient authenticates as these users with
// current, wrong and former passwords. The current password must be accepted, and a wrong one never. A
// deleted user must be rejected by every node that has to know of the deletion: the node that acknowledged
// it, and all nodes that have a newer metadata image or started later (see knownTo). An acknowledged change
// is permanent on all nodes.
//
// One run in three has a share group (KIP-932), which consumes the records of the other clients. Its
// consumers accept, release and reject records, renew acquisition locks or let them expire, and crash while
// they hold acquired records. Package tests/harness/shares/history checks the responses that they receive. At
// the end the group must have completed every record of its partitions.
//
// One run in four also simulates operators (see operatorActions). They replace disks, delete parts of data
// directories or restore older copies, start nodes without their disks, add and remove nodes, and vary
// replication factors from one to five. Such a run has one to five nodes and lasts twice as long.
// disk_loss_test.go defines which disks the operators may destroy so that acknowledged data can still
// survive; any further loss fails the run. When a node rejects its directory, or waits for other nodes that
// have lost their disks too, the operators follow the advice in its message. To remove a node they store a
// drain and watch it, and they cancel it after a minute.
//
// These invariants hold throughout a run. There is only one cluster. The high watermark that a node reports
// and the committed offsets of a group never decrease. No Raft group has two leaders in one term. No
// idempotent producer's state is lost. No actor violates an invariant, and a node shuts itself down only
// after a disk failure. Each response arrives once and in request order, and all clients read the same bytes
// at an offset. No partition is owned by two members of the consumer group.
//
// The operators restore directories file by file. They never restore a volume snapshot from the time when a
// node was the only one in its cluster: that can lose records, as docs/reference/recovery.md says.
//
// A learner may lose its disk at any moment. Its Raft group then stalls only if the learner has just
// confirmed its promotion and the quorum needs its vote. promotion_test.go shows the stall and the recovery.
//
// # Repair and balance
//
// TestReconcilerSeeds has its own seeds, with three to eight nodes, most of them in racks, and a
// reconciler.repair_after of at most a minute. It adds the reconcilerFaults: nodes and racks die for good or
// return late, disks fill up or are replaced, the controller crashes, its reconciler panics, and images lag.
// Operators add, drain and maintain nodes, cancel drains, move partitions, rebalance, and switch automatic
// moves off. A node dies for good only if every Raft group keeps a quorum, so no loss is excused.
//
// After the faults the cluster must converge without help (convergence_test.go). Every partition has all its
// replicas on living nodes, no rack holds a quorum, the voters of each group are the assigned ones, the files
// of moved replicas are gone, no node is draining, and moves have ceased.
//
// In all runs, no move of the reconciler may drop a replica, go to a node that is not active, undo a move by
// hand, or start while automatic moves are off, and moves must not go in circles
// (placement_checks_test.go).
//
// TestLongRuns has the same faults and checks for three hours, with the default repair_after of 15 minutes.
// To make that cheap, it has a fault about once a minute, slow clients, no consumer group, and a
// limits.peer_silence of 2 s with fewer pings.
//
// racks_test.go, repair_test.go, drain_test.go, balance_test.go and large_cluster_test.go have a scenario for
// each behaviour of the reconciler. The flags -seed and -story apply to them too, -steady sets the time of
// the steady load, and -large the number of nodes of the large cluster.
//
// # Space
//
// TestSpaceSeeds has its own seeds, with one to four nodes whose disks differ in size; make space-seeds runs
// 1,000. Other files fill a disk, partitions grow, and disks fail and are added and replaced, one event after
// the other and often with a loss of power among the moves. space_test.go lists the checks.
//
// # Applications
//
// TestApplications has its own seeds, in which the clients are the actors of actors/kafkaclient. Each of
// several applications has a producer, a member of an at-least-once group, members of two groups that form an
// exactly-once chain, and workers. Besides the faults of the cluster, applications are killed, paused, cut
// off and drained, their actors panic or stall, responses are lost, and requests arrive after their retries.
//
// Each Send must have one reply that agrees with the log, and keep its order within its key. The groups must
// miss no record and keep the order, and the chain must repeat none. A record of the workers is done, is in
// the dead-letter topic, or a node has logged that it could not be written there. After the faults, all must
// catch up and take new records.
//
// # Schema registry
//
// TestRegistrySeeds has its own seeds, in which six clients register, read and delete schemas through the
// registry actors of all nodes. Besides the faults of the cluster, the leader of _schemas crashes during
// writes, the registry's actors panic, and the topic is moved and compacted. Package
// tests/harness/schemahistory checks each response. At the end every node must have all schemas, before and
// after a crash of all nodes.
//
// # Settings of the cluster
//
// TestPolicySeeds has its own seeds, in which each node that joins, restarts or has lost its disk gets a
// random file, and the policy actors panic. A file may omit, weaken or tighten retention, ACLs and super
// users, and may have other listeners and logins. policy_files_test.go draws the files so that the first
// policy must hold throughout. No replica may delete a record, and no node may serve a prober that lacks a
// login or an ACL. Nodes with weak files must have led old records and refused requests.
//
// # Health
//
// TestHealthSeeds has its own seeds, with one, three or five nodes. It adds the healthFaults: disks hang, are
// slow or full; any actor panics, fails before a message, or hangs for a while or for good; a replica keeps
// crashing; dials fail in one direction; a link breaks; a node freezes again and again; all nodes are slow or
// paused. Only these runs have kit's watchdog, and their hung turns are real ones (hung_turns_test.go). A
// turn hangs before it handles its message, never in the middle. A node may ask for a restart only after a
// hang.
//
// Probes produce, fetch, commit offsets, run transactions and create topics. Whenever one has made no
// progress for 15 s, no node may have been without chronik_cluster_problems for as long as a retry takes.
// Each run begins with one of the standstills, in which progress is impossible. All nodes must be healthy
// before and after it, so the invariant never holds only because its premise is missing, or nodes always
// complain.
//
// # Mirrors
//
// TestMirrorSeeds has its own seeds, with two clusters of one or three nodes on one scheduler; make
// mirror-seeds runs 1,000. The standby reaches the source through its listeners (mirror_transport_test.go).
// An operator adds a mirror and switches there and back twice, each time by promote or by failover at a
// random moment, and then reverses the mirror. Some promotions are given up or overtaken by a failover.
// A diverged topic is truncated or deleted, and some turns begin with a drill. A failover has a flag only
// after a refusal that offers it, and the simulation takes the source's cuts (mirror_cuts_test.go).
// Idempotent and transactional producers write to both clusters all the time, a group commits offsets, log
// starts move, and one topic is compacted.
//
// Both clusters have the usual faults, except for clock jumps and lost disks. In addition the sites or single
// nodes are cut apart, nodes crash when they propose a step of a switch, and all disks of the source are put
// back, so that it loses its tail and grows again. The faults pause if an operation takes long, which then
// has to succeed. The checks read the replicas of both clusters (mirror_logs_test.go):
//
//	always              Each partition of the standby is a prefix of its source, at the same offsets. It
//	                    fails only after a lost tail, and never mixes the old log with the new one. If its
//	                    status has an age, it has every record that the source had acknowledged so long ago.
//	                    No group is beyond the end of a log.
//	after a switch      No transaction of the source is open, and each partition takes records.
//	after a promotion   The copy has all records and offsets. The former source takes no further record, and
//	                    follows from where it ended.
//	after a failover    The former source is fenced. Without --as-is, each transaction is whole or absent.
//	at the end          The mirror is current without a problem, and both clusters give consumers the same.
//
// # Damage and salvage
//
// TestSalvageSeeds has its own seeds, with two to five nodes of up to three shards, and partitions with one,
// two and three replicas that are reassigned all the time. Any number of nodes get damaged write-ahead logs
// and are salvaged, sometimes again before the cluster has recovered. An operator then follows the advice in
// the logs, until all partitions take records and have equal replicas. Package tests/harness/logcheck sees
// each acknowledgement, and the log of each new leader. Scrubs must find no difference between replicas.
// A run ends early if the metadata reports a loss that includes the creation of a topic.
//
// # Time bounds
//
// bounds_test.go asserts, in virtual time, the bounds that tests/cluster/README.md lists for clusters:
// bootstrap, failover, ISR shrinking, and produce latency with a frozen follower. Handling a message takes no
// virtual time, so these tests cover timeouts, round trips and fsyncs, but not CPU time. As a proxy for CPU
// usage, idle_test.go counts the messages and timers of an idle cluster.
//
// # Determinism
//
// The seed determines the whole run, which a digest of all messages with their receivers and times verifies.
// Production code breaks determinism if it sends, spawns or writes while ranging over a map (use
// kit.InOrder), calls the global functions of math/rand (use kit.Random), reads the system clock, or starts a
// goroutine.
//
// # When a seed fails
//
// The failure prints the last faults and the command that runs the seed again. A seed means the same run only
// as long as the code stays the same, so a list of failed seeds would soon be worthless. Instead, each bug
// that a seed has found gets a test of its own, as small as possible, and if possible it is added to the
// planted bugs that new seeds have to find.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package sim
