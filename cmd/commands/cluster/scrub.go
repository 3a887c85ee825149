package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// Scrub is chronik-server storage scrub.
type Scrub struct {
	session.Flags

	Node *int32 `name:"node" placeholder:"ID" help:"Only this node."`
	Wait bool   `name:"wait" help:"Wait for the pass and its repairs; the exit status is 1 if damage remains or a node could not be scrubbed."`
}

const (
	// repairPatience is how long --wait waits for the repairs of a node to advance.
	repairPatience = 20 * time.Second
	// silencePatience is how long it waits for a node that does not answer, as during a restart.
	silencePatience = time.Minute
)

// Run starts a pass on each selected node that it reaches, and fails if it has not reached all.
func (s *Scrub) Run(ctx context.Context, asked *nodeapi.Client, out *show.Printer) error {
	nodes, down, err := asked.AllNodes(ctx)
	if err != nil {
		return err
	}
	if s.Node != nil {
		nodes = slices.DeleteFunc(nodes, func(node *nodeapi.Client) bool { return node.ID() != *s.Node })
		down = slices.DeleteFunc(down, func(id int32) bool { return id != *s.Node })
		if len(nodes)+len(down) == 0 {
			return ops.Misuse("--node: the cluster has no node %d", *s.Node)
		}
	}
	var failures []error
	for _, id := range down {
		failures = append(failures, notScrubbed(id, errors.New("it is down, or the others cannot reach it")))
	}
	var watches []*scrubWatch
	for _, node := range nodes {
		report, err := node.StartScrub(ctx)
		if err != nil {
			failures = append(failures, notScrubbed(node.ID(), err))
			continue
		}
		printLine(out, "node %d has begun a scrub", node.ID())
		watches = append(watches, &scrubWatch{node: node, pass: report.Pass, answered: time.Now()})
	}
	for s.Wait && len(watches) > 0 {
		if err := backoff.Sleep(ctx, changeEvery); err != nil {
			return err
		}
		watches = slices.DeleteFunc(watches, func(w *scrubWatch) bool {
			ended, err := w.poll(ctx, out)
			if ended {
				failures = append(failures, err)
			}
			return ended
		})
	}
	return errors.Join(failures...)
}

func notScrubbed(node int32, err error) error {
	return fmt.Errorf("node %d could not be scrubbed: %w", node, err)
}

// scrubWatch follows the pass of one node.
type scrubWatch struct {
	node     *nodeapi.Client
	pass     uint64
	answered time.Time
	tenths   int       // of the pass, as last printed
	least    int       // the least damage since the pass has ended; 0 before any was seen
	progress int64     // of the repairs
	advanced time.Time // when either has last changed
}

// poll reports whether the wait for the node has ended, and then its outcome.
func (w *scrubWatch) poll(ctx context.Context, out *show.Printer) (ended bool, err error) {
	report, err := w.node.Scrub(ctx)
	if err == nil && report.Pass < w.pass { // The node has restarted without its progress.
		if report, err = w.node.StartScrub(ctx); err == nil {
			w.pass = report.Pass
		}
	}
	if err != nil {
		return !nodeapi.IsTemporary(err) || time.Since(w.answered) > silencePatience, notScrubbed(w.node.ID(), err)
	}
	w.answered = time.Now()
	switch damage := report.DamagedRanges + len(report.Problems); {
	case report.Ended < w.pass:
		if report.Percent/10 != w.tenths {
			w.tenths = report.Percent / 10
			printLine(out, "node %d is at %d%%", w.node.ID(), report.Percent)
		}
	case damage == 0 && report.Checking:
	case damage == 0:
		printLine(out, "node %d has read all of its data, and no damage remains", w.node.ID())
		return true, nil
	case w.least == 0 || damage < w.least:
		w.least, w.advanced = damage, time.Now()
	case report.RepairProgress != w.progress:
		w.progress, w.advanced = report.RepairProgress, time.Now()
	case time.Since(w.advanced) > repairPatience && !report.Checking:
		return true, errors.New(strings.Join(report.Problems, "\n"))
	}
	return false, nil
}
