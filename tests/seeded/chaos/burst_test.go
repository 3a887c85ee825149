package chaos

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/kit"
)

// latencies produces to a partition every 10 ms until a condition holds, and returns how long each ack took.
func latencies(t *testing.T, client *kgo.Client, partition int32, until func() bool) (all []time.Duration) {
	t.Helper()
	for ; len(all) == 0 || !until(); time.Sleep(10 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(t.Context(), produceDeadline)
		begun := time.Now()
		record := &kgo.Record{Topic: orders, Partition: partition, Value: make([]byte, 100)}
		if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
			t.Errorf("partition %d: %v", partition, err)
		}
		all = append(all, time.Since(begun))
		cancel()
	}
	return all
}

// await waits until a channel is closed, or ends the test.
func await(t *testing.T, closed <-chan struct{}, want string) {
	t.Helper()
	select {
	case <-closed:
	case <-time.After(stepTimeout):
		t.Fatalf("waited %v in vain until %s", stepTimeout, want)
	}
}

// after returns a condition that holds once so much time has passed.
func after(d time.Duration) func() bool {
	end := time.Now().Add(d)
	return func() bool { return time.Now().After(end) }
}

// TestRestartLimitOfAPartStopsTheNode crashes a part past its limit: the node stops and says which.
func TestRestartLimitOfAPartStopsTheNode(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		w := newWorld(t, 1)
		n := w.nodes[0]
		if _, err := n.Faults.Add(kit.Fault{Path: "broker/metadata", Message: "kit.Started", Times: -1}); err != nil {
			t.Fatal(err)
		}
		n.crash("broker/metadata")
		await(t, n.Failed(), "the node stops")
		if err := n.Failure(); err == nil || err.Error() != "metadata keeps failing" {
			t.Errorf("got %v, want metadata keeps failing", err)
		}
		n.Faults.Clear()
		n.stop()
		n.start()
		if n.Running() == nil {
			t.Error("the node does not start again")
		}
	})
}
