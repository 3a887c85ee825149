//go:build linux

package mirror

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/bench"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/longsuite"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/relay"
)

const (
	partitions  = 100 // of each topic
	recordBytes = 1024
)

var (
	rounds = flag.Int("rounds", 3, "how often each figure is measured")
	env    = flag.String("env", "", "variables for all nodes, such as CHRONIK_LIMITS_REQUEST_MEMORY=1GiB, separated by spaces")

	program string
)

// TestMain does not report a long suite as left out, because the package has only benchmarks.
func TestMain(m *testing.M) {
	if longsuite.Requested() {
		os.Exit(node.Main(&program, m.Run))
	}
}

func must[T any](value T, err error) func(*testing.B) T {
	return func(b *testing.B) T {
		b.Helper()
		check(b, err)
		return value
	}
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// server is a cluster of one node with the default settings.
type server struct {
	*node.Process
	b     *testing.B
	data  string
	admin *kadm.Client
}

func start(b *testing.B, environment ...string) *server {
	b.Helper()
	s := &server{b: b, data: b.TempDir()}
	environment = append(environment, "CHRONIK_ADMIN_PPROF=true")
	s.Process = must(node.Start(b.Context(), node.Options{
		Binary: program, Data: s.data, Address: must(node.FreeAddress())(b), Env: append(environment, strings.Fields(*env)...),
	}))(b)
	b.Cleanup(s.Kill)
	s.admin = kadm.NewClient(s.client())
	s.admin.SetTimeoutMillis(int32(node.Deadline.Milliseconds()))
	return s
}

// startSource starts a server with a second listener, which advertises a relay.
func startSource(b *testing.B) (*server, *relay.Relay) {
	b.Helper()
	line, bound := relay.New(b), must(node.FreeAddress())(b)
	line.PointTo(bound)
	return start(b, "CHRONIK_LISTENERS_FAR_BIND="+bound, "CHRONIK_LISTENERS_FAR_ADVERTISE="+line.Address), line
}

// end frees the disk and the page cache before the benchmark ends.
func (s *server) end() {
	s.admin.Close()
	s.Kill()
	check(s.b, os.RemoveAll(s.data))
}

// client returns a client that writes to the partitions that its records name, with acks=all and idempotence.
func (s *server) client(options ...kgo.Opt) *kgo.Client {
	s.b.Helper()
	client := must(kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(s.Address), kgo.MetadataMinAge(20 * time.Millisecond), kgo.UnknownTopicRetries(-1),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()),
	}, options...)...))(s.b)
	s.b.Cleanup(client.Close)
	return client
}

func (s *server) create(topics ...string) {
	s.b.Helper()
	for _, topic := range topics {
		must(s.admin.CreateTopic(s.b.Context(), partitions, 1, nil, topic))(s.b)
	}
}

// run runs a command against the server, which has to succeed.
func (s *server) run(arguments ...string) {
	s.b.Helper()
	command := exec.CommandContext(s.b.Context(), program, append(arguments, "--server", s.Address)...)
	if output, err := command.CombinedOutput(); err != nil {
		s.b.Fatalf("%q: %v\n%s", arguments, err, output)
	}
}

// follow adds a mirror, or changes its topics.
func (s *server) follow(source string, topics ...string) {
	s.b.Helper()
	s.run(append([]string{"mirror", "add", "source", "--from", source, "--yes"}, topics...)...)
}

// offsets returns the sum of the end offsets of topics, as far as they exist.
func (s *server) offsets(topics ...string) (sum int64) {
	ends, _ := s.admin.ListEndOffsets(s.b.Context(), topics...) // What has failed counts as empty.
	ends.Each(func(one kadm.ListedOffset) { sum += max(one.Offset, 0) })
	return sum
}

// awaitCurrent returns when the mirror has copied so many offsets of topics, and calls itself current.
func (s *server) awaitCurrent(want int64, topics ...string) {
	s.b.Helper()
	check(s.b, lab.Poll(s.b.Context(), node.Deadline, func(context.Context) error {
		if got := s.offsets(topics...); got != want {
			return fmt.Errorf("the standby has %d of %d offsets", got, want)
		}
		return nil
	}))
	s.run("mirror", "status", "--wait", node.Deadline.String())
}

func (s *server) cpu() time.Duration { return must(bench.CPU(s.PID()))(s.b) }

// firstError keeps the first error of a producer's callbacks, which run one after the other.
type firstError struct{ err error }

func (f *firstError) note(_ *kgo.Record, err error) { f.err = cmp.Or(f.err, err) }

// spread formats the median of the rounds, with their range.
func spread(values []float64) string {
	return fmt.Sprintf("%s (%s to %s)", bench.Digits(bench.Median(values)), bench.Digits(slices.Min(values)),
		bench.Digits(slices.Max(values)))
}

// ratios divides the figures of the same rounds.
func ratios(over, under []float64) (all []float64) {
	for i := range over {
		all = append(all, over[i]/under[i])
	}
	return all
}

func printGoal(what, figure, goal string, met bool) {
	fmt.Printf("%-72s %-24s goal %-12s %s\n", what, figure, goal, map[bool]string{true: "met", false: "MISSED"}[met])
}

// printLoad says what else has competed for the cores.
func printLoad(b *testing.B) {
	fmt.Printf("load average before: %s\n", strings.Fields(string(must(os.ReadFile("/proc/loadavg"))(b)))[0])
}
