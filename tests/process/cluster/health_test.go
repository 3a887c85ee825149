package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
)

const exitsSoon, neverExits = "CHRONIK_LIMITS_EXIT_AFTER_HANG=1s", "CHRONIK_LIMITS_EXIT_AFTER_HANG=unlimited"

// supervised starts nodes with the default limits for silence and hangs, and a load. Any time limit may
// expire under the faults of these tests, so all warnings pass, and the tests look for those that matter.
func supervised(t *testing.T, nodes int, env ...string) (*lab.Cluster, *load.Load) {
	t.Helper()
	env = slices.Concat(linksTimeOut, []string{
		"CHRONIK_ADMIN_FAULTS=true", "CHRONIK_LIMITS_HANG_TIME=" + config.Default().Limits.HangTime.String(),
	}, env)
	c := newCluster(t, lab.Options{Nodes: nodes, Warnings: []string{"."}, Env: env})
	c.StartAll()
	c.Create(topic, loadPartitions, int16(nodes))
	c.AwaitInSync(lab.Patience, topic)
	o := options(c, loadPartitions, loadRate, loadBytes)
	o.AnswerTime = 2 * time.Second
	l := startLoad(t, o)
	awaitAcked(c, l, warmUp)
	return c, l
}

// stallWAL delays each write of a node's WAL. With a delay of 0 the WAL hangs.
func stallWAL(t *testing.T, n *lab.Node, delay time.Duration) {
	t.Helper()
	err := n.Fault(t.Context(), admin.Fault{
		Path: "broker/storage/wal", Message: "walactor.Append", Do: "stall", Times: -1,
		ForMillis: delay.Milliseconds(),
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestHungWALLosesItsLeadersAndExits(t *testing.T) {
	parallel(t)
	c, l := supervised(t, 3, neverExits)
	node, led := victim(c, c.AwaitInSync(lab.Patience, topic), seeded(t))
	from := l.Now()
	stallWAL(t, node, 0)
	c.Node(node.ID%3 + 1).AwaitLog(lab.NodeUnhealthy)
	awaitAcked(c, l, warmUp)
	timeRow(t, "leader's WAL hangs: unavailable", 3*time.Second,
		l.Gap(led, load.Window{From: from, To: l.Now()}))
	c.Until(lab.Patience, "other nodes lead", func(ctx context.Context) error {
		return leadsNothing(ctx, c, node)
	})
	expectLive(t, node)

	node.Kill()
	node.Env = []string{exitsSoon}
	node.Start()
	c.AwaitInSync(lab.Patience, topic)
	stallWAL(t, node, 0)
	expectFailureStatus(t, node)
	node.AwaitLog("^chronik exits in order to be restarted$")
	node.Env = nil
	node.Start()
	c.AwaitInSync(lab.Patience, topic)
	awaitAcked(c, l, warmUp)
	finish(t, c, l)
}

func TestHungSingleNodeRunsUntilItIsStopped(t *testing.T) {
	parallel(t)
	c, l := supervised(t, 1, exitsSoon)
	node := c.Node(1)
	node.Stop()
	node.Env = []string{"CHRONIK_LIMITS_DRAIN_TIME=1s"}
	node.Start()
	stallWAL(t, node, 0)
	node.AwaitLog(lab.ActorHangs)
	lab.Pass(t.Context(), 3*time.Second)
	expectLive(t, node)
	c.Until(lab.Patience, "the status says why the node stays", func(context.Context) error {
		if output, err := node.Command("cluster", "status"); err == nil || !strings.Contains(output, "only node") {
			return fmt.Errorf("got %v: %s", err, output)
		}
		return nil
	})
	node.Terminate()
	expectFailureStatus(t, node)
	node.Start()
	awaitAcked(c, l, warmUp)
	finish(t, c, l)
}

func TestNodeFrozenRepeatedlyGetsNoLeadersBack(t *testing.T) {
	parallel(t)
	c, l := supervised(t, 3)
	node, _ := victim(c, c.AwaitPreferred(lab.Patience, topic), seeded(t))
	err := withoutElections(t, func() error {
		for range 2 {
			node.Freeze()
			awaitOut(c, node)
			awaitAcked(c, l, pastElection)
			node.Thaw()
			c.AwaitInSync(lab.Patience, topic)
		}
		lab.Pass(t.Context(), form(15*time.Second, 45*time.Second)) // The second probation lasts a minute.
		return leadsNothing(t.Context(), c, node)
	})
	electionsRow(t, "node frozen twice: leaderships that return during its probation", err)
	finish(t, c, l)
}

// The preStop hook of the Helm chart runs this command.
func TestSecondNodeCannotStopWhileOneIsDown(t *testing.T) {
	parallel(t)
	c := running(t, lab.Options{Warnings: []string{linkLost, controllerLost}}, loadPartitions)
	c.Node(1).Kill()
	c.Until(lab.Patience, "node 3 waits for node 1", func(context.Context) error {
		output, err := c.Node(3).Command("cluster", "can-stop", "--wait", "1s")
		if err == nil || !strings.Contains(output, "node 1 is down") {
			return fmt.Errorf("got %v: %s", err, output)
		}
		return nil
	})
	c.Node(1).Launch()
	if output, err := c.Node(3).Command("cluster", "can-stop", "--wait", lab.Patience.String()); err != nil {
		t.Errorf("%v: %s", err, output)
	}
}

// leadsNothing returns an error if another node names n as a leader.
func leadsNothing(ctx context.Context, c *lab.Cluster, n *lab.Node) error {
	view, err := c.Node(n.ID%3+1).View(ctx, topic)
	if led := lab.LedBy(n.ID, view[topic]); len(led) > 0 {
		return fmt.Errorf("node %d leads the partitions %d", n.ID, led)
	}
	return err
}

func expectLive(t *testing.T, n *lab.Node) {
	t.Helper()
	if err := n.Live(t.Context()); err != nil {
		t.Fatalf("node %d has exited or is not live: %v", n.ID, err)
	}
}

// expectFailureStatus waits for an exit after which systemd restarts the node.
func expectFailureStatus(t *testing.T, n *lab.Node) {
	t.Helper()
	n.AwaitEnd()
	if got := n.Ended(); !strings.Contains(got, "exit status 1") {
		t.Errorf("node %d: got %s, want exit status 1", n.ID, got)
	}
}
