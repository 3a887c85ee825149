package hostile

import (
	"os"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

// Limits of the broker under attack. They are small, so that an attack that could exhaust them does.
const (
	requestMemory    = 48 << 20
	connectionMemory = 8 << 20
	requestBytes     = 8 << 20
	fetchBytes       = 4 << 20
	stallTime        = 3 * time.Second
)

const (
	// steadyPause is how long the normal client of a test pauses after each record.
	steadyPause = 20 * time.Millisecond
	// steadyConnections is how many connections the normal client has at most.
	steadyConnections = 8
)

// victim is a broker under attack.
type victim struct {
	t       testing.TB
	address string
	network *memnet.Network
	dialer  clients.Dialer
	metric  func(name string, labelValues ...string) float64
}

// startVirtual starts a broker with its network and disk in memory. The caller runs under testing/synctest.
func startVirtual(t *testing.T, changes ...func(*config.Config)) *victim {
	t.Helper()
	v := startVictim(t, changes, func(n *testcluster.Node) { n.Config.Bind.Kafka = "127.0.0.1:0" })
	v.dialer = v.network.DialContext
	return v
}

// startOnSockets starts a broker in this process, with real sockets and files.
func startOnSockets(t *testing.T, changes ...func(*config.Config)) *victim {
	t.Helper()
	return startVictim(t, changes, func(n *testcluster.Node) {
		n.UseLoopback()
		n.UseDirectory(t.TempDir())
	})
}

func startVictim(t *testing.T, changes []func(*config.Config), place func(*testcluster.Node)) *victim {
	t.Helper()
	registry := prometheus.NewRegistry()
	c := testcluster.Start(t, 1, place, func(n *testcluster.Node) {
		n.Metrics, n.Log, n.Timeout = registry, zerolog.New(os.Stderr).Level(zerolog.ErrorLevel), node.Deadline
		settings := &n.Config
		settings.Storage.WALFileBytes = 8 << 20
		settings.Groups.OffsetsPartitions, settings.Transactions.StatePartitions = 4, 4
		settings.Limits.RequestMemory, settings.Limits.ConnectionMemory = requestMemory, connectionMemory
		settings.Limits.RequestBytes, settings.Limits.FetchBytes = requestBytes, fetchBytes
		settings.Limits.StallTime = stallTime
		for _, change := range changes {
			change(settings)
		}
	}).StopAtEnd(t)
	metric := func(name string, values ...string) float64 { return gathered(t, registry, name, values) }
	return &victim{t: t, address: c.Nodes[0].Addr(), network: c.Network, dialer: clients.TCP, metric: metric}
}

// withStallTime sets how long a slow client may go without progress.
func withStallTime(stall time.Duration) func(*config.Config) {
	return func(c *config.Config) { c.Limits.StallTime = stall }
}

func (v *victim) startSteady() *clients.Steady {
	v.t.Helper()
	return clients.StartSteady(v.t, v.dialer, v.address, steadyPause)
}

func (v *victim) dial() *clients.Socket {
	v.t.Helper()
	s, err := v.dialer.Dial(v.t.Context(), v.address)
	must(v.t, err)
	return s
}

// gathered returns the sum of those series of a gauge or counter that have all of the given label values.
func gathered(t *testing.T, registry *prometheus.Registry, name string, values []string) (sum float64) {
	t.Helper()
	families, err := registry.Gather()
	must(t, err)
	at := slices.IndexFunc(families, func(family *dto.MetricFamily) bool { return family.GetName() == name })
	if at < 0 && len(values) == 0 { // A metric with labels appears only when it has counted something.
		t.Fatalf("no metric %s", name)
	}
	if at < 0 {
		return 0
	}
	for _, series := range families[at].GetMetric() {
		lacks := func(value string) bool {
			return !slices.ContainsFunc(series.GetLabel(), func(l *dto.LabelPair) bool { return l.GetValue() == value })
		}
		if !slices.ContainsFunc(values, lacks) {
			sum += series.GetGauge().GetValue() + series.GetCounter().GetValue()
		}
	}
	return sum
}

func (v *victim) connections() int { return int(v.metric("chronik_connections")) }

func (v *victim) requestMemory() int { return int(v.metric("chronik_request_memory_bytes")) }

// awaitQuiet waits until only the normal client is connected and no request holds memory.
func (v *victim) awaitQuiet() {
	v.t.Helper()
	clients.Eventually(v.t, "connections to go away", func() bool { return v.connections() <= steadyConnections })
	clients.Eventually(v.t, "the memory of requests to be free", func() bool { return v.requestMemory() == 0 })
}

// fillBigTopic creates bigTopic and writes 16 MB to it.
func (v *victim) fillBigTopic() {
	v.t.Helper()
	s := v.dial()
	defer s.Close()
	create := kmsg.NewPtrMetadataRequest()
	create.Version, create.AllowAutoTopicCreation = 9, true
	topic := kmsg.NewMetadataRequestTopic()
	topic.Topic = new(bigTopic)
	create.Topics = append(create.Topics, topic)
	write := func() bool {
		response, err := s.Ask(clients.ProduceOf(bigTopic, clients.BatchOf(1_000_000)))
		must(v.t, err)
		return response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode == 0
	}
	_, err := s.Ask(create)
	must(v.t, err)
	for range 16 {
		clients.Eventually(v.t, "a write to the big topic", write)
	}
}

// memoryInUse collects the garbage and returns the bytes of this process's heap and stacks that are in use. The tests
// of this package do not run in parallel, so all growth is that of the calling test.
func memoryInUse() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // A sync.Pool keeps its values through one collection.
	runtime.ReadMemStats(&m)
	return int64(m.HeapInuse + m.StackInuse)
}

// checkNeverWaited fails unless every record of the normal client was acknowledged without delay. Computing takes no
// virtual time, so any delay means that the client waited for memory, a turn or a timer because of somebody else.
func checkNeverWaited(t *testing.T, client *clients.Steady) {
	t.Helper()
	client.Check()
	if took := client.Latencies(); took[len(took)-1] > 0 {
		t.Errorf("the normal client waited up to %v for one of %d acknowledgements", took[len(took)-1], len(took))
	}
}
