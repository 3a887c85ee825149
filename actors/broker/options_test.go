package broker

import (
	"fmt"
	"log/slog"
	"path"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

func allOptions(options ...Option) Option {
	return func(o *Options) {
		for _, option := range options {
			option(o)
		}
	}
}

// startDefaultNodes starts a node with the default settings on each disk, all at once, and a client.
func startDefaultNodes(t *testing.T, disks []disk, option Option, more ...kgo.Opt) (client *kgo.Client, stop func()) {
	t.Helper()
	network, nodes := memnet.New(), make([]*Running, len(disks))
	var peers []config.Peer
	for i := range disks {
		host := fmt.Sprint("node-", i+1)
		peers = append(peers, config.Peer{ID: int32(i + 1), Kafka: host + ":9092", Raft: host + ":5001"})
	}
	var all sync.WaitGroup
	for i, d := range disks {
		o := Options{Config: config.Default(), FS: d.fs, Network: network}
		c := &o.Config
		c.NodeID, c.DataDir, c.Peers, c.PeerSecret = peers[i].ID, d.dir, peers, "all-nodes-are-in-one-process"
		option(&o)
		all.Go(func() {
			var err error
			if nodes[i], err = Start(bounded(t), o); err != nil {
				t.Error(err)
			}
		})
	}
	if all.Wait(); t.Failed() {
		t.FailNow()
	}
	client, err := kgo.NewClient(append(more, kgo.SeedBrokers(peers[0].Kafka), kgo.Dialer(network.DialContext))...)
	if err != nil {
		t.Fatal(err)
	}
	return client, func() {
		client.Close()
		for _, node := range nodes {
			stopNode(t, node)
		}
	}
}

// bytesBelow adds up the sizes of all files, and a block for each file and directory.
func bytesBelow(t *testing.T, fs vfs.FS, name string) int64 {
	t.Helper()
	info, err := fs.Stat(name)
	if err != nil {
		t.Fatal(err)
	}
	names, _ := fs.List(name) // A file has none.
	sum := info.Size + 4096
	for _, below := range names {
		sum += bytesBelow(t, fs, path.Join(name, below))
	}
	return sum
}

func TestANodeWithLittleLoadTakesLittleDisk(t *testing.T) {
	for _, disks := range [][]disk{{memoryDisk()}, {memoryDisk(), memoryDisk(), memoryDisk()}} {
		synctest.Test(t, func(t *testing.T) {
			client, stop := startDefaultNodes(t, disks, WithTopic("orders", 6),
				kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
			defer stop()
			ctx := bounded(t)
			for i := range 600 {
				record := &kgo.Record{Topic: "orders", Key: fmt.Append(nil, i), Value: make([]byte, 100)}
				if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
					t.Fatal(err)
				}
			}
			for read := 0; read < 600; {
				fetches := client.PollFetches(ctx)
				if err := fetches.Err(); err != nil {
					t.Fatal(err)
				}
				read += fetches.NumRecords()
			}
			if err := client.CommitUncommittedOffsets(ctx); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			for _, d := range disks {
				size := bytesBelow(t, d.fs, d.dir)
				if t.Logf("a node of %d takes %d KiB", len(disks), size>>10); size > 16<<20 {
					t.Error("want at most 16 MiB")
				}
			}
		})
	}
}

func TestADeclaredTopicWaitsForSlowPeersAndIsNeverChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disks := []disk{memoryDisk(), memoryDisk(), memoryDisk()}
		registersLate := func(o *Options) {
			o.Trace = func(_ kit.Address, message any) {
				if _, bound := message.(listener.Bound); bound && o.Config.NodeID == 3 {
					time.Sleep(4 * electionTime)
				}
			}
		}
		run := func(options ...Option) string {
			var log strings.Builder
			options = append(options, WithSlog(slog.New(slog.NewTextHandler(&log, nil))), WithTopic("other", 1))
			client, stop := startDefaultNodes(t, disks, allOptions(options...))
			topics, err := kadm.NewClient(client).ListTopics(bounded(t))
			if got := topics["orders"].Partitions; err != nil || len(topics) != 2 || len(got) != 6 || got.NumReplicas() != 3 {
				t.Errorf("got %v, %v; want 6 partitions with 3 replicas", topics, err)
			}
			stop()
			return log.String()
		}
		declared := WithTopic("orders", 6, "retention.ms = 5000")
		if log := run(declared, declared, registersLate); !strings.Contains(log, `level=WARN msg="startup waits until a`) {
			t.Errorf("the wait is not logged:\n%s", log)
		}
		want := `topic=orders differences="[6 partitions, declared 9 retention.ms=5000, declared 7]"`
		if log := run(WithTopic("orders", 9, "retention.ms=7")); strings.Count(log, want) != 3 {
			t.Errorf("the difference is not logged by each node:\n%s", log)
		}
		if log := run(declared); strings.Contains(log, "differences") || strings.Contains(log, "DEBUG") {
			t.Errorf("got a difference or a disabled level:\n%s", log)
		}
	})
}

func TestADeclaredTopicNeedsNoACL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		acls := func(o *Options) { o.Config.Access.ACLs, o.Config.Access.SuperUsers = true, "User:admin" }
		d := memoryDisk()
		stopNode(t, embedded(t, d, memnet.New(), "here", allOptions(acls, WithTopic("orders", 1))))
		node := embedded(t, d, memnet.New(), "here", WithTopic("new", 1))
		defer stopNode(t, node)
		for _, topic := range []string{"new", "orders"} {
			if got := produceOne(t, node, topic, "x"); got.Err != nil {
				t.Errorf("%s: %v", topic, got.Err)
			}
		}
	})
}

func TestABadOptionFailsTheStartWithItsCause(t *testing.T) {
	noConsole := func(o *Options) { o.Config.Bind.Metrics, o.Config.Admin.Console = "", false }
	for want, option := range map[string]Option{
		`topic "a b"`:              WithTopic("a b", 1),
		"internal topics":          WithTopic("__consumer_offsets", 1),
		"got -1 partitions":        WithTopic("a", -1),
		"got 99999999 partitions":  WithTopic("a", 99999999),
		"name=value":               WithTopic("a", 1, "retention.ms", "5"),
		`no topic config "colour"`: WithTopic("a", 1, "colour=red"),
		"soon":                     WithTopic("a", 1, "retention.ms=soon"),
		"two different values":     WithTopic("a", 1, "retention.ms=1", "retention.ms=2"),
		"conflict":                 WithTopic("a", 1, "min.compaction.lag.ms=9", "max.compaction.lag.ms=1"),
		"declared twice":           allOptions(WithTopic("a", 1), WithTopic("a", 2)),
		"collides":                 allOptions(WithTopic("a.b", 1), WithTopic("a_b", 1)),
		"Bind.Metrics is off":      WithConsole(),
		"Admin.Console is false":   allOptions(WithConsole(), noConsole),
	} {
		synctest.Test(t, func(t *testing.T) {
			options := optionsFor(memoryDisk(), memnet.New(), "here")
			option(&options)
			node, err := Start(bounded(t), options)
			if err == nil {
				stopNode(t, node)
			}
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		})
	}
}

func TestWithConsoleServesPages(t *testing.T) {
	n := startNodeOn(t, memoryDisk(), new(loopback), WithConsole(), WithTopic("orders", 1))
	defer n.stop()
	if page, err := n.get(bounded(t), "/topics"); err != nil || !strings.Contains(string(page), "orders") {
		t.Errorf("got %v and %s", err, page)
	}
}
