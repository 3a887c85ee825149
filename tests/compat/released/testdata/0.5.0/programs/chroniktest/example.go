package chroniktest_test

import (
	"context"
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
)

// The function inTest stands for a test of yours, func TestOrders(t *testing.T).
func Example() {
	inTest(func(t testing.TB) {
		b := chroniktest.Start(t)
		client := b.Client(t, kgo.ConsumeTopics("orders"))
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // t.Context() has no deadline
		defer cancel()
		client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("hello")})
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		fmt.Printf("%s\n", fetches.Records()[0].Value)
	})
	// Output: hello
}

// Code that makes its own client gets an address and a way to dial it.
func ExampleBroker_Dial() {
	inTest(func(t testing.TB) {
		b := chroniktest.Start(t, chroniktest.Topics(3, "orders", "payments"))
		client, err := kgo.NewClient(kgo.SeedBrokers(b.Addrs()...), kgo.Dialer(b.Dial))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		fmt.Println("reached:", client.Ping(t.Context()) == nil)
	})
	// Output: reached: true
}

// Clients that are not written in Go, and other processes, need a port.
func ExampleTCP() {
	inTest(func(t testing.TB) {
		b := chroniktest.Start(t, chroniktest.TCP())
		client, err := kgo.NewClient(kgo.SeedBrokers(b.Addrs()...)) // or bootstrap.servers
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		fmt.Println("reached:", client.Ping(t.Context()) == nil)
	})
	// Output: reached: true
}

// The leader of a partition dies, and the producer goes on with the next one.
func ExampleNodes() {
	inTest(func(t testing.TB) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Topics(1, "orders"))
		client := b.Client(t, kgo.DefaultProduceTopic("orders"))
		fmt.Println("first:", client.ProduceSync(t.Context(), kgo.StringRecord("1")).FirstErr())
		leader, _, _ := client.PartitionLeader("orders", 0)
		b.Kill(leader)
		fmt.Println("second:", client.ProduceSync(t.Context(), kgo.StringRecord("2")).FirstErr())
		b.Restart(leader)
	})
	// Output:
	// first: <nil>
	// second: <nil>
}

// What was acknowledged is there after a crash.
func ExampleBroker_Restart() {
	inTest(func(t testing.TB) {
		b := chroniktest.Start(t)
		client := b.Client(t, kgo.ConsumeTopics("orders"))
		client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("kept")})
		b.Restart()
		fmt.Printf("%s\n", next(t, client).Value)
	})
	// Output: kept
}

// A full disk keeps producers waiting, until there is room again.
func ExampleBroker_FillDisk() {
	inTest(func(t testing.TB) {
		b := chroniktest.Start(t)
		client := b.Client(t, kgo.DefaultProduceTopic("orders"))
		fmt.Println("before:", client.ProduceSync(t.Context(), kgo.StringRecord("1")).FirstErr())
		b.FillDisk()
		acked := make(chan error, 1)
		client.Produce(t.Context(), kgo.StringRecord("2"), func(_ *kgo.Record, err error) { acked <- err })
		select {
		case err := <-acked:
			fmt.Println("full:", err)
		case <-time.After(100 * time.Millisecond):
			fmt.Println("full: it waits")
		}
		b.FreeDisk()
		fmt.Println("free:", receive(t, acked))
	})
	// Output:
	// before: <nil>
	// full: it waits
	// free: <nil>
}

// Records are gone after their retention time, without waiting for it.
func ExampleBroker_Advance() {
	inTest(func(t testing.TB) {
		b := chroniktest.Start(t, chroniktest.Configure(func(c *config.Config) {
			c.Log.RetentionTime = time.Hour
		}))
		client := b.Client(t, kgo.DefaultProduceTopic("orders"))
		client.ProduceSync(t.Context(), kgo.StringRecord("old"))
		b.Advance(2 * time.Hour)
		for first(t, client, "orders") == 0 {
			time.Sleep(time.Millisecond) // the broker deletes on its own time
		}
		fmt.Println("first offset:", first(t, client, "orders"))
	})
	// Output: first offset: 1
}

// A later start with the same folder finds everything again.
func ExampleFolder() {
	dir, err := os.MkdirTemp("", "orders") // t.TempDir() in a test
	if err != nil {
		fmt.Println(err)
		return
	}
	defer func() { _ = os.RemoveAll(dir) }()
	inTest(func(t testing.TB) {
		client := chroniktest.Start(t, chroniktest.Folder(dir)).Client(t, kgo.DefaultProduceTopic("orders"))
		client.ProduceSync(t.Context(), kgo.StringRecord("kept"))
	})
	inTest(func(t testing.TB) {
		client := chroniktest.Start(t, chroniktest.Folder(dir)).Client(t, kgo.ConsumeTopics("orders"))
		fmt.Printf("%s\n", next(t, client).Value)
	})
	// Output: kept
}

// Inside testing/synctest, an hour of retention passes in a fraction of a second.
func ExampleConfigure() {
	_ = func(t *testing.T) { // func TestRetention(t *testing.T)
		synctest.Test(t, func(t *testing.T) {
			b := chroniktest.Start(t, chroniktest.Configure(func(c *config.Config) {
				c.Log.RetentionTime = time.Hour
			}))
			b.Client(t).ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("hello")})
			time.Sleep(2 * time.Hour) // The record expires meanwhile.
		})
	}
}

// next returns the next record that a client reads. An error of the poll ends the test, and so does a wait of
// more than patience.
func next(t testing.TB, client *kgo.Client) *kgo.Record {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for {
		fetches := client.PollRecords(ctx, 1)
		if errs := fetches.Errors(); len(errs) > 0 {
			t.Fatalf("poll: %v", errs)
		}
		if records := fetches.Records(); len(records) > 0 {
			return records[0]
		}
	}
}

// first returns the offset of the oldest record of a topic.
func first(t testing.TB, client *kgo.Client, name string) int64 {
	request := kmsg.NewPtrListOffsetsRequest()
	topic, partition := kmsg.NewListOffsetsRequestTopic(), kmsg.NewListOffsetsRequestTopicPartition()
	partition.Timestamp = -2 // asks for it
	topic.Topic, topic.Partitions = name, append(topic.Partitions, partition)
	request.ReplicaID, request.Topics = -1, append(request.Topics, topic)
	got, err := request.RequestWith(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	return got.Topics[0].Partitions[0].Offset
}
