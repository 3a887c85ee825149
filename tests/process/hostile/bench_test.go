package hostile

import (
	"bufio"
	"context"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

// BenchmarkCrowd compares the normal client's p99 under the crowd with that in the windows before and after. The goal
// is 1.5 times, although the attackers share the processors and the disk with the broker.
func BenchmarkCrowd(b *testing.B) {
	const window, goal = time.Second, 1.5
	must(b, needFiles(crowd()+crowd()/10))
	s := startServer(b, fmt.Sprintf("limits = {request_memory = %d, connection_memory = %d, request_bytes = %d, fetch_bytes = %d}",
		requestMemory, connectionMemory, requestBytes, fetchBytes))
	s.fillBigTopic()
	client := clients.StartSteady(b, s.dialer, s.address, 0)
	attackers := startIdleAttackProcess(b, s.address)
	var c comparison
	before := p99(client, window)
	for b.Loop() {
		s.admit(attackers, mixed)
		under := p99(client, window)
		s.checkHeld()
		attackers.end()
		s.awaitQuiet()
		after := p99(client, window)
		c.add(under, time.Duration(math.Sqrt(float64(before)*float64(after))))
		before = after
	}
	client.Check()
	c.report(b, fmt.Sprintf("under %d hostile connections", crowd()), "without them", goal)
}

// BenchmarkGuessers compares the normal client's p99 while 500 wrong logins a second come to its node with that while
// they come to a second node on the same machine, in turns. What the guessers themselves take of the machine affects
// both alike. The goal is 1.2 times.
func BenchmarkGuessers(b *testing.B) {
	const window, goal = 2 * time.Second, 1.2
	for _, kind := range []string{plainKind, scramKind, secureKind} {
		b.Run(kind, func(b *testing.B) {
			here, there := startServer(b, ""), startServer(b, "")
			client := clients.StartSteady(b, here.dialer, here.address, 0)
			attempts := 0
			guessAt := func(s *server) func() time.Duration {
				attackers := startIdleAttackProcess(b, s.loginAddress(kind))
				return func() time.Duration {
					attackers.add(map[string]int{kind: guessRate})
					took := p99(client, window)
					attempts += attackers.end()[kind]
					s.awaitQuiet()
					return took
				}
			}
			own, other := guessAt(here), guessAt(there)
			var c comparison
			for b.Loop() {
				c.add(own(), other())
			}
			client.Check()
			b.ReportMetric(float64(attempts)/float64(2*b.N)/window.Seconds(), "guesses/s")
			c.report(b, "with the guessers at this node", "with them at another node", goal)
		})
	}
}

// startIdleAttackProcess starts attackers that run only when no other process wants to. Real attackers would
// bring processors of their own, and what these take must not count as the broker's latency.
func startIdleAttackProcess(b *testing.B, address string) *attackProcess {
	attackers := startAttackProcess(b, address)
	attackers.obey(order{Idle: true})
	return attackers
}

// p99 returns the 99th percentile of the normal client's produce latency in a window that begins now.
func p99(client *clients.Steady, window time.Duration) time.Duration {
	client.Latencies()
	time.Sleep(window)
	took := client.Latencies()
	if len(took) == 0 {
		return window // Nothing was acknowledged in all that time.
	}
	return took[len(took)*99/100]
}

// comparison collects the p99 under attack and that of its reference, for each iteration of a benchmark.
type comparison struct{ attacked, reference, ratios []float64 }

func (c *comparison) add(attacked, reference time.Duration) {
	c.attacked, c.reference = append(c.attacked, attacked.Seconds()*1e3), append(c.reference, reference.Seconds()*1e3)
	c.ratios = append(c.ratios, float64(attacked)/float64(reference))
}

// report prints the medians beside the goal.
func (c *comparison) report(b *testing.B, attacked, reference string, goal float64) {
	median := func(list []float64) float64 { return slices.Sorted(slices.Values(list))[len(list)/2] }
	b.ReportMetric(0, "ns/op") // The length of an iteration is fixed.
	b.ReportMetric(median(c.ratios), "p99-ratio")
	b.Logf("p99 %.2f ms %s, %.2f ms %s: %.2f x, and the goal is %.1f x; all ratios: %.2f",
		median(c.attacked), attacked, median(c.reference), reference, median(c.ratios), goal, c.ratios)
}

// server is the program as it is shipped. It has a listener without logins for the normal client, and two with.
type server struct {
	*victim
	plain, secure string
}

func (s *server) loginAddress(kind string) string {
	if kind == secureKind {
		return s.secure
	}
	return s.plain
}

// startServer starts the program with one more line of configuration.
func startServer(b *testing.B, setting string) *server {
	b.Helper()
	var free [4]string
	for i := range free {
		var err error
		free[i], err = node.FreeAddress()
		must(b, err)
	}
	dir := b.TempDir()
	binary := filepath.Join(dir, "chronik-server")
	must(b, node.Build(binary))
	cert, key := writeCertificate(b)
	config := authority.File(b, dir, "node.toml", fmt.Appendf(nil, `
		data_dir = %q
		bind.kafka = %q
		bind.metrics = %q
		access.first_user = "admin:%s"
		storage.reserve_bytes = 0
		%s
		[[listeners]]
		name = "plain"
		bind = %q
		sasl = ["PLAIN", "SCRAM-SHA-256"]
		[[listeners]]
		name = "secure"
		bind = %q
		sasl = ["PLAIN"]
		tls = { cert = %q, key = %q }
	`, dir+"/data", free[0], free[1], rightPassword, setting, free[2], free[3], cert, key))
	ctx, cancel := context.WithTimeout(b.Context(), node.Deadline)
	defer cancel()
	p, err := node.Start(ctx, node.Options{Binary: binary, Config: config, Address: free[0], HTTP: free[1]})
	must(b, err)
	b.Cleanup(func() {
		if err := p.Stop(node.Deadline); err != nil {
			b.Errorf("stop: %v", err)
		}
	})
	metric := func(name string, _ ...string) float64 { return scraped(b, p.HTTP, name) }
	v := &victim{t: b, address: free[0], dialer: clients.TCP, metric: metric}
	return &server{victim: v, plain: free[2], secure: free[3]}
}

// scraped reads a metric without labels from a server's HTTP listener.
func scraped(b *testing.B, address, name string) float64 {
	b.Helper()
	response, err := (&http.Client{Timeout: node.Deadline}).Get("http://" + address + "/metrics")
	must(b, err)
	defer response.Body.Close()
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if text, found := strings.CutPrefix(lines.Text(), name+" "); found {
			value, err := strconv.ParseFloat(text, 64)
			must(b, err)
			return value
		}
	}
	b.Fatalf("no metric %s", name)
	return 0
}
