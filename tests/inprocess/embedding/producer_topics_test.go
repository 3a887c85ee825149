package embedding

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/protocol"
)

func (p *program) dropTopic(name string) {
	_, err := p.admin().DeleteTopic(p.t.Context(), name)
	must(p.t, err)
}

// keyed returns count records whose keys and values are their numbers.
func keyed(topic string, count int) (records []broker.Send) {
	for n := range count {
		records = append(records, broker.Send{Topic: topic, Key: fmt.Append(nil, n), Value: fmt.Append(nil, n)})
	}
	return records
}

// expectNewLogs checks that records have filled so many empty partitions, each in the order of the sends.
func expectNewLogs(t *testing.T, replies []broker.Sent, partitions int) {
	t.Helper()
	next := map[int32]int64{}
	for i, sent := range replies {
		if sent.Err != nil || sent.Offset != next[sent.Partition] {
			t.Fatalf("record %d: got %+v, want offset %d", i, sent, next[sent.Partition])
		}
		next[sent.Partition]++
	}
	if len(next) != partitions {
		t.Errorf("the records went to %d partitions, want %d", len(next), partitions)
	}
}

func TestProducerUsesNewPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("orders", 1)
		p.sendNumbers("orders", 0, 1)
		_, err := p.admin().CreatePartitions(t.Context(), 1, "orders")
		must(t, err)
		must(t, p.sendAll(broker.Send{Topic: "orders", Partition: new(int32(1))})[0].Err)

		_, err = p.admin().CreatePartitions(t.Context(), 4, "orders")
		must(t, err)
		time.Sleep(31 * time.Second)
		first, second := p.sendAll(keyed("orders", 60)...), p.sendAll(keyed("orders", 60)...)
		if !slices.EqualFunc(first, second, func(a, b broker.Sent) bool { return a.Partition == b.Partition }) ||
			!slices.ContainsFunc(first, func(sent broker.Sent) bool { return sent.Partition == 5 }) {
			t.Errorf("the first records after a pause were partitioned by old metadata: %v", first)
		}
	})
}

func TestOnlyARecordCreatesADeletedTopicAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.sendNumbers("old", 0, 10)
		p.sendNumbers("orders", 0, 10)
		p.dropTopic("old")
		p.sendNumbers("another", 0, 10)
		time.Sleep(time.Minute)
		p.sendNumbers("orders", 10, 20)
		topics, err := p.admin().ListTopics(t.Context())
		if must(t, err); topics.Has("old") {
			t.Error("a refresh has created the deleted topic")
		}
		p.dropTopic("orders")
		expectNewLogs(t, p.sendAll(keyed("orders", 10)...), int(nodeSettings(1, 1).Topics.Partitions))
	})
}

func TestProducerFollowsATopicThatIsCreatedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 3, configure(func(c *config.Config) { c.Topics.AutoCreate = false }))[0]
		for _, partitions := range []int{6, 2, 2, 5, 1} {
			p.createTopic("orders", int32(partitions))
			time.Sleep(time.Second)
			expectNewLogs(t, p.sendAll(keyed("orders", 100)...), partitions)
			p.dropTopic("orders")
		}
		time.Sleep(time.Second)
		begun := time.Now()
		expectCode(t, p.sendAll(keyed("orders", 1)...)[0].Err, protocol.UnknownTopicOrPartition)
		if took := time.Since(begun); took > 7*time.Second {
			t.Errorf("a record for a deleted topic failed after %v, want 5s", took)
		}
	})
}

func TestTransactionsFollowAnOutputTopicThatIsCreatedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("orders", 1)
		options := broker.GroupOptions{Name: "copy", Topics: []string{"orders"}, ExactlyOnce: true}
		p.group(options, func(c actor.Context, batch broker.Batch) {
			var copies []broker.Send
			for _, r := range batch.Records {
				copies = append(copies, broker.Send{Topic: "invoices", Key: r.Key, Value: r.Value})
			}
			c.Respond(batch.Done(copies...))
		})
		for round, partitions := range []int32{6, 2, 3} {
			p.createTopic("invoices", partitions)
			p.sendNumbers("orders", 100*round, 100*(round+1))
			copies, used := p.readTopic("invoices"), map[int32]bool{}
			for _, r := range copies {
				used[r.Partition] = true
			}
			if len(copies) != 100 || len(used) != int(partitions) {
				t.Fatalf("got %d copies in %d partitions, want 100 in %d", len(copies), len(used), partitions)
			}
			p.dropTopic("invoices")
		}
	})
}

func TestTimeoutFailsOnlyRecordsThatAreThatOld(t *testing.T) {
	for _, known := range []bool{true, false} { // the producer has the topic's metadata
		synctest.Test(t, func(t *testing.T) {
			const timeout = 20 * time.Second
			server := startCluster(t, 1)[0]
			server.createTopic("orders", 1)
			p, _ := connectRemote(server, broker.RemoteOptions{Producer: broker.ProducerOptions{Timeout: timeout}})
			if known {
				p.sendNumbers("orders", 0, 1)
			}
			server.network.Host("client").Cut()
			type result struct {
				broker.Sent
				took time.Duration
			}
			results := make([]result, 28)
			for n := range results {
				go func() {
					begun := time.Now()
					sent := p.sendAll(broker.Send{Topic: "orders", Value: fmt.Append(nil, n)})[0]
					results[n] = result{sent, time.Since(begun)}
				}()
				time.Sleep(time.Second)
			}
			server.network.Host("client").Heal()
			time.Sleep(time.Minute)
			synctest.Wait()
			last := int64(-1)
			for n, r := range results {
				switch {
				case r.Err == nil && r.Offset > last:
					last = r.Offset
				case n >= 20 || !errors.Is(r.Err, broker.ErrTimeout) || r.took < timeout:
					t.Errorf("record %d: got %+v after %v", n, r.Sent, r.took)
				}
			}
			if results[0].Err == nil {
				t.Error("the oldest record has not timed out")
			}
		})
	}
}

func TestOversizedRecordFailsAloneAfterALostAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := startCluster(t, 1)[0]
		server.createTopic("orders", 1, "max.message.bytes=5000")
		p, _ := connectRemote(server, broker.RemoteOptions{})
		p.sendNumbers("orders", 0, 1)
		server.network.Host("client").Cut()
		time.AfterFunc(15*time.Second, server.network.Host("client").Heal)
		records := keyed("orders", 40)
		records[0].Value, records[17].Value = make([]byte, 6000), make([]byte, 6000)
		next := int64(1)
		for i, sent := range p.sendAll(records...) {
			if i == 0 || i == 17 {
				if protocol.CodeOf(sent.Err) != protocol.MessageTooLarge {
					t.Errorf("record %d: got %+v, want it refused as too large", i, sent)
				}
				continue
			}
			if sent.Err != nil || sent.Offset != next {
				t.Fatalf("record %d: got %+v, want offset %d", i, sent, next)
			}
			next++
		}
	})
}
