package cluster

import (
	"context"
	"errors"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
)

// expectNoHarm applies a strain that all nodes share. No node may exit, move leaders for health or report a
// hang. A starved machine can make one node unhealthy in earnest, so an ordinary run repeats such a trial.
// `make overload` runs these tests at their full length, with one trial.
func expectNoHarm(t *testing.T, c *lab.Cluster, l *load.Load, what string, strain func()) {
	t.Helper()
	err := withoutElections(t, func() error {
		begun := time.Now()
		strain()
		for _, n := range c.Nodes {
			expectLive(t, n)
		}
		awaitAcked(c, l, 2*pastElection) // A wrong verdict may follow the end of the strain.
		var alarms []string
		for _, n := range c.Nodes {
			expectLive(t, n)
			alarms = append(alarms, n.Logged(lab.NodeUnhealthy+"|"+lab.ActorHangs, begun)...)
		}
		if len(alarms) > 0 {
			return errors.New(strings.Join(alarms, "\n"))
		}
		return nil
	})
	row(t, what+": hangs, or leaders moved for health", "none", err == nil, "%v", err)
	finish(t, c, l)
}

func TestNoHarmWhenAllNodesArePaused(t *testing.T) {
	parallel(t)
	c, l := supervised(t, 3)
	expectNoHarm(t, c, l, "all nodes paused", func() {
		l.AwaitInFlight()
		for _, n := range c.Nodes {
			n.Freeze()
		}
		lab.Pass(t.Context(), form(12*time.Second, 65*time.Second))
		for _, n := range c.Nodes {
			n.Thaw()
		}
	})
}

func TestNoHarmWhenAllDisksAreSlow(t *testing.T) {
	parallel(t)
	c, l := supervised(t, 3)
	expectNoHarm(t, c, l, "all disks slow", func() {
		for _, n := range c.Nodes {
			stallWAL(t, n, 300*time.Millisecond)
		}
		lab.Pass(t.Context(), form(15*time.Second, 90*time.Second))
		for _, n := range c.Nodes {
			if err := n.EndFaults(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	})
}

const floodedTopic = "flooded"

// This test is not parallel, since it would starve the others.
func TestNoHarmUnderAFloodBesideBusyLoops(t *testing.T) {
	c, l := supervised(t, 3, "CHRONIK_LOG_RETENTION_CHECK_INTERVAL=1s")
	c.CreateWith(createFloodedTopic)
	c.AwaitInSync(lab.Patience, floodedTopic)
	client := c.Client(c.Node(1), kgo.DefaultProduceTopic(floodedTopic), kgo.MaxBufferedRecords(1<<16),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	expectNoHarm(t, c, l, "flood beside two busy loops", func() {
		defer startBusyLoop(t)()
		defer startBusyLoop(t)()
		length := form(6*time.Second, 10*time.Minute)
		ctx, cancel := context.WithTimeout(t.Context(), length+lab.Patience)
		defer cancel()
		var sent int64
		var acked atomic.Int64
		for value, end := make([]byte, 1024), time.Now().Add(length); time.Now().Before(end); sent++ {
			client.Produce(ctx, kgo.SliceRecord(value), func(_ *kgo.Record, err error) {
				if err == nil {
					acked.Add(1)
				}
			})
		}
		if err := client.Flush(ctx); err != nil || acked.Load() == 0 {
			t.Errorf("the flood was not served: %v", err)
		}
		t.Logf("%d of the flood's %d records were acknowledged", acked.Load(), sent)
	})
}

// createFloodedTopic sets a retention that keeps a flood of any length from filling the disk.
func createFloodedTopic(ctx context.Context, client *kgo.Client) error {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: floodedTopic, NumPartitions: loadPartitions, ReplicationFactor: 3,
		Configs: []kmsg.CreateTopicsRequestTopicConfig{
			{Name: "retention.bytes", Value: kmsg.StringPtr("67108864")},
			{Name: "segment.bytes", Value: kmsg.StringPtr("16777216")},
		},
	}}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].ErrorCode)
}

// startBusyLoop starts a process that spins until stop is called or the test's process is gone.
func startBusyLoop(t *testing.T) (stop func()) {
	t.Helper()
	loop := exec.Command("sh", "-c", "while kill -0 $PPID; do :; done")
	if err := loop.Start(); err != nil {
		t.Fatal(err)
	}
	return func() {
		_ = loop.Process.Kill() // It fails only if the loop has ended.
		_ = loop.Wait()         // The error is the signal.
	}
}
