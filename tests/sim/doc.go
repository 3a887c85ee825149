// Package sim runs whole clusters in one process and in virtual time, and breaks them.
//
//	go test ./tests/sim                                           144 seeds (4 with -short), and all scenarios
//	go test ./tests/sim -run TestSeeds -seed 7 -seeds 1 -story    one seed, with all that happens in it
//	go test -tags simbugs -run Planted ./tests/sim                do the checks find planted bugs?
//	make sim                                                      new seeds for SIMTIME, on all processors
//	make sim SIMTIME=6m SIM="-nodes 3"                            only clusters of three nodes
//	make sim SIMTIME=6m SIM=-people                               only clusters that operators change
//
// # What runs
//
// One to six brokers run, each with the complete tree of actors/broker. Only what touches the outside world
// is replaced, at interfaces that the production code has:
//
//	in place of           here                   what it adds
//	the dispatcher        scheduler, life        one goroutine; the next turn is drawn from the seed
//	the clock             scheduler, clock       advances when no actor has anything to do; may be wrong
//	gRPC between nodes    wire, port, pull       delays, cuts links, resets; loses Raft messages
//	the disk              disk (vfs.Mem)         tears what was not synced; errors, no room, slow syncs
//	crypto/rand           testing/cryptotest     ids and raft's time-outs come from the seed
//	the Kafka listener    actors/local           clients send messages, which meet the same handlers
//	sockets of clients    socket                 has a limited buffer
//
// Frames between nodes are encoded and decoded as on a network, and package link and its server handle them.
// Pollers use the listener and the actors of connections, whose readers and writers are coroutines here. Only
// gRPC, TCP and HTTP are missing.
//
// # What happens in a run
//
//	form     the nodes start within 2 s of each other, in any order
//	work     clients write, read and commit (plain, idempotent, transactional, reader, committer, poller), and
//	         a consumer group changes its members and its protocol (team), while the nemesis breaks something
//	         every few seconds; see faults for the list. The seed decides how busy both are: groups that get
//	         nothing for a while sleep, and wake for the next request
//	repair   everything is repaired, and within two minutes all nodes serve, all clients have what they
//	         wanted, and all replicas are in sync
//	check    each record that was acknowledged is there, once, in order; transactions are whole or not
//	         there; readers have seen what is there; the files of all replicas are the same; the offsets
//	         of groups are the newest; each partition has a member of the team; all nodes have the users and
//	         quotas that were acknowledged
//
// In every other run the listeners of the nodes want logins. Pollers log in with SCRAM then. A clerk makes,
// changes and deletes users and their quotas, and a guest comes by their names, with right, wrong and former
// passwords. Who has the right one gets in; who has a wrong one never does; who was deleted does not, at any
// node that must know it: the one that has said so, and all that have a newer image or were started later
// (see knownTo). An acknowledged change holds for good, on all nodes.
//
// In one run of three there is a share group (crew), whose workers take what the others write. They accept,
// release, reject and renew records, sleep until their locks are over, and die with records in hand. Package
// tests/shares/history knows what they must not be told. In the end they have finished all that stands in the
// partitions.
//
// In one run of four there are operators as well, see deeds. They replace disks, take away parts of data
// directories or restore older copies of them, start nodes without their disk, add and remove nodes, and
// change how many copies a partition has, from one to five. The cluster has one to five nodes then, and the
// run takes twice as long. The comment of function without says what they may take away so that the nodes can
// still keep what was acknowledged; whatever is lost beyond that fails the run. When a node refuses its
// directory, or waits for others that have lost their disks as well, the operators do what its message says.
//
// Throughout the run: there is one cluster; a node shows no high watermark below one that it has shown,
// offsets of groups do not go back, no group has two leaders in a term, no idempotent producer is forgotten,
// no actor breaks an invariant, and no node gives up except because of its disk. Replies come once, in the
// order of the requests, with the same bytes for everybody at an offset. No partition has two members of the
// team.
//
// The operators restore directories file by file. A snapshot of a volume from when a node was alone is not
// among their faults: it can lose records, and docs/nodes-and-disks.md says when.
//
// A learner's disk may be taken at any moment. That stops a group only if the learner has just confirmed its
// promotion and the majority needs it; promotion_test.go shows that stop, and the way out of it.
//
// # Time bounds
//
// bounds_test.go asserts the bounds that docs/performance.md publishes for clusters, in virtual time:
// forming, failover, leaving the ISR, and writes beside a frozen follower. A turn of an actor takes no
// virtual time, so these tests judge timeouts, round trips and syncs, and not the processor. For the
// processor, idle_test.go counts the messages and timers of an idle cluster.
//
// # One seed, one run
//
// A seed decides everything; the digest of all messages, with receiver and time, proves it. These would break
// that in production code: a range over a map that sends, spawns or writes (use kit.InOrder), the global
// functions of math/rand (use kit.Random), the clock of the machine, a goroutine.
//
// # When a seed fails
//
// The failure prints the last faults and the command that runs the seed again. A seed means the same run only
// as long as the code stays the same, so a list of failed seeds would soon be worthless. Instead, each bug
// that a seed has found gets a test of its own, as small as possible, and if possible it is added to the
// planted bugs that new seeds have to find.
//
// It has only tests; nothing imports it.
package sim
