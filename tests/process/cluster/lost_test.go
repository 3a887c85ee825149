package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

// Nodes that are lost, or seem to be, and what becomes of the partitions that need them.

// slowCopies makes a copy of a few megabytes take seconds.
const slowCopies = "CHRONIK_LIMITS_CATCHUP_RATE=1MiB"

// large is a record that a copy takes most of a second for.
var large = strings.Repeat("x", 900_000)

// keep writes numbered records, each of which is acknowledged.
func keep(t *testing.T, c *lab.Cluster, name string, from, to int, padding string) {
	t.Helper()
	client := c.Client(c.Node(1), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	for i := from; i < to; i++ {
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: name, Value: fmt.Append(nil, i, " ", padding)}).FirstErr(); err != nil {
			t.Fatalf("write %d to %s: %v", i, name, err)
		}
	}
}

// kept checks that all numbered records are there.
func kept(t *testing.T, c *lab.Cluster, name string, count int) {
	t.Helper()
	for i, value := range valuesOf(t, c, name, 0, count) {
		if number, _, _ := strings.Cut(value, " "); number != fmt.Sprint(i) {
			t.Fatalf("%s has %.40q in the place of record %d of %d", name, value, i, count)
		}
	}
}

// TestNodeThatIsSilentForAMomentKeepsItsRecords takes a node out by force that has the only copy of a partition. It
// does not answer for a moment, as a machine that is short of memory, and goes on.
func TestNodeThatIsSilentForAMomentKeepsItsRecords(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Env: linksTimeOut, Warnings: []string{heldUp, linkLost, controllerLost, removed, refused}})
	c.StartAll()
	c.CreateAssigned("alone", [][]int32{{3}})
	c.AwaitInSync(lab.Patience, "alone")
	keep(t, c, "alone", 0, 6, large)
	release := holdCopies(c, "alone")
	left := make(chan error, 1)
	var removing sync.WaitGroup
	t.Cleanup(removing.Wait)
	removing.Go(func() {
		_, err := repeatCommand(t, c.Node(1), "cluster", "remove-node", "3", "--force", "--yes", "--within", lab.Patience.String())
		left <- err
	})
	client := c.Client(c.Node(1))
	c.Until(lab.Patience, "the partition is being moved", func(ctx context.Context) error {
		moving, err := c.Reassigning(ctx, client)
		if err == nil && len(moving) == 0 {
			err = fmt.Errorf("nothing is being moved")
		}
		return err
	})
	c.Node(3).Freeze()
	c.Until(lab.Patience, "the node counts as unreachable", func(ctx context.Context) error {
		status, err := c.Node(1).Status(ctx)
		for _, n := range status.Nodes {
			if n.ID == 3 && n.Alive {
				return errors.New("it counts as alive")
			}
		}
		return err
	})
	lab.Pass(t.Context(), time.Second) // The command asks for the removal twice more in this time.
	c.Node(3).Thaw()
	release()
	if err := <-left; err != nil {
		t.Error(err)
	}
	kept(t, c, "alone", 6)
}

// TestPairGoesOnWhenADiskIsReplaced: the other node has everything, and both run.
func TestPairGoesOnWhenADiskIsReplaced(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Warnings: []string{heldUp, linkLost, controllerLost, refounded}})
	c.StartAll()
	c.CreateAssigned("pair", [][]int32{{1, 2}})
	c.AwaitInSync(lab.Patience, "pair")
	keep(t, c, "pair", 0, 10, "")
	for i, id := range []int32{2, 1} {
		c.Node(id).Kill()
		c.Node(id).Wipe()
		c.Node(id).Start()
		awaitVoters(c, 3)
		c.AwaitInSync(lab.Patience, "pair")
		keep(t, c, "pair", 10+i, 11+i, "")
	}
	kept(t, c, "pair", 12)
}

