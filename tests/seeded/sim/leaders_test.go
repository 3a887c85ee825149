package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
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

func TestLeadersAvoidANodeInMaintenance(t *testing.T) {
	scripted(t, 1, []topic{{"events", 30, 3}}, func(w *world) {
		w.form()
		n := w.cluster[2]
		set := func(on bool) time.Time {
			request := controller.SetMaintenance{Broker: n.id, On: on}
			w.nemesis.command("maintenance").submit(request, nil, func(_ image.Event, err error) {
				if err != nil {
					w.violate("%+v: %v", request, err)
				}
			})
			return w.scheduler.now
		}
		from := set(true)
		if got := w.leadersWithout(n); got != 15 {
			w.violate("got %d leaders on one node, want 15", got)
		}
		atMost(t, "leaders leave", time.Second, w.scheduler.now.Sub(from))

		elections := len(w.terms)
		w.pass(25 * time.Second)
		w.stopInOrder(w.cluster[1])
		if w.pass(time.Second); len(w.terms)-elections > 16 { // one may be of the metadata log
			w.violate("got %d elections, want one for each leader of the stopped node", len(w.terms)-elections)
		}

		w.cluster[0].crash("all are restarted")
		n.crash("all are restarted")
		for _, one := range w.cluster {
			one.start()
		}
		w.awaitInSync()
		from = w.scheduler.now
		w.leadersWithout(n)
		atMost(t, "leaders leave after a restart", time.Second, w.scheduler.now.Sub(from))

		from = set(false)
		w.awaitPartitions("the leaders return", w.cluster, func(p kmsg.MetadataResponseTopicPartition) bool {
			return p.Replicas[0] != n.id || p.Leader == n.id
		})
		atMost(t, "leaders return", time.Second, w.scheduler.now.Sub(from))
	})
}
