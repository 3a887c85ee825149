//test:race

package join

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/storage/vfs"
)

// creates checks the defaults that a new topic gets through the node.
func (n *node) creates(topic string, replicas int16, minInsync string) {
	n.w.Helper()
	client := kadm.NewClient(n.client())
	defer client.Close()
	made, err := client.CreateTopic(n.w.Context(), 1, -1, nil, topic)
	config := made.Configs["min.insync.replicas"]
	if err != nil || made.ReplicationFactor != replicas || config.MaybeValue() != minInsync {
		n.w.Fatalf("%s has %d replicas and min.insync.replicas %s (%v), want %d and %s",
			topic, made.ReplicationFactor, config.MaybeValue(), err, replicas, minInsync)
	}
}

func TestDefaultsFollowTheSizeOfTheCluster(t *testing.T) {
	inWorld(t, func(w *world) {
		one, two, three := w.first(), w.node(2, "node-1"), w.node(3, "node-2:5001")
		serve(one)
		one.creates("alone", 1, "1")
		serve(two)
		one.creates("pair", 2, "1")
		serve(three)
		one.creates("three", 3, "2")
		three.showsSetting("replication_factor", "the number of nodes, 3 at most")
		if count := w.logged(`"level":"error"`); count > 0 {
			w.Errorf("%d errors were logged", count)
		}
		serve(w.node(4, "node-3"))
		two.remove(one)
		two.sees(3)
		three.creates("by-a-joined-controller", 3, "2")
		client := kadm.NewClient(three.client())
		defer client.Close()
		w.until("the offsets have three replicas", func() error {
			client.FindGroupCoordinators(w.Context(), "group")
			topics, err := client.ListTopicsWithInternal(w.Context())
			if got := topics["__consumer_offsets"].Partitions[0].Replicas; err == nil && len(got) != 3 {
				err = fmt.Errorf("got %v", got)
			}
			return err
		})
	})
}

func TestAConfiguredReplicationFactorStays(t *testing.T) {
	inWorld(t, func(w *world) {
		all := []*node{w.first(), w.node(2, "node-1"), w.node(3, "node-1")}
		for _, n := range all {
			n.ReplicationFactor = 1
		}
		serve(all...)
		all[0].creates("orders", 1, "1")
		all[1].showsSetting("replication_factor", "1")
	})
}

func TestJoiningNodesWaitAndNeverBootstrap(t *testing.T) {
	inWorld(t, func(w *world) {
		const all = "node-2, node-3, node-1"
		two, three := w.node(2, all).start(), w.node(3, all).start()
		time.Sleep(10 * time.Second)
		two.waits("cannot join node-1:5001")
		three.waits("that is this node's own address")
		serve(w.first(), two, three)
		two.sees(3)
	})
}

func TestTheClusterOutlivesItsInitialVoters(t *testing.T) {
	inWorld(t, func(w *world) {
		one, two, three := w.initialVoters()
		four, five, six := w.node(4, "node-1"), w.node(5, "node-1"), w.node(6, "node-1")
		serve(four, five, six)
		four.remove(one, two, three)
		four.sees(3)
		stop(four, five, six)
		five.Join = ""
		if err := vfs.WriteFileSync(six.Disk, "/data/peers.addresses", []byte("damaged")); err != nil {
			w.Fatal(err)
		}
		serve(four, five, six)
		five.sees(3)
		five.creates("orders", 3, "2")
		serve(six.wipe()) // Its join address is gone, but the others dial it.
		six.sees(3)
	})
}

func TestANodeThatWasDownFindsNodesThatItHasNeverSeen(t *testing.T) {
	inWorld(t, func(w *world) {
		one, two, three := w.initialVoters()
		four, five, six := w.node(4, "node-1"), w.node(5, "node-1"), w.node(6, "node-1")
		serve(four)
		one.sees(4)
		stop(three)
		serve(five, six)
		five.remove(one, two, four)
		stop(six) // Node 5 needs the vote of node 3 now.
		serve(three)
		serve(six)
		three.sees(3)
	})
}

func TestAnIDThatIsInUseIsRefused(t *testing.T) {
	inWorld(t, func(w *world) {
		one, _, three := w.grown()
		one.change("add-node", admin.AddNode{ID: 4, Raft: "node-4:5001"}) // So the cluster dials the new machine.
		stop(three)
		time.Sleep(time.Second)
		before, mistaken := w.logged("link is down"), w.node(4, "node-2")
		for id := int32(1); id <= 3; id++ {
			mistaken.NodeID = id
			mistaken.wipe().fails(fmt.Sprintf("node_id %d is in use by the node at node-%d:5001", id, id))
		}
		mistaken.NodeID, mistaken.Advertise.Raft = 1, "node-1"
		mistaken.wipe().start().waits("node_id 1 is in use by a node that is running")
		if lost := w.logged("link is down") - before; lost > 0 {
			w.Errorf("%d links were lost", lost)
		}
		mistaken.NodeID, mistaken.Advertise.Raft = 4, ""
		serve(three, mistaken.wipe())
		one.sees(4)
	})
}

