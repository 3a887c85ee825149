package integrity

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/damage"
)

func TestChangedBatchIsNotServed(t *testing.T) {
	for _, topic := range []string{plain, compacted, unsorted} {
		runCase(t, topic, 1, func(c *cluster) {
			c.resume()
			c.expectReadable()
			n, changed := c.nodes[0], c.model[topic][4]
			c.flip(n, changed)
			c.expectRefused(n, changed)
			c.expectNamed(changed)
		})
	}
}

func TestSalvageLetsAGroupContinue(t *testing.T) {
	onFixture(t, 1, func(c *cluster) {
		n, commit := c.nodes[0], c.model[offsetsTopic][groupOffset-1]
		c.resume(n)
		c.stop(n)
		c.flip(n, commit)
		c.expectContained(commit)
		c.start(n)
		c.commit(groups[0], groupOffset)
		c.expectOffsets()
	})
}

func TestOneBitDoesNotCostAKilledNode(t *testing.T) {
	runCase(t, "recent-record", 1, func(c *cluster) {
		n := c.nodes[0]
		c.resume(n)
		recent := c.model.last(unsorted)
		c.write(unsorted, 2, 100)
		c.kill(n)
		c.flip(n, recent)
		c.expectContained(recent)
	})
	positions := map[string]int64{"file-header": 24, "frame-header": 512 + 16, "head": 512 + 200}
	for part, position := range positions {
		runCase(t, part, 1, func(c *cluster) {
			n, files := site{layout: single, stopped: true}.prepare(c, true)
			c.apply(n, damage.FlippedBit, files[newestWAL][0], position)
			c.expectContained()
		})
	}
}

func TestLostFilesCostOnlyTheirBatches(t *testing.T) {
	for name, withIndexes := range map[string]bool{"files": false, "files-and-indexes": true} {
		runCase(t, name, 1, func(c *cluster) {
			const topic, batches, perFile = "orders", 400, 11
			n := c.nodes[0]
			c.resume()
			c.create(topic, c.replicas(n))
			for left := batches; left > 0; left -= perFile {
				c.seal()
				c.write(topic, min(left, perFile), 8<<10)
			}
			c.stop(n)
			var hit []stored
			for _, file := range []int{1, 28} {
				name := c.filesWith(n, c.model[topic][file*perFile])[0]
				if hit = append(hit, c.apply(n, damage.Removed, name, 0)...); withIndexes {
					c.apply(n, damage.Removed, strings.TrimSuffix(name, ".wal")+".index", 0)
				}
			}
			n.Config.Storage.ScrubInterval = scrubInterval
			c.start(n)
			c.elect(n)
			c.expectRefused(n, hit...)
			if lost := c.expectContained(hit...); len(lost) != 2*perFile {
				c.t.Fatalf("%d of %d batches are lost, want %d", len(lost), batches, 2*perFile)
			}
		})
	}
}