// TestGroupWithALivingMajorityIsNotGivenUp gives up a node too early, which is back at once, and then loses another
// one for good while a third one is restarted. What the living have between them stays.
func TestGroupWithALivingMajorityIsNotGivenUp(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{
		Nodes: 5, Warnings: []string{heldUp, linkLost, controllerLost, removed, refused}, Env: []string{slowCopies},
	})
	c.StartAll()
	c.CreateAssigned("three", [][]int32{{2, 3, 4}})
	c.AwaitInSync(lab.Patience, "three")
	keep(t, c, "three", 0, 12, large)
	giveUp := func(id int32) { // the end of it takes longer
		c.Node(id).Kill()
		out, err := c.Node(1).Command("cluster", "remove-node", fmt.Sprint(id), "--force", "--yes", "--within", "1s")
		t.Log(out, err)
	}
	release := holdCopies(c, "three") // Node 3 must be back before its replacement is complete.
	giveUp(3)
	c.Node(3).Start()
	release()
	c.Node(2).Kill()
	keep(t, c, "three", 12, 15, "")
	giveUp(4)
	c.Node(2).Start()
	keep(t, c, "three", 15, 16, "")
	kept(t, c, "three", 16)
}

// TestReplicaGoesOnInTheMiddleOfACopy loses, for good, all who had more. What the last one has of the copy on its disk
// stays.
func TestReplicaGoesOnInTheMiddleOfACopy(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{
		Nodes: 5, Warnings: []string{heldUp, linkLost, controllerLost, removed, refused, refounded},
		Env: []string{
			"CHRONIK_LIMITS_CATCHUP_RATE=2MiB", "CHRONIK_STORAGE_CHECKPOINT_BYTES=4MiB", "CHRONIK_STORAGE_WAL_FILE_BYTES=4MiB",
		},
	})
	c.StartAll()
	c.CreateAssigned("three", [][]int32{{2, 3, 4}})
	c.AwaitInSync(lab.Patience, "three")
	keep(t, c, "three", 0, 3, large)
	c.AwaitInSync(lab.Patience, "three")
	c.Node(2).Kill()
	keep(t, c, "three", 3, 80, large) // more than leaders keep for those who lag
	c.Node(2).Start()
	c.Until(lab.Patience, "node 2 has copied some of it", func(ctx context.Context) error {
		sizes, err := c.Node(2).Sizes(ctx, "three")
		if err == nil && sizes[0] < 12<<20 {
			err = fmt.Errorf("it has %d bytes", sizes[0])
		}
		return err
	})
	c.Node(3).Kill()
	c.Node(4).Kill()
	// The first removal cannot finish before the second one, because node 4 might still have the records.
	t.Log(c.Node(1).Command("cluster", "remove-node", "3", "--force", "--yes", "--within", "1s"))
	command(t, c.Node(1), "cluster", "remove-node", "4", "--force", "--yes", "--within", "1s")
	keep(t, c, "three", 80, 81, "")
	kept(t, c, "three", 6) // the last checkpoint of the copy has as many
}

// TestThreeNodesBecomeTwo: topics of three copies go on with two, if somebody says so, and nothing is given up.
func TestThreeNodesBecomeTwo(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Warnings: []string{heldUp, linkLost, controllerLost, removed}})
	c.StartAll()
	c.CreateAssigned("three", [][]int32{{3, 1, 2}})
	c.AwaitInSync(lab.Patience, "three")
	keep(t, c, "three", 0, 5, "")
	c.Until(lab.Patience, "the removal is refused with what would have fewer copies", func(context.Context) error {
		out, err := c.Node(1).Command("cluster", "remove-node", "3")
		if err == nil {
			return lab.Permanent(fmt.Errorf("the node was removed: %s", out))
		}
		if !strings.Contains(out, "1 partitions would have one replica less each, those of the topics three") {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
	command(t, c.Node(1), "cluster", "remove-node", "3", "--fewer-copies")
	c.Node(3).AwaitEnd()
	keep(t, c, "three", 5, 6, "")
	kept(t, c, "three", 6)
}
