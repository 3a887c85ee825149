package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
)

// stopInOrder takes a node through its controlled shutdown.
func (w *world) stopInOrder(n *node) {
	stopped := false
	n.process.broker.Tell(broker.Stop{
		Within: 5 * time.Second, ReplyTo: kit.AddressFor("stop", func(any) { stopped = true }),
	})
	w.must("the node has stopped", func() bool { return stopped })
	n.crash("it has stopped")
}

// leadersWithout waits until other nodes than n lead all partitions of the only topic, and returns the largest
// number that one of them leads.
func (w *world) leadersWithout(n *node) (most int) {
	leaders := map[int32]int32{}
	w.awaitPartitions("the other nodes lead", w.others(n)[:1], func(p kmsg.MetadataResponseTopicPartition) bool {
		leaders[p.Partition] = p.Leader
		return p.Leader > 0 && p.Leader != n.id
	})
	counts := map[int32]int{}
	for _, leader := range leaders {
		counts[leader]++
		most = max(most, counts[leader])
	}
	return most
}

func TestLeadersOfANodeSpreadEvenly(t *testing.T) {
	crash := func(_ *world, n *node) { n.crash("it is killed") }
	underLoad := func(w *world, n *node) {
		w.others(n)[0].disk.slow = 3 * diskTime
		load := w.startWriters()
		w.stopInOrder(n)
		w.awaitAcks(load)
	}
	for i, test := range []struct {
		name       string
		end        func(*world, *node)
		partitions int32
		most       int
	}{
		{"stop", (*world).stopInOrder, 6, 3},
		{"stop", (*world).stopInOrder, 60, 31}, // the metadata log may take a turn too
		{"stop under load", underLoad, 24, 13},
		{"crash", crash, 60, 33},
	} {
		t.Run(fmt.Sprint(test.name, " ", test.partitions), func(t *testing.T) {
			scripted(t, i, []topic{{"events", test.partitions, 3}}, func(w *world) {
				w.form()
				n := w.cluster[2]
				test.end(w, n)
				if got := w.leadersWithout(n); got > test.most {
					w.violate("got %d leaders on one node, want at most %d", got, test.most)
				}
			})
		})
	}
}
