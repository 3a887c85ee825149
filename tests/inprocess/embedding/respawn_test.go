package embedding

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
)

// While the host of the Raft groups is down, its replicas still look ready. Coordinators and share-partitions
// then stop at their first proposal, and the requests of a client without a backoff ask for their successors.
// The scheduling decides whether a parent sees that state, so the outage is repeated until each has.
func TestActorsThatNeedRaftBackOffWhileItIsDown(t *testing.T) {
	unseen := []string{"/share-", "/coordinator-"}
	for round := 0; len(unseen) > 0; round++ {
		if round == 30 {
			t.Fatalf("no actor of the kinds %v was restarted", unseen)
		}
		for name, count := range startsWhileRaftIsDown(t) {
			if count > 12 {
				t.Fatalf("got %d starts of %s in a second, want a few", count, name)
			}
			unseen = slices.DeleteFunc(unseen, func(kind string) bool { return count > 1 && strings.Contains(name, kind) })
		}
	}
}

// startsWhileRaftIsDown counts the starts of the coordinators and share-partitions during one second.
func startsWhileRaftIsDown(t *testing.T) (counts map[string]int) {
	synctest.Test(t, func(t *testing.T) {
		const outage = 3 * time.Second
		var (
			down   atomic.Bool
			mu     sync.Mutex
			starts = map[string]int{}
		)
		trace := func(who kit.Address, message any) {
			switch _, is := message.(kit.Started); {
			case !is || !down.Load():
			case who.Name() == "raft":
				time.Sleep(outage)
			default:
				mu.Lock()
				defer mu.Unlock()
				name, _, _ := strings.Cut(who.ID(), ".")
				starts[name]++
			}
		}
		faults := new(kit.Faults)
		p := startCluster(t, 1, broker.WithTopic("orders", 1), broker.WithFaults(faults),
			func(o *broker.Options) { o.Trace = trace })[0]
		client := p.client()
		fetch := kmsg.NewPtrShareFetchRequest()
		fetch.GroupID, fetch.MemberID, fetch.MaxRecords = new("mail"), new("member"), 1
		topics, err := p.admin().ListTopics(t.Context(), "orders")
		must(t, err)
		fetch.Topics = []kmsg.ShareFetchRequestTopic{
			{TopicID: topics["orders"].ID, Partitions: make([]kmsg.ShareFetchRequestTopicPartition, 1)},
		}
		_, err = (&kmsg.InitProducerIDRequest{TransactionalID: new("billing"), TransactionTimeoutMillis: 1000,
			ProducerID: -1, ProducerEpoch: -1}).RequestWith(t.Context(), client)
		must(t, err)

		down.Store(true)
		_, err = faults.Add(kit.Fault{Path: "**/broker/raft"})
		must(t, err)
		eventually(t, "raft has failed", func() bool { return strings.Contains(p.log.String(), "actor failed") })
		for end := time.Now().Add(outage / 3); time.Now().Before(end); time.Sleep(time.Millisecond) {
			_, err := client.Broker(1).Request(t.Context(), fetch)
			must(t, err)
			begin := &kmsg.InitProducerIDRequest{
				TransactionalID: new("billing"), TransactionTimeoutMillis: 1000, ProducerID: -1, ProducerEpoch: -1,
			}
			_, err = client.Broker(1).Request(t.Context(), begin)
			must(t, err)
		}
		down.Store(false)
		mu.Lock()
		defer mu.Unlock()
		counts = maps.Clone(starts)
		maps.DeleteFunc(counts, func(name string, _ int) bool {
			return !strings.Contains(name, "/shares/") && !strings.Contains(name, "/coordinator-")
		})
	})
	return counts
}
