//go:build unix

package load

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var topics = flag.Int("topics", 100, "topics of ten partitions that open pages show")

// tenPages are all different, since those who look at the same one share its cost.
var tenPages = []string{
	"/", "/topics", "/topics?q=1", "/topics?page=2", "/topics/others", "/topics/shown-0", "/groups", "/nodes",
	"/tree", "/tree/1/broker",
}

// BenchmarkTenOpenPages reports the CPU that ten open pages and their readers cost, and how much they slow the
// 99th percentile of writes. The goals are 2 % of a core and 1.2 times. It needs a quiet machine:
//
//	go test ./tests/interop/console/load -bench Pages -timeout 30m -topics 100
func BenchmarkTenOpenPages(b *testing.B) {
	const span = 90 * time.Second // the longest that a page pauses
	base, kafka := serve(b)
	client, err := kgo.NewClient(kgo.SeedBrokers(kafka), kgo.ProducerLinger(0))
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	create := func(name string, count int32) {
		if _, err := kadm.NewClient(client).CreateTopic(b.Context(), count, 1, nil, name); err != nil {
			b.Fatal(err)
		}
	}
	create("others", 1)
	for i := range *topics {
		create(fmt.Sprintf("shown-%d", i), 10)
	}
	writes := func() (times []time.Duration) {
		for range span / turn {
			times = append(times, write(b, client)...)
		}
		return times
	}
	writes() // meanwhile the new partitions come to rest
	before, idle := p99(writes()), busy(b, span)
	for _, page := range tenPages {
		follow(b, base+page)
	}
	after, open := p99(writes()), busy(b, 2*span)
	b.Logf("%.2f %% of a core without pages and %.2f %% with them; p99 %v and %v", 100*idle, 100*open, before, after)
	b.ReportMetric(100*(open-idle), "%core")
	b.ReportMetric(float64(after)/float64(before), "p99-ratio")
}

// follow reads what changes on a page until the test ends, as a browser does.
func follow(b *testing.B, address string) {
	b.Helper()
	request, err := http.NewRequestWithContext(b.Context(), http.MethodGet, address, nil)
	if err != nil {
		b.Fatal(err)
	}
	request.Header.Set("Accept", "text/event-stream")
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		b.Fatal(err)
	}
	if answer.StatusCode != http.StatusOK {
		b.Fatalf("got %s for %s", answer.Status, address)
	}
	go func() {
		defer answer.Body.Close()
		_, _ = io.Copy(io.Discard, answer.Body) // it ends with an error, when the test does
	}()
}

// busy returns how much of a core this process uses over a time.
func busy(b *testing.B, span time.Duration) float64 {
	b.Helper()
	used := func() float64 {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			b.Fatal(err)
		}
		return float64(usage.Utime.Nano() + usage.Stime.Nano())
	}
	before := used()
	window, cancel := context.WithTimeout(b.Context(), span)
	defer cancel()
	<-window.Done()
	return (used() - before) / float64(span)
}
