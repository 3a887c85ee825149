package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// idleMinutes is how long an idle cluster is watched.
const idleMinutes = 10

// edge allows for periodic timers that fall just inside the watched time in one cluster and just outside in
// another. It is far less than one message for each additional partition.
const edge = 20

// idleWork is what the nodes of an idle cluster do in idleMinutes.
type idleWork struct {
	messages int // that actors handle
	sent     int // between nodes, without heartbeats
	timers   int
}

func (k idleWork) String() string {
	return fmt.Sprintf("%d messages of actors, %d messages between nodes and %d timers per minute",
		k.messages/idleMinutes, k.sent/idleMinutes, k.timers/idleMinutes)
}

// idle watches a cluster with ten topics that nobody uses, and then kills a node. It returns the work of the idle
// cluster, and how long it takes until all partitions have a leader again.
func idle(t *testing.T, partitions int32) (work idleWork, failover time.Duration) {
	var topics []topic
	for i := range 10 {
		topics = append(topics, topic{fmt.Sprint("quiet-", i), partitions / 10, 3})
	}
	scripted(t, 1, topics, func(w *world) {
		w.form()
		w.pass(time.Minute) // for the work that the new topics have caused
		elections, sent, timers := len(w.terms), w.wire.sent, w.timers
		w.observe = func(any) { work.messages++ }
		w.pass(idleMinutes * time.Minute)
		w.observe, work.sent, work.timers = nil, w.wire.sent-sent, w.timers-timers
		if len(w.terms) > elections {
			w.violate("got %d elections in an idle cluster, want none", len(w.terms)-elections)
		}
		n, killed := w.nodes[1], w.scheduler.now
		n.crash("it is killed")
		w.awaitPartitions("all partitions have a leader", w.others(n), func(p kmsg.MetadataResponseTopicPartition) bool {
			return p.Leader > 0 && p.Leader != n.id
		})
		failover = w.scheduler.now.Sub(killed)
	})
	t.Logf("%d partitions: %v", partitions, work)
	return work, failover
}

func TestIdleWorkDoesNotGrowWithPartitions(t *testing.T) {
	counts := []int32{300, 3000}
	if testing.Short() {
		counts = counts[:1]
	}
	few, _ := idle(t, 30)
	for _, partitions := range counts {
		many, failover := idle(t, partitions)
		if many.messages > few.messages+edge || many.sent > few.sent+edge || many.timers > few.timers+edge {
			t.Errorf("%d partitions: got %v, want no more than with 30: %v", partitions, many, few)
		}
		atMost(t, fmt.Sprintf("leaders for %d partitions after a kill", partitions), 1500*time.Millisecond, failover)
	}
}
