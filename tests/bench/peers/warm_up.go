//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

// The compilers of a JVM rest when they take at most restingShare of its CPU time.
const restingShare = 0.05

// warmUpRecord says how long Kafka ran a scenario until its compilers rested.
type warmUpRecord struct {
	System  string    `json:"system"`
	Nodes   int       `json:"nodes"`
	Load    string    `json:"load"`
	Shares  []float64 `json:"compiler_shares"` // of the brokers' CPU time, in each run
	Seconds float64   `json:"seconds"`
	Settled bool      `json:"settled"` // false if they still worked after -max-warm
}

// warmUp runs one unmeasured flood, which lets the WAL recycle its files.
func (b *bench) warmUp(ctx context.Context, s *system) error {
	if b.warm == 0 {
		return nil
	}
	defer func(duration time.Duration) { b.duration = duration }(b.duration)
	b.duration = b.warm
	_, err := base.run(ctx, b, s)
	delete(b.peaks, s.name)
	return err
}

// warmUpFor repeats a scenario on Kafka until its compilers rest. The JVM compiles code only after it has run
// many times, and each load takes other paths. On few cores that takes minutes, in which the compilers slow
// the broker down, though its cost may hardly fall from one run to the next.
func (b *bench) warmUpFor(ctx context.Context, sc *scenario, s *system, timeout time.Duration) error {
	if b.warm == 0 || !strings.HasPrefix(s.name, kafkaName) || sc.cold || sc.restartsNodes {
		return nil
	}
	return b.repeatUntilWarm(s, sc.name, func() (float64, error) {
		before, compiling, err := compilerUsage(s)
		if err == nil {
			_, err = withTimeout(ctx, timeout, func(ctx context.Context) (figures, error) { return sc.run(ctx, b, s) })
		}
		if err != nil {
			return 0, err
		}
		after, compiled, err := compilerUsage(s)
		return float64(compiled-compiling) / float64(after-before), err
	})
}

// compilerUsage returns the CPU time of the nodes so far, and that of their compiler threads.
func compilerUsage(s *system) (all, compilers time.Duration, err error) {
	for _, node := range s.nodes {
		own, err := stats.ThreadCPU(node.pid(), "CompilerThre") // Linux keeps 15 characters of a name.
		if err != nil {
			return 0, 0, err
		}
		compilers += own
	}
	used, err := usageOf(s.nodes)
	return used.cpu, compilers, err
}

// repeatUntilWarm repeats a run, which returns the compilers' share of its CPU time, and records that.
func (b *bench) repeatUntilWarm(s *system, load string, run func() (share float64, err error)) error {
	record, begun := warmUpRecord{System: s.name, Nodes: len(s.nodes), Load: load}, time.Now()
	limit := b.maxWarm * time.Duration(max(len(s.nodes), 1)) // The nodes share the CPUs, and each compiles.
	for len(record.Shares) == 0 || !record.Settled && time.Since(begun) < limit {
		share, err := run()
		if err != nil {
			return fmt.Errorf("warm-up: %w", err)
		}
		record.Shares, record.Settled = append(record.Shares, share), share <= restingShare
	}
	record.Seconds = time.Since(begun).Seconds()
	b.warmUps = append(b.warmUps, record)
	record.print(os.Stderr)
	return nil
}

func (r warmUpRecord) print(w io.Writer) {
	shares := make([]string, len(r.Shares))
	for i, share := range r.Shares {
		shares[i] = fmt.Sprintf("%.0f", 100*share)
	}
	fmt.Fprintf(w, "warm-up %s, %s: its compilers took %s %% of its CPU time, in %.0f s\n", r.System, r.Load,
		strings.Join(shares, ", "), r.Seconds)
}
