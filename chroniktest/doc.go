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
// Use franz-go 1.22.4 or later, which this module requires; only a replace directive selects an older one.
// In 1.22.2, EndTransaction can abort a transaction and return nil for TryCommit. That happens when the
// first record for a topic is acknowledged before the client has stored the partitions of that topic, and a
// broker in memory is fast enough for that.
//
// # Fault injection
//
// Clients see a crash, a full disk or a network partition as they would in production, because the broker's
// code is the same:
//
//	Kill, Restart        a node crashes, and recovers from its disk
//	Cut, Heal            a node is partitioned from the others; this needs Nodes(3)
//	FillDisk, FreeDisk   there is no room for more records
//	Advance              time passes for the broker: retention, sessions, transactions
//
// # Virtual time
//
// Inside testing/synctest all nodes run in the virtual time of the test. A test that waits for an hour of
// retention takes milliseconds, as the example of Configure shows.
//
// This does not work with the option TCP: virtual time stands still while a goroutine waits on a real
// socket.
//
// Virtual time also stands still while a goroutine waits for a sync.Mutex, and franz-go holds some while it
// waits for the broker: a commit of offsets during a rebalance can hang the test. Run such tests with "go
// test -tags synctests", which makes franz-go use channels as its mutexes.
//
// # Leak checks
//
// The test fails when clients are still connected at its end, with a message that names them, or when the
// broker leaks goroutines. If a test fails for any reason, the log of the broker is printed, at the level
// Config.LogLevel.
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
//	bind.metrics                     off     an address of your choice serves HTTP, through Dial
//
// The clients of Client differ from the defaults of franz-go as well: they create missing topics, send at
// once, and retry and look for new leaders after milliseconds. The options that you give override these
// defaults.
//
// The package imports the whole broker, so only tests should import it. This package is part of the
// supported API.
package chroniktest
