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

var topics = flag.Int("topics", 0, "topics of ten partitions that open pages show; 0: skip the test")

// tenPages are all different, since those who look at the same one share its cost.
var tenPages = []string{
	"/", "/topics", "/topics?q=1", "/topics?page=2", "/topics/others", "/topics/shown-0", "/groups", "/nodes",
	"/tree", "/tree/1/broker",
}

// TestTenOpenPagesCostLittle: they take at most 2 % of a core more than none, with those who read them, and
// writes take at most 1.2 times as long in 99 of 100 cases. It needs a quiet machine:
//
//	go test -count=1 -v ./tests/console/load -run Pages -topics 100
func TestTenOpenPagesCostLittle(t *testing.T) {
	if *topics == 0 {
		t.Skip("a measurement, run by hand: see the comment of the test")
	}
	const mostShare, span = 0.02, 90 * time.Second // the longest that a page pauses
	base, kafka := serve(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(kafka), kgo.ProducerLinger(0))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	create := func(name string, count int32) {
		if _, err := kadm.NewClient(client).CreateTopic(t.Context(), count, 1, nil, name); err != nil {
			t.Fatal(err)
		}
	}
	create("others", 1)
	for i := range *topics {
		create(fmt.Sprintf("shown-%d", i), 10)
	}
	writes := func() (times []time.Duration) {
		for range span / turn {
			times = append(times, write(t, client)...)
		}
		return times
	}
	writes() // meanwhile the new partitions come to rest
	before, idle := p99(writes()), busy(t, span)
	for _, page := range tenPages {
		follow(t, base+page)
	}
	after, open := p99(writes()), busy(t, 2*span)
	t.Logf("%.2f %% of a core without pages and %.2f %% with them; p99 %v and %v", 100*idle, 100*open, before, after)
	if open-idle > mostShare {
		t.Errorf("the pages take %.2f %% of a core, want at most %v %%", 100*(open-idle), 100*mostShare)
	}
	if float64(after) > mostWorse*float64(before) {
		t.Errorf("the pages make writes %.2f times slower, want at most %v", float64(after)/float64(before), mostWorse)
	}
}

// follow reads what changes on a page until the test ends, as a browser does.
func follow(t *testing.T, address string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Accept", "text/event-stream")
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	if answer.StatusCode != http.StatusOK {
		t.Fatalf("got %s for %s", answer.Status, address)
	}
	go func() {
		defer answer.Body.Close()
		_, _ = io.Copy(io.Discard, answer.Body) // it ends with an error, when the test does
	}()
}

// busy returns how much of a core this process uses over a time.
func busy(t *testing.T, span time.Duration) float64 {
	t.Helper()
	used := func() float64 {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			t.Fatal(err)
		}
		return float64(usage.Utime.Nano() + usage.Stime.Nano())
	}
	before := used()
	window, cancel := context.WithTimeout(t.Context(), span)
	defer cancel()
	<-window.Done()
	return (used() - before) / float64(span)
}
