package haul

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/lab"
)

const (
	// warmUp is the time after which the figures may grow by no more than the factor maxGrowth.
	warmUp    = 10 * time.Minute
	maxGrowth = 1.2

	// A figure is the least of several readings, since a backup, an upload or a scrub may run during one. The
	// two figures that are compared take a minute, in which the last segments are uploaded and closed.
	fewReadings, manyReadings = 2, 30
	readingPause              = 2 * time.Second
)

// resource is something that a process can leak.
type resource struct {
	name string
	read func(*haul, *lab.Node) figure
}

var resources = []resource{
	{"bytes of heap", (*haul).liveHeap}, {"goroutines", (*haul).goroutines}, {"files", (*haul).openFiles},
}

// figure is the amount of a resource, with a profile or a list that says what it consists of.
type figure struct {
	amount float64
	detail string
}

// sample has the figures of one quiet phase, in the order of steadyNodes and of resources.
type sample struct {
	at      time.Duration
	figures [][]figure
}

// steadyNodes returns the nodes that run from the beginning to the end.
func (h *haul) steadyNodes() []*lab.Node {
	return slices.DeleteFunc(h.members(), func(n *lab.Node) bool { return n == h.victim() })
}

func (h *haul) measure(earlier []sample) sample {
	nodes := h.steadyNodes()
	s := sample{at: time.Since(h.begun), figures: make([][]figure, len(nodes))}
	readings := fewReadings
	if *length > warmUp && s.at >= warmUp && (s.at >= *length || len(earlier) == 0 || earlier[len(earlier)-1].at < warmUp) {
		readings = manyReadings
	}
	for range readings {
		lab.Pass(h.Context(), readingPause)
		for i, n := range nodes {
			for j, r := range resources {
				if now := r.read(h, n); j == len(s.figures[i]) {
					s.figures[i] = append(s.figures[i], now)
				} else if now.amount < s.figures[i][j].amount {
					s.figures[i][j] = now
				}
			}
		}
	}
	for i, n := range nodes {
		var line strings.Builder
		for j, r := range resources {
			fmt.Fprintf(&line, "%.0f %s, ", s.figures[i][j].amount, r.name)
		}
		h.report("%s has %sand has used %v of CPU time", h.name(n), &line, n.CPU().Round(time.Second))
	}
	return s
}

// liveHeap collects twice, because the contents of a sync.Pool outlive one collection.
func (h *haul) liveHeap(n *lab.Node) figure {
	h.get(n, "/debug/pprof/heap?gc=1")
	profile := h.get(n, "/debug/pprof/heap?gc=1&debug=1")
	return figure{h.number(profile, `# HeapAlloc = `), profile}
}

func (h *haul) goroutines(n *lab.Node) figure {
	profile := h.get(n, "/debug/pprof/goroutine?debug=1")
	return figure{h.number(profile, `goroutine profile: total `), profile}
}

func (h *haul) openFiles(n *lab.Node) figure {
	dir := fmt.Sprintf("/proc/%d/fd", n.PID())
	links, err := os.ReadDir(dir)
	if err != nil {
		h.Fatal(err)
	}
	var files []string
	for _, link := range links {
		if file, err := os.Readlink(filepath.Join(dir, link.Name())); err == nil { // Otherwise it is closed by now.
			files = append(files, file)
		}
	}
	slices.Sort(files)
	return figure{float64(len(files)), strings.Join(files, "\n")}
}

// checkGrowth compares the last sample with the first one after warmUp. A shorter run has no verdict.
func (h *haul) checkGrowth(samples []sample) {
	first := slices.IndexFunc(samples, func(s sample) bool { return s.at >= warmUp })
	if *length <= warmUp || first < 0 {
		return
	}
	before, after := samples[first], samples[len(samples)-1]
	for i, n := range h.steadyNodes() {
		for j, r := range resources {
			was, is := before.figures[i][j], after.figures[i][j]
			h.report("%s: %.0f %s after %v, %.0f at the end: %.2f times as many",
				h.name(n), was.amount, r.name, before.at.Round(time.Second), is.amount, is.amount/was.amount)
			if is.amount > maxGrowth*was.amount {
				h.Errorf("%s: the %s have grown by more than the factor %v; %s has both profiles",
					h.name(n), r.name, maxGrowth, h.keep(was, is))
			}
		}
	}
}

// keep writes the details of two figures to a directory that outlives the test.
func (h *haul) keep(before, after figure) string {
	dir, err := os.MkdirTemp("", "chronik-haul-growth-")
	if err != nil {
		h.Fatal(err)
	}
	for name, f := range map[string]figure{"before.txt": before, "after.txt": after} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(f.detail), 0o600); err != nil {
			h.Fatal(err)
		}
	}
	return dir
}

// number returns the number that follows a label at the beginning of a line.
func (h *haul) number(text, label string) float64 {
	h.Helper()
	match := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(label) + `(\S+)`).FindStringSubmatch(text)
	if match == nil {
		h.Fatalf("found no line that begins with %q", label)
	}
	number, err := strconv.ParseFloat(match[1], 64)
	if err != nil {
		h.Fatal(err)
	}
	return number
}

func (h *haul) metric(n *lab.Node, name string) float64 {
	h.Helper()
	return h.number(h.get(n, "/metrics"), name+" ")
}

// get asks the HTTP listener of a node, and leaves no connection open that would count as a file.
func (h *haul) get(n *lab.Node, path string) string {
	h.Helper()
	var body []byte
	h.source.Until(patience, path, func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.HTTP+path, nil)
		if err != nil {
			return lab.Permanent(err)
		}
		request.Header.Set(admin.APIKeyHeader, lab.APIKey)
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if body, err = io.ReadAll(response.Body); err == nil && response.StatusCode != http.StatusOK {
			err = fmt.Errorf("%s: %s: %s", h.name(n), response.Status, body)
		}
		return err
	})
	return string(body)
}
