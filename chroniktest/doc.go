// Package chroniktest gives a test a Kafka broker of its own: a real Chronik node that runs in memory. Start
// returns it within milliseconds, Broker.Client connects to it, and it stops when the test ends.
//
// Any number of tests may run in parallel: brokers share nothing, and use no port and no disk.
//
// # Your own clients
//
// Client is for the test. The code under test makes its own clients, and closes them before the test ends:
//
//	franz-go               kgo.SeedBrokers(b.Addrs()...), kgo.Dialer(b.Dial)
//	other clients in Go    b.Addrs(), and b.Dial wherever they take a dialer
//	all others             Start with TCP, then the addresses of b.Addrs()
//
// # Transactions
//
// Use franz-go 1.22.6 or later, which this module requires; only a replace directive selects an older one.
// In 1.22.2, EndTransaction can abort a transaction and return nil for TryCommit. That happens when the
// first record for a topic is acknowledged before the client has stored the partitions of that topic, and a
// broker in memory is fast enough for that.
//
// # Fault injection
//
// Clients see a fault as they would in production, because the broker's code is the same. A Fault that never
// fires fails the test. docs/use/chaos-tests.md has a tutorial.
//
//	On                        a Kafka request fails, is delayed, or loses its response
//	Crash, Hang               an actor panics or blocks; see Target
//	Kill, PowerOff, Restart   a node crashes, and recovers from its disk
//	Cut, CutLink, Heal        nodes are partitioned; this needs Nodes(3)
//	SlowDisk                  each fsync takes longer
//	FillDisk, FreeDisk        there is no room for more records
//	MoveLeader                a partition gets another leader
//	Advance                   time passes for the broker: retention, sessions, transactions
//
// Chaos runs a test under seeded schedules of faults. Broker.Go and Broker.Embed run the program under test
// so that it can be killed too. Broker.AssertExactlyOnce and its siblings compare what was sent with what has
// arrived; see Ledger.
//
// # Virtual time
//
// Inside InVirtualTime or testing/synctest, all nodes run in the virtual time of the test, as the example of
// Configure shows. A test then pays for the nodes' timers and not for the wait: an idle hour costs a fraction
// of a CPU second on one node, and several on three.
//
// This does not work with the option TCP: virtual time stands still while a goroutine waits on a real
// socket.
//
// Virtual time also stands still while a goroutine waits for a sync.Mutex, and franz-go holds some while it
// waits for the broker: a commit of offsets during a rebalance can hang the test. Run such tests with "go
// test -tags synctests", which makes franz-go use channels as its mutexes. sarama, kafka-go, net/http and
// database drivers need real time, for which Chaos has the option RealTime.
//
// # Leak checks
//
// The test fails when clients are still connected at its end, with a message that names them, or when the
// broker or a program leaks goroutines. A library's single global goroutine is no leak. If a test fails for
// any reason, the timeline of its faults and the log of the broker are printed, at the level Config.LogLevel.
//
// # Settings
//
// A node has the settings of chronik-server, except for these, which Configure can change back:
//
//	setting                          here    why
//	groups.initial_rebalance_delay   0s      the first member of a group does not wait for others
//	groups.offsets_partitions        4       fewer are faster to make
//	transactions.state_partitions    4       the same
//	storage.wal_file_bytes           4MiB    each node keeps a few such files in memory
//	storage.checkpoint_bytes         16MiB   the same
//	storage.reserve_bytes            0       a disk is full when it is full
//	limits.peer_silence              2s      a busy machine is not taken for a dead node
//	bind.metrics                     off     an address serves HTTP through Dial, with the routes of faults
//
// The clients of Client differ from the defaults of franz-go as well: they create missing topics, send at
// once, and retry and look for new leaders after milliseconds. The options that you give override these
// defaults.
//
// The package imports the whole broker, so only tests should import it. This package is part of the
// supported API.
package chroniktest
