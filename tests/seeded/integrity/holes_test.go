package integrity

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/cmd/commands/offline/salvage"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

// killAfterWrites returns batches that no checkpoint covers, and that follow each other directly in the WAL
// of each node. So a hole among them costs only entries, which the other replicas can send again.
//
// No node may scrub yet. The first pass after a start asks for checkpoints, at a time that depends on the
// fixture. They could land between the batches, and a node that loses one gives up its whole WAL.
func (c *cluster) killAfterWrites() []stored {
	c.t.Helper()
	for _, n := range c.nodes {
		if n.Config.Storage.ScrubInterval == scrubInterval {
			c.t.Fatalf("node %d scrubs, so checkpoints may come between the batches", n.id)
		}
	}
	end := c.model.end(unsorted)
	// A follower that lags would store several batches in one record of its WAL. A cut between them leaves
	// proof of the later ones, and then the loss needs an operator's decision.
	time.Sleep(2 * time.Second) // All followers catch up, and the leader of tiered confirms its term.
	for range 12 {
		c.write(unsorted, 1, 3000)
		synctest.Wait()
	}
	time.Sleep(300 * time.Millisecond) // The last write is proven durable.
	c.kill(c.nodes...)
	return c.model.from(unsorted, end)
}

// zero clears so many bytes before the end of a batch.
func (c *cluster) zero(n *node, b stored, bytes int) {
	for _, name := range c.filesWith(n, b) {
		file, err := n.disk.Mem.OpenReadWrite(name)
		c.must(err)
		_, err = file.WriteAt(make([]byte, bytes), int64(b.position(c.content(n, name))+len(b.Batch)-bytes))
		c.must(errors.Join(err, file.Sync(), file.Close()))
	}
}

func (c *cluster) expectInStatus(text string) {
	c.t.Helper()
	c.await("the status lacks "+text, func() error {
		status, err := c.nodes[1].status()
		if all := fmt.Sprint(status.Problems, status.Losses); err == nil && !strings.Contains(all, text) {
			err = errors.New(all)
		}
		return err
	})
}

// expectLost checks how many batches are missing, and that the next one gets new offsets.
func (c *cluster) expectLost(want int) {
	c.t.Helper()
	c.elect(c.nodes[0])
	if lost, err := c.read(c.nodes[0], unsorted); len(lost) != want {
		c.t.Fatalf("%d batches are lost, want %d: %v", len(lost), want, err)
	}
	c.write(unsorted, 1, 100)
}

func TestAnEntryThatAllReplicasLostNeedsADecision(t *testing.T) {
	for bytes, lost := range map[int]int{8: 1, 3200: 7} {
		runCase(t, fmt.Sprint(bytes, "-bytes"), 3, func(c *cluster) {
			c.resume()
			batches := c.killAfterWrites()
			for _, n := range c.nodes {
				c.zero(n, batches[5], bytes)
			}
			c.salvage(c.nodes[2])
			c.start(c.nodes...)
			c.expectInStatus("storage salvage --give-up unsorted-0")
			c.stop(c.nodes[0])
			options := c.salvageOptions(c.nodes[0])
			options.GiveUp = []string{"unsorted-0"}
			_, err := salvage.Salvage(c.t.Context(), options)
			c.must(err)
			c.start(c.nodes...)
			c.expectInStatus("after a salvage, unsorted-0 kept only the records on node 1")
			c.expectLost(lost)
		})
	}
}

func TestAnEndThatAllReplicasLostIsReported(t *testing.T) {
	onFixture(t, 3, func(c *cluster) {
		c.resume()
		batches := c.killAfterWrites()
		for i, n := range c.nodes {
			name := c.filesWith(n, batches[5+i])[0]
			c.apply(n, damage.Cut, name, int64(batches[5+i].position(c.content(n, name))-entryHeadBytes))
			c.salvage(n)
		}
		c.start(c.nodes...)
		c.expectInStatus("after a salvage, unsorted-0 kept only the records on node")
		c.expectLost(5)
	})
}
