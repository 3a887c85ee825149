package haul

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/chaos/process"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var (
	length = flag.Duration("for", time.Hour, "the time after which no further cycle begins")
	seed   = flag.Int("seed", rand.IntN(1_000_000), "chooses the order, the victims and the lengths of the disturbances")
)

const (
	// period is the time from the beginning of a cycle to its quiet phase, unless the disturbances take longer.
	period = 200 * time.Second
	// patience detects hangs. It has room for several session and transaction timeouts in a row.
	patience = 10 * time.Minute
	// retryPause is the time between two attempts at a command, each of which costs a process and a login.
	retryPause = 3 * time.Second
)

var server string

func TestMain(m *testing.M) { os.Exit(node.Main(&server, m.Run)) }

// haul is one run.
type haul struct {
	*testing.T
	*deployment

	feed     *feed
	programs map[string]*process.Service
	begun    time.Time
}

func TestHaul(t *testing.T) {
	if python == "" {
		t.Skip("make haul installs the clients")
	}
	t.Logf("-seed %d", *seed)
	h := &haul{T: t, deployment: deploy(t, int(*length/period)+1)}
	h.feed = &feed{client: h.client(h.source)}
	h.begun = time.Now()
	h.startPrograms()
	if err := h.feed.writeBatch(t.Context()); err != nil {
		t.Fatalf("write the feed: %v", err)
	}
	h.awaitGroups()

	var samples []sample
	for cycle := 1; cycle == 1 || samples[len(samples)-1].at < *length; cycle++ {
		h.runCycle(cycle)
		samples = append(samples, h.measure(samples))
	}
	ended := time.Now()
	h.checkGrowth(samples)
	h.checkRecords()
	h.checkPlacement()
	h.checkAccess()
	h.checkScrubs()
	h.checkBackup(ended)
	h.awaitHealth()
}

// runCycle returns in the quiet phase.
func (h *haul) runCycle(cycle int) {
	pause := h.feed.start(h.Context())
	choices := schedule.Chooser{Seed: *seed, Step: cycle}
	for _, d := range schedule.Rank(choices, disturbances, func(d disturbance) (string, int) { return d.name, 1 }) {
		h.report("cycle %d: %s", cycle, d.name)
		d.run(h, choices)
		h.awaitHealth()
	}
	h.report("cycle %d: healthy", cycle)
	lab.Pass(h.Context(), min(time.Duration(cycle)*period, *length)-time.Since(h.begun))
	if err := pause(); err != nil {
		h.Fatalf("write the feed: %v", err)
	}
	h.awaitGroups()
	h.awaitHealth()
	h.report("cycle %d: all groups have copied %d records", cycle, len(h.feed.sent))
}

// report prints progress without a file and a line, which the runner would take for a failure.
func (h *haul) report(format string, arguments ...any) {
	fmt.Fprintf(h.Output(), "%6v %s\n", time.Since(h.begun).Round(time.Second), fmt.Sprintf(format, arguments...))
}

// awaitHealth returns when no member of either cluster reports a problem.
func (h *haul) awaitHealth() {
	h.Helper()
	for _, n := range h.members() {
		h.source.Until(patience, "a healthy status", func(ctx context.Context) error {
			if !n.Running() {
				return lab.Permanent(fmt.Errorf("%s has ended: %s", h.name(n), n.Ended()))
			}
			_, err := h.command(ctx, n, "cluster", "status", "--wait", "20s")
			return err
		})
	}
}
