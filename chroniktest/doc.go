// Package chroniktest gives a test a Kafka broker of its own: not a fake, but Chronik, in the memory of the
// test. It serves after some milliseconds and ends with the test.
//
//	func TestOrders(t *testing.T) {
//		b := chroniktest.Start(t)
//		client := b.Client(t, kgo.ConsumeTopics("orders"))
//		ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // t.Context() has no deadline
//		defer cancel()
//		client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("hello")})
//		fetches := client.PollFetches(ctx)
//		if err := fetches.Err(); err != nil {
//			t.Fatal(err)
//		}
//		record := fetches.Records()[0]
//	}
//
// Any number of tests may do so at the same time: brokers share nothing, and use no port and no disk.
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
// In 1.22.2, EndTransaction can abort a transaction and return nil for TryCommit. That happens when the first
// record for a topic is acknowledged before the client has stored the partitions of that topic, and a broker
// in memory is fast enough for that.
//
// # When things go wrong
//
// A broker that is killed, a disk that is full or a network that is cut does to clients what it does in
// production, because it is the same broker:
//
//	Kill, Restart        a node ends in the middle of its work, and comes back on its disk
//	Cut, Heal            a node does not reach the others, for which Start needs Nodes(3)
//	FillDisk, FreeDisk   there is no room for more records
//	Advance              time passes for the broker: retention, sessions, transactions
//
// # Without waiting
//
// Inside testing/synctest the broker lives in the virtual time of the test, with all its nodes. A test that
// waits for an hour of retention takes milliseconds:
//
//	synctest.Test(t, func(t *testing.T) {
//		b := chroniktest.Start(t, chroniktest.Configure(func(c *config.Config) {
//			c.Log.RetentionTime = time.Hour
//		}))
//		...
//		time.Sleep(2 * time.Hour)
//
// This does not work with the option TCP: there time stands still while a socket waits for the world outside.
//
// Virtual time also stands still while a goroutine waits for a sync.Mutex, and franz-go holds some while it
// waits for the broker: a commit of offsets during a rebalance can hang the test. Run such tests with
// "go test -tags synctests", which makes franz-go use channels as its mutexes.
//
// # What is left behind
//
// The test fails when clients are still connected at its end, with a sentence that names them, or when the
// broker itself leaves something behind. If a test fails for any reason, the log of the broker follows; its
// level is c.LogLevel.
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
// once, and retry and look for new leaders after milliseconds. The options that you give come after that.
//
// It imports the whole broker. Only tests import it.
package chroniktest
