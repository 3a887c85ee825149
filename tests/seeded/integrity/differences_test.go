package integrity

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/cmd/commands/offline/salvage"
	"github.com/chronik-go/chronik/storage/vfs"
)

// forge changes a batch in the segment of a stopped node, and gives it a valid checksum.
func (c *cluster) forge(n *node, b stored) {
	forged := slices.Clone(b.Batch)
	forged[len(forged)-3]++
	sum := crc32.Checksum(forged[crcPosition+crc32.Size:], crc32.MakeTable(crc32.Castagnoli))
	binary.BigEndian.PutUint32(forged[crcPosition:], sum)
	for _, name := range c.filesWith(n, b) {
		if content := c.content(n, name); path.Ext(name) == ".log" {
			copy(content[b.position(content)+crcPosition:], forged[crcPosition:])
			c.must(vfs.WriteFileSync(n.disk.Mem, name, content))
		}
	}
}

// giveUp salvages a stopped node with --give-up.
func (c *cluster) giveUp(n *node, topic string) {
	options := c.salvageOptions(n)
	options.GiveUp = []string{topic + "-0"}
	_, err := salvage.Salvage(c.t.Context(), options)
	c.must(err)
}

func TestAReplicaThatDiffersIsCopiedFromTheMajority(t *testing.T) {
	for role, victim := range map[string]int{"leader": 0, "follower": 2} {
		runCase(t, role, 3, func(c *cluster) {
			c.resume(c.nodes...)
			n, b := c.nodes[victim], c.model[plain][10]
			c.stop(n)
			c.forge(n, b)
			c.start(n)
			c.await("the replica is not repaired", func() error {
				got, err := n.fetch(plain, b.BaseOffset())
				if err == nil && !got[0].equal(b) {
					err = errors.New("it has the forged batch")
				}
				return err
			})
			c.await("the cluster does not become healthy", c.checkHealth)
			c.expectOnAllNodes(plain, c.model[plain][10:12])
		})
	}
}

func TestADifferenceWithoutAMajorityIsAProblemThatOutlastsARestart(t *testing.T) {
	onFixture(t, 3, func(c *cluster) {
		c.resume(c.nodes...)
		c.stop(c.nodes...)
		c.forge(c.nodes[0], c.model[plain][10])
		c.start(c.nodes[0], c.nodes[2])
		for restarts := range 2 {
			c.await("the difference is not named", func() error {
				status, err := c.nodes[0].status()
				if text := fmt.Sprint(status.Problems); err == nil && !strings.Contains(text, "have different records") {
					err = errors.New(text)
				}
				return err
			})
			if restarts == 0 {
				time.Sleep(5 * time.Second)
				for _, n := range []*node{c.nodes[0], c.nodes[2]} {
					c.stop(n)
					n.Config.Storage.ScrubInterval = 24 * time.Hour
				}
				c.start(c.nodes[0], c.nodes[2])
			}
		}
	})
}

func TestGivingUpOlderBatchesThatOthersHaveLosesNothing(t *testing.T) {
	for _, topic := range []string{plain, unsorted} {
		runCase(t, topic, 3, func(c *cluster) {
			c.resume()
			n, b := c.nodes[0], c.model[topic][4]
			c.stop(c.nodes...)
			c.flip(n, b)
			c.giveUp(n, topic)
			c.start(n, c.nodes[1])
			for range 200 { // The filler is never served.
				if got, err := n.fetch(topic, b.BaseOffset()); err == nil && len(got) > 0 && !got[0].equal(b) {
					c.t.Fatalf("got another batch at offset %d", b.BaseOffset())
				}
				time.Sleep(50 * time.Millisecond)
			}
			c.start(c.nodes[2])
			c.expectOnAllNodes(topic, c.model[topic][3:6])
			c.await("the cluster does not become healthy", c.checkHealth)
		})
	}
}

func TestGivingUpOlderBatchesWaitsForAllReplicasAndIsReported(t *testing.T) {
	onFixture(t, 3, func(c *cluster) {
		c.resume()
		b := c.model[plain][10]
		c.stop(c.nodes...)
		for _, n := range c.nodes {
			c.flip(n, b)
		}
		c.giveUp(c.nodes[0], plain)
		c.start(c.nodes[0], c.nodes[1])
		time.Sleep(time.Minute)
		c.expectInStatus("node 1 has given up the offsets")
		if _, err := c.nodes[0].fetch(plain, b.BaseOffset()); err == nil {
			c.t.Error("the filler is served while node 3 may have the batch")
		}
		c.start(c.nodes[2])
		c.expectInStatus("has given up records of " + plain + "-0 that no replica has")
		c.expectOnAllNodes(plain, c.model[plain][11:13])
	})
}
