package upgrade

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/tests/bench"
	"github.com/chronik-go/chronik/tests/harness/lab"
)

const (
	// withoutCut is the last release whose backups hold no commits.
	withoutCut     = "0.3.0"
	clientsPerKind = 8
	valueBytes     = 500
)

var (
	rounds       = flag.Int("rounds", 8, "the number of rounds of the benchmark")
	roundLength  = flag.Duration("for", 5*time.Second, "how long each version has load in a round")
	sendInterval = flag.Duration("every", 80*time.Millisecond, "how often each producer sends")
	withBackups  = flag.Bool("backups", true, "false compares the versions without backups")

	// The kinds of producers, each with a topic of that name.
	producerKinds = []string{"plain", "transactional"}
)

// BenchmarkProducersDuringBackups compares the latency of producers while backups follow each other without a
// pause, between the working tree and a release that takes no consistent cut. Both clusters keep running, and
// one at a time has load. It reports the median of the rounds' ratios, of which the goal is at most 1.2:
//
//	plain-p99-ratio           of a record with acks=all
//	transactional-p99-ratio   of a transaction with records for two partitions, until its commit is acknowledged
func BenchmarkProducersDuringBackups(b *testing.B) {
	for _, nodes := range []int{1, 3} {
		b.Run(fmt.Sprint("nodes=", nodes), func(b *testing.B) {
			before, after := startBackedUp(b, serverOf(b, withoutCut), nodes), startBackedUp(b, current, nodes)
			for b.Loop() {
				for round := range *rounds {
					order := []*backedUp{before, after}
					order[round%2].measure()
					order[1-round%2].measure()
				}
			}
			for _, kind := range producerKinds {
				var ratios []float64
				for round, p99 := range after.p99[kind] {
					ratios = append(ratios, p99/before.p99[kind][round])
				}
				b.Logf("%s p99 in ms: %s %.1f, working tree %.1f", kind, withoutCut, before.p99[kind], after.p99[kind])
				b.ReportMetric(bench.Median(ratios), kind+"-p99-ratio")
			}
			b.Logf("backups: %s %d, working tree %d", withoutCut, before.backups, after.backups)
			b.ReportMetric(0, "ns/op")
		})
	}
}

// backedUp is a cluster that backs up all topics, with its producers.
type backedUp struct {
	b       *testing.B
	cluster *lab.Cluster
	clients map[string][]*kgo.Client // by kind
	p99     map[string][]float64     // by kind and round, in milliseconds
	backups int
}

func startBackedUp(b *testing.B, server string, nodes int) *backedUp {
	c := lab.New(b, lab.Options{Binary: server, Nodes: nodes, Env: []string{
		"CHRONIK_STORAGE_RESERVE_BYTES=0", "CHRONIK_REMOTE_URL=" + b.TempDir(), "CHRONIK_REMOTE_BACKUP_TOPICS=all",
		"CHRONIK_REMOTE_BACKUP_INTERVAL=unlimited",
	}})
	c.StartAll()
	u := &backedUp{b: b, cluster: c, clients: map[string][]*kgo.Client{}}
	for _, kind := range producerKinds {
		c.Create(kind, partitions, int16(nodes))
		c.AwaitInSync(lab.Patience, kind)
		for i := range clientsPerKind {
			options := []kgo.Opt{
				kgo.DefaultProduceTopic(kind), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
				kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableClientMetrics(),
			}
			if kind == "transactional" {
				options = append(options, kgo.TransactionalID(fmt.Sprint("producer-", i)))
			}
			u.clients[kind] = append(u.clients[kind], c.Client(c.Node(1), options...))
		}
	}
	for kind, clients := range u.clients { // This creates the coordinators, and opens the connections.
		for _, client := range clients {
			for number := range partitions {
				if err := send(b.Context(), client, kind, number); err != nil {
					b.Fatal(err)
				}
			}
		}
	}
	c.Until(lab.Patience, "the first backup", u.backUp)
	u.p99, u.backups = map[string][]float64{}, 0
	return u
}

// measure runs the producers and the backups for one round.
func (u *backedUp) measure() {
	group, ctx := errgroup.WithContext(u.b.Context())
	end := time.Now().Add(*roundLength)
	group.Go(func() (err error) {
		for *withBackups && err == nil && time.Now().Before(end) {
			err = u.backUp(ctx)
		}
		return err
	})
	took := map[string][][]float64{}
	for kind, clients := range u.clients {
		byClient := make([][]float64, len(clients))
		took[kind] = byClient
		for i, client := range clients {
			group.Go(func() (err error) {
				byClient[i], err = sendUntil(ctx, client, kind, end)
				return err
			})
		}
	}
	if err := group.Wait(); err != nil {
		u.b.Fatal(err)
	}
	for kind, byClient := range took {
		u.p99[kind] = append(u.p99[kind], bench.Percentile(slices.Concat(byClient...), 0.99))
	}
}

func (u *backedUp) backUp(ctx context.Context) error {
	written, err := runJob[jobs.Written](ctx, endpointOf(u.cluster), http.MethodPost, "/admin/backup", nil)
	if u.backups++; err == nil && len(written.Unsaved) > 0 {
		return fmt.Errorf("a backup has left work undone: %+v", written.Summary)
	}
	return err
}

// sendUntil returns latencies in milliseconds. Each counts from the time at which the send was due, so a
// stall also counts for the sends that it delays.
func sendUntil(ctx context.Context, client *kgo.Client, kind string, end time.Time) (took []float64, err error) {
	for due := time.Now().Add(rand.N(*sendInterval)); due.Before(end) && err == nil; due = due.Add(*sendInterval) {
		lab.Pass(ctx, time.Until(due))
		err = send(ctx, client, kind, len(took))
		took = append(took, time.Since(due).Seconds()*1000)
	}
	return took, err
}

func send(ctx context.Context, client *kgo.Client, kind string, number int) error {
	record := func(number int) *kgo.Record {
		return &kgo.Record{Partition: int32(number % partitions), Value: make([]byte, valueBytes)}
	}
	if kind == "plain" {
		return client.ProduceSync(ctx, record(number)).FirstErr()
	}
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	if err := client.ProduceSync(ctx, record(number), record(number+1)).FirstErr(); err != nil {
		return err
	}
	return client.EndTransaction(ctx, kgo.TryCommit)
}
