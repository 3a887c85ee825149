package quota

import (
	"flag"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

var rate = flag.Float64("rate", 2e6, "bytes per second that the clients of the benchmark may write, and read")

// window is how long the neighbour is measured at a time.
const window = 3 * time.Second

// BenchmarkNeighbour has a client write one small record after another. It compares the client's p99 while a producer
// and a consumer are throttled at its node with that while they are throttled at a second node on the same machine,
// in turns. What they take of the machine and its disk affects both alike. The goal is 1.2 times.
func BenchmarkNeighbour(b *testing.B) {
	const goal = 1.2
	address := startServer(b)
	here, there := startClients(b, address), startClients(b, startServer(b))
	neighbour := connect(b, address, kgo.ClientID("neighbour"), kgo.ProducerLinger(0))
	var ratios, own, other, written, read []float64
	for b.Loop() {
		near, got := here.beside(neighbour)
		far, _ := there.beside(neighbour)
		ratios, own, other = append(ratios, near/far), append(own, near), append(other, far)
		allowed := *rate * window.Seconds()
		written, read = append(written, float64(got.Written)/allowed), append(read, float64(got.Read)/allowed)
	}
	b.ReportMetric(0, "ns/op") // The length of an iteration is fixed.
	b.ReportMetric(median(ratios), "p99-ratio")
	b.Logf("p99 %.2f ms with the throttled clients at this node, %.2f ms with them at another node: %.2f x, "+
		"and the goal is %.1f x; all ratios: %.2f", median(own), median(other), median(ratios), goal, ratios)
	b.Logf("they wrote %.3f and read %.3f of their %.0f bytes a second", median(written), median(read), *rate)
}

// beside returns the neighbour's p99 in milliseconds while the clients do what they may, and what they did meanwhile.
func (c *clients) beside(neighbour *kgo.Client) (p99 float64, during done) {
	c.useCredit()
	before, ctx := c.tell(countWord), bounded(c.t)
	var took []float64
	for end := time.Now().Add(window); time.Now().Before(end); {
		begun := time.Now()
		must(c.t, neighbour.ProduceSync(ctx, &kgo.Record{Topic: "neighbour", Value: make([]byte, 100)}).FirstErr())
		took = append(took, time.Since(begun).Seconds()*1e3)
	}
	after := c.tell(restWord)
	time.Sleep(window / 5) // Records that are on their way arrive.
	slices.Sort(took)
	return took[len(took)*99/100], done{Written: after.Written - before.Written, Read: after.Read - before.Read}
}

func median(list []float64) float64 { return slices.Sorted(slices.Values(list))[len(list)/2] }

// startServer starts the program with the topics and the quota of the benchmark, and returns its address.
func startServer(b *testing.B) string {
	binary := filepath.Join(b.TempDir(), "chronik-server")
	must(b, node.Build(binary))
	address, err := node.FreeAddress()
	must(b, err)
	server, err := node.Start(bounded(b), node.Options{Binary: binary, Data: b.TempDir(), Address: address})
	must(b, err)
	b.Cleanup(func() {
		if err := server.Stop(node.Deadline); err != nil {
			b.Error(err)
		}
	})
	admin := connect(b, address, smallBatches()...)
	for _, name := range []string{"written", "read", "neighbour"} {
		must(b, topics.Create(bounded(b), admin, name, 1, nil))
	}
	fill(b, admin, filled)
	limit(b, admin, *rate)
	return address
}

func connect(b *testing.B, address string, options ...kgo.Opt) *kgo.Client {
	b.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(address))...)
	must(b, err)
	b.Cleanup(client.Close)
	return client
}
