package tenants

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/bench"
	"github.com/chronik-go/chronik/tests/harness/longsuite"
	"github.com/chronik-go/chronik/tests/harness/node"
)

const (
	recordBytes      = 1024
	neighbourClients = 4               // producers, and as many consumers; the tenant has one of each
	warmUp           = 2 * time.Second // It is longer than the burst that a rate allows.
	maxBehind        = 32 << 20        // Producers pause beyond it, so that no backlog is carried into the measured time.
	goal             = 0.8
)

var (
	rounds = flag.Int("rounds", 5, "how often each figure is measured")
	length = flag.Duration("for", 3*time.Second, "how long each figure is measured")
	rate   = flag.String("rate", "10MiB", "the produce rate and the consume rate of the neighbour")

	program string
)

// TestMain does not report a long suite as left out, because the package has only a benchmark.
func TestMain(m *testing.M) {
	if longsuite.Requested() {
		os.Exit(node.Main(&program, m.Run))
	}
}

// rates are in MiB per second.
type rates struct{ produced, consumed float64 }

func BenchmarkNeighbour(b *testing.B) {
	kept := map[string][]float64{}
	for round := range *rounds {
		var alone rates
		for _, limit := range []string{"", *rate, "unlimited"} {
			tenant, neighbour := measure(b, limit)
			fmt.Printf("round %d, neighbour %-11q tenant: %6.1f MiB/s in, %6.1f out; neighbour: %6.1f in, %6.1f out\n",
				round+1, limit, tenant.produced, tenant.consumed, neighbour.produced, neighbour.consumed)
			if limit == "" {
				alone = tenant
			}
			kept[limit] = append(kept[limit], min(tenant.produced/alone.produced, tenant.consumed/alone.consumed))
		}
	}
	spread := func(values []float64) string {
		return fmt.Sprintf("%.2f (%.2f to %.2f)", bench.Median(values), slices.Min(values), slices.Max(values))
	}
	fmt.Printf("throughput kept beside a neighbour with %s/s: %s, goal %v: %s\n", *rate, spread(kept[*rate]), goal,
		map[bool]string{true: "met", false: "MISSED"}[bench.Median(kept[*rate]) >= goal])
	fmt.Printf("throughput kept beside a neighbour without limits: %s\n", spread(kept["unlimited"]))
}

// measure floods a new node as a tenant, and as a neighbour with a limit unless that is empty.
func measure(b *testing.B, limit string) (tenant, neighbour rates) {
	address, err := node.FreeAddress()
	check(b, err)
	data := b.TempDir()
	server, err := node.Start(b.Context(), node.Options{Binary: program, Data: data, Address: address})
	check(b, err)
	defer func() { server.Kill(); check(b, os.RemoveAll(data)) }()
	run := func(line string) {
		command := exec.CommandContext(b.Context(), program, append(strings.Fields(line), "--server", address)...)
		if output, err := command.CombinedOutput(); err != nil {
			b.Fatalf("%s: %v\n%s", line, err, output)
		}
	}
	run("tenant set a --prefix a- --storage 1TiB")
	run("topic create a-load b-load --partitions 6")

	ctx, cancel := context.WithCancel(b.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	var own, other traffic
	if limit != "" {
		run("tenant set b --prefix b- --produce-rate " + limit + " --consume-rate " + limit)
		for range neighbourClients {
			other.flood(ctx, b, &clients, address, "b-load")
		}
	}
	own.flood(ctx, b, &clients, address, "a-load")
	time.Sleep(warmUp)
	own.take(warmUp)
	other.take(warmUp)
	begun := time.Now()
	time.Sleep(*length)
	return own.take(time.Since(begun)), other.take(time.Since(begun))
}

// traffic counts the bytes of the values that the clients of a tenant move.
type traffic struct{ produced, consumed, behind atomic.Int64 }

// take returns the rates since its last call.
func (t *traffic) take(since time.Duration) rates {
	unit := since.Seconds() * (1 << 20)
	return rates{float64(t.produced.Swap(0)) / unit, float64(t.consumed.Swap(0)) / unit}
}

// flood starts a producer and a consumer of a whole topic, which go as fast as the node lets them.
func (t *traffic) flood(ctx context.Context, b *testing.B, clients *sync.WaitGroup, address, topic string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DefaultProduceTopic(topic), kgo.ConsumeTopics(topic),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	check(b, err)
	context.AfterFunc(ctx, client.Close)
	report := func(err error) {
		if err != nil && ctx.Err() == nil {
			b.Errorf("%s: %v", topic, err)
		}
	}
	clients.Go(func() {
		value := make([]byte, recordBytes)
		count := func(_ *kgo.Record, err error) {
			if report(err); err == nil {
				t.produced.Add(recordBytes)
				t.behind.Add(recordBytes)
			}
		}
		for ctx.Err() == nil {
			if t.behind.Load() > maxBehind {
				time.Sleep(time.Millisecond)
			} else {
				client.Produce(ctx, &kgo.Record{Value: value}, count)
			}
		}
	})
	clients.Go(func() {
		for ctx.Err() == nil {
			fetches := client.PollFetches(ctx)
			report(fetches.Err())
			bytes := int64(fetches.NumRecords()) * recordBytes
			t.consumed.Add(bytes)
			t.behind.Add(-bytes)
		}
	})
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
