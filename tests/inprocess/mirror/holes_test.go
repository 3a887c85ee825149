package mirror

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/cmd/commands/offline/salvage"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

const doomed = "the-record-that-gets-damaged"

// damagedPair returns a source and a stopped standby, all of whose nodes have lost offset 1 of orders.
func (w *world) damagedPair(size int) (a, b *cluster) {
	a = w.start("a", 1)
	b = w.start("b", size, func(n *testcluster.Node) {
		n.Config.DataDir, n.Config.Storage.ScrubInterval = "/data", 2*time.Second
	})
	a.create("orders", 1)
	a.write("orders", "a", doomed, "c")
	b.follow(a)
	time.Sleep(time.Second)
	for _, n := range b.Nodes {
		w.must(sharedlogtest.Seal(w.ctx, n.Running()))
	}
	w.must(b.Stop())
	for _, n := range b.Nodes {
		for _, name := range damage.Files(n.Disk, n.Config.DataDir) {
			content, err := vfs.ReadFile(n.Disk, name, 1<<30)
			if w.must(err); bytes.Contains(content, []byte(doomed)) {
				content = bytes.ReplaceAll(content, []byte(doomed), make([]byte, len(doomed)))
				w.must(vfs.WriteFileSync(n.Disk, name, content))
			}
		}
	}
	return a, b
}

// giveUp salvages the first node of a stopped cluster, starts all, and waits until the hole is served.
func (c *cluster) giveUp() {
	c.t.Helper()
	options := offline.SalvageOptions(c.ctx, c.Nodes[0].Disk, &c.Nodes[0].Config)
	options.GiveUp = []string{"orders-0"}
	_, err := salvage.Salvage(c.ctx, options)
	c.must(err)
	c.must(c.Start())
	c.expect("orders", "0:a 2:c")
}

// expectIncomplete checks that the command and the cluster both refuse to promote the copy of orders.
func (c *cluster) expectIncomplete(reason string) {
	c.t.Helper()
	c.expectProblem("orders-0", reason)
	if topic := c.status().Topics[0]; topic.State != "failed" || topic.Age != nil {
		c.t.Errorf("got the state %s and the age %v", topic.State, topic.Age)
	}
	c.refuses("promote m --yes", "cannot be promoted", reason)
	_, err := c.node().ChangeMirror(c.ctx, api.Change{Name: "m", Action: api.Promote, Timeout: 20 * time.Second})
	c.must(err)
	c.eventually(func() error { return mentions(c.status().Topics[0].GivenUp, "orders-0 is incomplete", reason) })
}

func TestACopyThatHasGivenUpRecordsIsNeitherCurrentNorPromoted(t *testing.T) {
	for name, size := range map[string]int{"one node": 1, "three nodes": 3} {
		start := func(w *world) (a, b *cluster) {
			a, b = w.damagedPair(size)
			b.giveUp()
			b.expectProblem("orders-0", "a salvage has given up")
			b.mirror("resume m")
			b.restart()
			a.write("orders", "d")
			b.expect("orders", "0:a 2:c 3:d")
			b.expectIncomplete("a salvage has given up")
			return a, b
		}
		t.Run(name+", copied again", func(t *testing.T) {
			run(t, func(w *world) {
				_, b := start(w)
				b.delete("orders")
				b.expect("orders", "0:a 1:"+doomed+" 2:c 3:d")
				b.mirror("status --wait 1m")
			})
		})
		t.Run(name+", deleted at the source", func(t *testing.T) {
			run(t, func(w *world) {
				a, b := start(w)
				a.trim("orders", 3)
				b.mirror("status --wait 1m")
				b.mirror("promote m --yes")
			})
		})
		t.Run(name+", failed over", func(t *testing.T) {
			run(t, func(w *world) {
				_, b := start(w)
				w.must(mentions(b.mirror("failover m --yes --as-is --no-fence"), "COMPLETE AS OF", "unknown"))
			})
		})
	}
}

func TestACopyWithDamagedRecordsIsNeitherCurrentNorPromoted(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.damagedPair(1)
		w.must(b.Start())
		b.expectIncomplete("records are damaged")
	})
}

func TestDamageThatOtherReplicasMayRepairOnlyHoldsUpAPromotion(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.damagedPair(3)
		w.must(b.Start())
		b.eventually(func() error {
			topic := b.status().Topics[0]
			return mentions(fmt.Sprint(topic.State, " ", topic.Age != nil, " ", topic.Problem),
				"current true", "wait for a repair")
		})
		if output, _ := b.try("status"); strings.Contains(output, "delete the topic") {
			t.Errorf("got the advice to delete the topic in %s", output)
		}
		_, err := b.node().ChangeMirror(b.ctx, api.Change{Name: "m", Action: api.Promote, Timeout: 20 * time.Second})
		w.must(err)
		b.eventually(func() error { return mentions(b.status().Topics[0].GivenUp, "orders-0 is incomplete") })
	})
}
