package imports

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/tests/harness/kafka"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// Kafka delivers no batch that begins 2,000 offsets after the first unfinished record. The default pauses of the
// failing job take longer than this test waits.
func TestWorkersOnKafkaGetPastAFailingJob(t *testing.T) {
	const jobs = 6000
	server := kafka.Start(t, nil, "share.coordinator.state.topic.min.isr=1", "share.coordinator.state.topic.num.partitions=1")
	client := kafka.Connect(t, server.Address, kgo.ProducerBatchMaxBytes(2048))
	if _, err := kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, nil, "jobs"); err != nil {
		t.Fatal(err)
	}
	var records []*kgo.Record
	for n := range jobs {
		records = append(records, &kgo.Record{Topic: "jobs", Value: fmt.Append(nil, n)})
	}
	if err := client.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	done, root := map[int64]bool{}, actor.NewActorSystem().Root
	cluster := root.Spawn(broker.Remote(broker.RemoteOptions{Seeds: []string{server.Address}}))
	defer root.Stop(cluster)
	root.Spawn(broker.Workers(cluster, broker.WorkerOptions{
		Name: "mail", Topics: []string{"jobs"}, Count: 4, AllowDropping: true,
		Worker: actor.PropsFromFunc(func(c actor.Context) {
			switch job, is := c.Message().(broker.Job); {
			case !is:
			case job.Record.Offset == 700:
				c.Respond(job.Retry())
			default:
				mu.Lock()
				defer mu.Unlock()
				done[job.Record.Offset] = true
				c.Respond(job.Done())
			}
		}),
	}))
	err := lab.Poll(t.Context(), node.Deadline, func(context.Context) error {
		mu.Lock()
		defer mu.Unlock()
		if len(done) < jobs-1 {
			return fmt.Errorf("%d of %d healthy jobs are done", len(done), jobs-1)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
