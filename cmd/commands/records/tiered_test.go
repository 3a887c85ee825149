package records

import (
	"bytes"
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/logreader"
)

const tieredPartitions = 24

// startTiered returns a broker whose topic events has one record in each partition, in the bucket alone.
func startTiered(t *testing.T) (b *chroniktest.Broker, folder string) {
	ctx, folder := bounded(t), t.TempDir()
	b = chroniktest.Start(t, chroniktest.Folder(t.TempDir()),
		chroniktest.Configure(func(c *config.Config) { c.Remote.URL, c.Remote.Lag = folder, time.Second }))
	client := b.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	configs := map[string]*string{"remote.storage.enable": new("true"), "local.retention.ms": new("1")}
	if _, err := kadm.NewClient(client).CreateTopic(ctx, tieredPartitions, 1, configs, "events"); err != nil {
		t.Fatal(err)
	}
	for number := range int32(tieredPartitions) {
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: "events", Partition: number}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	time.Sleep(time.Minute)
	return b, folder
}

// countRead runs a read of events, and returns how many records it has printed.
func countRead(t *testing.T, b *chroniktest.Broker, r Read) (int, error) {
	var out, notes bytes.Buffer
	r.Topics, r.From, r.Format = []string{"events"}, "start", new("x")
	err := r.Run(session.New(session.World{
		Context: bounded(t), Stdout: &out, Stderr: &notes,
		Connect: func(more ...kgo.Opt) (*kgo.Client, error) { return b.Client(t, more...), nil },
	}, &r.Flags))
	if errors.Is(err, kerr.KafkaStorageError) && !strings.Contains(notes.String(), "retrying") {
		t.Errorf("the read waited without saying why: %q", &notes)
	}
	return out.Len(), err
}

func TestReadPrintsAllOfATieredTopicOrFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, folder := startTiered(t)
		if err := os.Rename(folder, folder+".away"); err != nil {
			t.Fatal(err)
		}
		for i, r := range []Read{{}, {Last: new(int64(1))}, {Group: "a"}, {Group: "b", Follow: true}} {
			began := time.Now()
			if _, err := countRead(t, b, r); !errors.Is(err, kerr.KafkaStorageError) || time.Since(began) > time.Minute {
				t.Errorf("read %d without the bucket: got %v after %s", i, err, time.Since(began))
			}
		}
		if err := os.Rename(folder+".away", folder); err != nil {
			t.Fatal(err)
		}
		for i, r := range []Read{{}, {Group: "c"}} {
			if count, err := countRead(t, b, r); count != tieredPartitions || err != nil {
				t.Errorf("read %d: got %d records, %v", i, count, err)
			}
		}
	})
}

func TestAnEmptyAnswerIsNotTheEnd(t *testing.T) {
	s := &stream{source: &source{}, part: partition{next: 3, until: 10}}
	s.reader.Leader = logreader.RequestFunc(func(context.Context, kmsg.Request) (kmsg.Response, error) {
		empty := []kmsg.FetchResponseTopicPartition{{HighWatermark: 10, LastStableOffset: 10}}
		return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: empty}}}, nil
	})
	_, err := s.fetchOnce(t.Context())
	if err != nil || s.part.next != 3 {
		t.Errorf("got offset %d, %v; want 3", s.part.next, err)
	}
}
