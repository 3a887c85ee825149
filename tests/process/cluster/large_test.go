package cluster

import (
	"context"
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

// TestABatchIsTakenByAllReplicasOrByNone writes batches as large as requests may be. What does not fit
// between nodes is refused at once, and the partition takes the next one.
func TestABatchIsTakenByAllReplicasOrByNone(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{
		Env: []string{"CHRONIK_LIMITS_REQUEST_BYTES=200MiB", "CHRONIK_LOG_MAX_MESSAGE_BYTES=150MiB",
			"CHRONIK_LIMITS_PEER_QUEUE=150MiB", "CHRONIK_LIMITS_REQUEST_MEMORY=512MiB"},
		Warnings: []string{linkLost, heldUp, `largest batch between nodes`},
	})
	c.StartAll()
	c.Create(topic, 1, 3)
	c.AwaitInSync(lab.Patience, topic)
	client := c.Client(c.Node(1), kgo.ProducerBatchMaxBytes(190<<20), kgo.BrokerMaxWriteBytes(200<<20),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProduceRequestTimeout(lab.Patience))
	for _, test := range []struct {
		mebibytes int
		want      error
	}{{119, nil}, {121, kerr.MessageTooLarge}, {140, kerr.MessageTooLarge}, {1, nil}} {
		ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
		err := client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: make([]byte, test.mebibytes<<20)}).FirstErr()
		cancel()
		if !errors.Is(err, test.want) {
			t.Errorf("a batch of %d MiB: got %v, want %v", test.mebibytes, err, test.want)
		}
	}
	view := c.AwaitInSync(lab.Patience, topic)
	if err := c.SameReplicas(t.Context(), topic, view[topic]); err != nil {
		t.Error(err)
	}
}
