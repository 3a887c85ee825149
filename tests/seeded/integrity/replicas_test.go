package integrity

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

func TestAllReplicasDamagedInDifferentBatches(t *testing.T) {
	// Each function starts the cluster, and returns a batch for each node.
	places := map[string]func(*cluster) []stored{
		"segment": func(c *cluster) []stored { c.resume(c.nodes...); return c.model[plain][10:] },
		"kept":    func(c *cluster) []stored { c.resume(c.nodes...); return c.model[unsorted][2:] },
		"recent": func(c *cluster) []stored {
			c.resume(c.nodes...)
			end := c.model.end(unsorted)
			c.write(unsorted, 6, 1000)
			return c.model.from(unsorted, end)
		},
		"compacted": (*cluster).compactUnevenly,
	}
	for place, prepare := range places {
		for _, state := range []string{"running", "stopped", "killed"} {
			runCase(t, place+"/"+state, 3, func(c *cluster) {
				batches := prepare(c)
				switch synctest.Wait(); state {
				case "stopped":
					c.stop(c.nodes...)
				case "killed":
					c.kill(c.nodes...)
				}
				for i, n := range c.nodes {
					c.flip(n, batches[i])
				}
				c.start(c.nodes...)
				c.expectReadable()
				c.expectRepair(c.nodes...)
			})
		}
	}
	for _, bytes := range []int{8, 4096} {
		for victims := 1; victims <= 3; victims++ {
			runCase(t, fmt.Sprintf("holes/%d-bytes/%d-nodes", bytes, victims), 3, func(c *cluster) {
				c.resume()
				c.create("alone", []int32{1})
				c.write("alone", 2, 100)
				batches := c.killAfterWrites()
				for i, n := range c.nodes[:victims] {
					c.zero(n, batches[1+2*i], bytes)
					c.zero(n, batches[11-2*i], bytes)
				}
				c.scrubOften(c.nodes...)
				c.start(c.nodes...)
				c.expectReadable()
				delete(c.model, "alone") // The other nodes cannot lead it.
				c.expectRepair(c.nodes...)
			})
		}
	}
}

// compactUnevenly lets node 1 compact two rounds of updates, node 2 the first of them, and node 3 none. It
// returns live batches of both rounds.
func (c *cluster) compactUnevenly() []stored {
	for i, n := range c.nodes {
		n.Config.Storage.SortAfter = time.Second
		n.Config.Log.CompactionCheckInterval = []time.Duration{time.Second, time.Second, time.Hour}[i]
	}
	c.resume(c.nodes...)
	round := func(compacting int) []stored {
		end := c.model.end(compacted)
		c.update(44)
		batches := c.model.from(compacted, end)
		c.seal()
		c.await("the replicas do not differ as planned", func() error {
			for i, n := range c.nodes {
				got, err := n.fetch(compacted, batches[21].BaseOffset())
				if err != nil || got[0].equal(batches[21]) == (i < compacting) {
					return errors.Join(fmt.Errorf("node %d", n.id), err)
				}
			}
			return nil
		})
		return batches
	}
	first := round(2)
	c.stop(c.nodes[1])
	c.nodes[1].Config.Log.CompactionCheckInterval = time.Hour
	c.start(c.nodes[1])
	second := round(1)
	return []stored{second[20], second[18], first[20]}
}

func TestReplacedDiskIsFilledDespiteDamageOnTheLeader(t *testing.T) {
	for _, topic := range []string{plain, compacted, unsorted} {
		runCase(t, topic, 3, func(c *cluster) {
			c.resume() // No scrubber finds the damage before the copy does.
			leader, replaced := c.nodes[0], c.nodes[2]
			c.stop(replaced)
			c.flip(leader, c.model[topic][4])
			replaced.disk = &damage.Disk{Mem: vfs.NewMem()}
			c.start(replaced)
			c.await("the copy does not complete", func() error {
				_, err := c.read(replaced, topic)
				return err
			})
			c.expectReadable()
			c.await("the cluster does not become healthy", c.checkHealth)
			c.expectWhole(replaced)
			c.expectWhole(leader)
		})
	}
}

// The node itself takes this damage for a torn write. Only its peers know that it has acknowledged more.
func TestKilledNodeWithACutWALIsRepaired(t *testing.T) {
	for role, victim := range map[string]int{"leader": 0, "follower": 2} {
		runCase(t, role, 3, func(c *cluster) {
			n := c.nodes[victim]
			c.resume(n)
			time.Sleep(time.Second) // The peers learn its durable position.
			c.kill(n)
			last := c.model.last(unsorted)
			name := c.filesWith(n, last)[0]
			c.apply(n, damage.Cut, name, int64(last.position(c.content(n, name))))
			c.expectRepair(n)
		})
	}
}

func TestGroupSurvivesDamageOnOneReplica(t *testing.T) {
	onFixture(t, 3, func(c *cluster) {
		c.resume()
		n := c.nodes[0]
		c.stop(n)
		c.flip(n, c.model[offsetsTopic][groupOffset-1])
		c.start(n)
		for range 15 { // The leadership returns by itself within this time.
			asked := time.Now()
			if c.expectOffsets(); time.Since(asked) > 25*time.Second {
				c.t.Fatalf("the group stood still for %v", time.Since(asked))
			}
			time.Sleep(2 * time.Second)
		}
		c.await("the cluster does not become healthy", c.checkHealth)
		c.expectWhole(n)
	})
}

func TestEveryNodeNamesDamageOfAnyNode(t *testing.T) {
	onFixture(t, 3, func(c *cluster) {
		const topic = "payments"
		c.resume()
		n := c.nodes[1]
		c.create(topic, []int32{n.id})
		c.write(topic, 10, 8<<10)
		c.seal()
		c.stop(n)
		damaged := c.model[topic][0]
		c.flip(n, damaged)
		c.start(n)
		c.record(topic) // This waits for the leader.
		c.expectRefused(n, damaged)
		c.expectNamed(damaged)
	})
}

func TestFileAndItsIndexAreRepaired(t *testing.T) {
	for _, topic := range []string{plain, compacted, unsorted} {
		for _, fault := range []damage.Fault{damage.FlippedBit, damage.Removed} {
			runCase(t, topic+"/"+string(fault), 3, func(c *cluster) {
				n, b := c.nodes[0], c.model[topic][4]
				c.resume(n)
				c.stop(n)
				for _, name := range c.filesWith(n, b) {
					c.apply(n, fault, name, int64(b.position(c.content(n, name))+batch.HeaderSize))
					c.apply(n, fault, strings.TrimSuffix(name, path.Ext(name))+".index", 10)
				}
				c.expectRepair(n)
			})
		}
	}
}

func TestLostFileWithTrimmedRecordsIsRepaired(t *testing.T) {
	for _, topic := range []string{plain, unsorted} {
		runCase(t, topic, 3, func(c *cluster) {
			n := c.nodes[0]
			c.resume(n)
			c.trim(topic, 2)
			c.stop(n)
			for _, name := range c.filesWith(n, c.model[topic][0]) {
				c.apply(n, damage.Removed, name, 0)
			}
			c.expectRepair(n)
		})
	}
}