func TestEmptyNodesReturnToTheirCluster(t *testing.T) {
	inWorld(t, func(w *world) {
		one, two, three := w.grown()
		one.creates("orders", 3, "2")
		for _, n := range []*node{three, one} {
			two.sees(3)
			n.wipe()
			time.Sleep(5 * time.Second)
			serve(n)
			n.sees(3)
		}
	})
}

func TestADirectoryOfAnotherCluster(t *testing.T) {
	inWorld(t, func(w *world) {
		_, two, _ := w.grown()
		four := w.node(4, "")
		serve(four)
		stop(four)
		four.Join = "node-1"
		four.fails("only a node with an empty data directory can join")

		four.Join, four.Bind.Raft = "", ":5001"
		serve(four)
		stop(two)
		two.Join = "node-4" // A member's join address has come to belong to another cluster.
		serve(two)
		two.sees(3)
		four.sees(1)
		time.Sleep(10 * time.Second) // The node serves without waiting for the answer of its join address.
		if count := w.logged("join names a node of another cluster"); count != 1 {
			w.Errorf("got %d warnings, want 1", count)
		}
	})
}

func TestARemovedNodeLearnsThatWithoutALink(t *testing.T) {
	inWorld(t, func(w *world) {
		one, _, three := w.initialVoters()
		four := w.node(4, "node-1")
		serve(four)
		for _, n := range []*node{three, four} {
			one.sees(4)
			stop(n)
			one.remove(n)
			time.Sleep(time.Second)
			before := w.logged("link is up")
			n.fails("this node was removed from the cluster")
			if count := w.logged("link is up") - before; count > 0 {
				w.Errorf("%s got %d links", n.Hostname, count)
			}
			serve(n.wipe())
		}
		one.sees(4)
	})
}

// TestAnInterruptedJoinIsRepeated cuts the power of a joining node before a message of each step.
func TestAnInterruptedJoinIsRepeated(t *testing.T) {
	inWorld(t, func(w *world) {
		one, _, _ := w.grown()
		for i, step := range []string{
			"metadata.Discovered", "link.Up", "link.Returned", "raftactor.Started", "metadata.applied", "group.CaughtUp",
		} {
			n, left := w.node(int32(4+i), "node-2"), make(chan *vfs.Mem, 1)
			cut := sync.OnceFunc(func() {
				n.Host().Cut()
				left <- n.Disk.DurableClone()
			})
			n.Trace = func(who kit.Address, message any) {
				if strings.HasSuffix(who.ID(), "/metadata") && fmt.Sprintf("%T", message) == step {
					cut()
				}
			}
			n.start()
			select {
			case disk := <-left:
				stop(n)
				n.Disk = disk
			case <-time.After(patience):
				w.Fatalf("no %s has arrived", step)
			}
			// What the node has sent after the cut must not arrive, so its peers have to close the connections.
			time.Sleep(time.Minute)
			n.Host().Heal()
			serve(n)
			n.sees(4)
			one.remove(n)
		}
	})
}

func TestWrongAddressesAreExplained(t *testing.T) {
	inWorld(t, func(w *world) {
		serve(w.first())
		w.node(2, "node-1:9092").start().waits("join takes the Raft port")
		serve(w.node(3, "node-1:10000"))
		local, hidden := w.node(4, "node-1"), w.node(5, "node-1")
		local.Advertise.Raft, hidden.Advertise.Raft = "localhost", "nowhere"
		local.start().waits("cannot reach a loopback address")
		hidden.start().waits("check that the other nodes reach nowhere:5001")
		stop(hidden)
		hidden.Advertise.Raft = ""
		serve(hidden)
		hidden.sees(3)
	})
}

func TestTheAddressOfARunningNodeIsNotAnnounced(t *testing.T) {
	inWorld(t, func(w *world) {
		one, _, _ := w.grown()
		before, copied := w.logged("link is down"), w.node(4, "node-1")
		for id := 2; id >= 1; id-- {
			copied.Advertise.Raft = fmt.Sprint("node-", id)
			copied.wipe().start()
			time.Sleep(5 * time.Second)
			if lost := w.logged("link is down") - before; lost > 0 {
				w.Fatalf("%d links were lost", lost)
			}
			one.sees(3)
			copied.waits(fmt.Sprint("the address of the running node ", id))
		}
	})
}

func TestTheLastNodeOutlivesTheReuseOfItsJoinAddress(t *testing.T) {
	inWorld(t, func(w *world) {
		one, two := w.first(), w.node(2, "node-1")
		serve(one, two)
		one.sees(2)
		one.remove(two)
		stop(one)
		one.Join, two.Join, two.Bind.Raft = "node-2", "", ":5001"
		serve(one, two.wipe())
		time.Sleep(5 * time.Second)
		one.sees(1)
		stop(one)
		serve(one)
		one.sees(1)
	})
}
