package join

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

const allNewHosts = "new-1,new-2,new-3"

// moveTo puts a stopped node on another machine.
func (n *node) moveTo(host, join string) *node {
	n.Hostname, n.Join, n.Peers = host, join, nil
	n.Node.Network = n.Host()
	n.Bind.Kafka, n.Bind.Raft, n.Bind.Metrics = host+":9092", host+":5001", host+":10000"
	return n
}

// clone returns a stopped node on the machine new-<id> with a copy of this node's disk.
func (n *node) clone(join string) *node {
	copied := n.w.node(n.NodeID, "").moveTo(fmt.Sprint("new-", n.NodeID), join)
	copied.Disk = n.Disk.DurableClone()
	return copied
}

// appends writes a record to the topic orders, and expects to read count records from it then.
func (n *node) appends(count int) {
	n.w.Helper()
	ctx, cancel := context.WithTimeout(n.w.Context(), patience)
	defer cancel()
	client := n.Cluster.Client(n.w, kgo.SeedBrokers(n.Addr()), kgo.ConsumeTopics("orders"))
	defer client.Close()
	err, read := client.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr(), 0
	for err == nil && read < count {
		fetches := client.PollFetches(ctx)
		err, read = fetches.Err(), read+fetches.NumRecords()
	}
	if err != nil || read != count {
		n.w.Fatalf("got %d records (%v), want %d", read, err, count)
	}
}

func TestAClusterFindsItselfAtNewAddresses(t *testing.T) {
	moved, rotated := [3]string{"new-1", "new-2", "new-3"}, [3]string{"node-2", "node-3", "node-1"}
	for name, test := range map[string]struct {
		found        func(*world) (_, _, _ *node)
		hosts, joins [3]string
	}{
		"all are named":        {(*world).initialVoters, moved, [3]string{allNewHosts, allNewHosts, allNewHosts}},
		"one is named":         {(*world).grown, moved, [3]string{"new-1", "new-1", "new-1"}},
		"the last has no join": {(*world).grown, moved, [3]string{"", "new-1", "new-2"}},
		"swapped":              {(*world).initialVoters, rotated, [3]string{"node-1", "node-1", "node-1"}},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				first, _, third := test.found(w)
				first.sees(3)
				first.creates("orders", 3, "2")
				first.appends(1)
				stop(w.nodes...)
				before := w.logged("link is down")
				for i := 2; i >= 0; i-- {
					w.nodes[i].moveTo(test.hosts[i], test.joins[i]).start()
					time.Sleep(10 * time.Second)
				}
				serve(w.nodes...)
				third.sees(3)
				third.appends(2)
				if lost := w.logged("link is down") - before; lost > 0 {
					w.Errorf("%d links were lost", lost)
				}
				stop(w.nodes...)
				for _, n := range w.nodes {
					n.Join = ""
				}
				serve(w.nodes...)
				first.appends(3)
			})
		})
	}
}

func TestCertificatesOfNewHostsHaveToBeNamed(t *testing.T) {
	inWorld(t, func(w *world) {
		ca, dir := authority.New(w, "ca"), w.TempDir()
		trusted := authority.File(w, dir, "ca.pem", ca.PEM())
		first, second, _ := w.grown()
		move := func(prefix, join, joinHosts string) {
			stop(w.nodes...)
			for _, n := range w.nodes {
				n.moveTo(fmt.Sprint(prefix, n.NodeID), join)
				cert, key := ca.Issue(authority.Wish{Hosts: []string{n.Hostname}}).Write(w, dir, n.Hostname)
				n.PeerSecret, n.PeerTLS = "", config.PeerTLS{Cert: cert, Key: key, CA: trusted, JoinHosts: joinHosts}
				n.start()
			}
		}
		move("unnamed-", "unnamed-1", "")
		second.waits("is not in peer_tls.join_hosts")
		move("new-", allNewHosts, "")
		serve(w.nodes...)
		first.sees(3)
		move("matched-", "matched-1", "matched-*")
		serve(w.nodes...)
		first.sees(3)
	})
}

func TestCopiesDoNotDisturbTheRunningNodes(t *testing.T) {
	inWorld(t, func(w *world) {
		first, second, third := w.grown()
		first.creates("orders", 3, "2")
		stop(first, second, third)
		clones := []*node{first.clone(allNewHosts), second.clone(allNewHosts), third.clone(allNewHosts)}
		elsewhere, sameAddress := third.clone("node-1"), third.clone("node-1")
		sameAddress.Advertise.Raft = "node-3:5001"
		serve(first, second, third)
		first.sees(3)
		lost := func() int { return len(w.cluster.Log.Lines("link is down", `"address":"node-`)) }
		before := lost()
		elsewhere.fails("is an older copy")
		sameAddress.fails("is an older copy")
		for _, n := range clones {
			n.start()
		}
		time.Sleep(15 * time.Second)
		first.sees(3)
		third.appends(1)
		if count := lost() - before; count > 0 {
			w.Errorf("%d links were lost", count)
		}
	})
}
