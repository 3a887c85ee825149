//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

// A system is warm when two runs in a row cost more than warmRatio times the cheapest run before them, or
// after maxWarmUpRuns. A single run can be costly by chance.
const (
	warmRatio     = 0.95
	maxWarmUpRuns = 8
	// warmUpRate is the records a second of the warm-up with small requests.
	warmUpRate = 5000
)

// warmUpRecord says how long a system took until a load cost it no less than before.
type warmUpRecord struct {
	System  string    `json:"system"`
	Nodes   int       `json:"nodes"`
	Load    string    `json:"load"`
	Costs   []float64 `json:"costs"` // broker CPU of each run
	Seconds float64   `json:"seconds"`
	Settled bool      `json:"settled"` // false if the cost still fell in the last two runs
}

// warmUp runs unmeasured loads. One flood lets the WAL recycle its files. The JVM compiles code only after it
// has run many times, so Kafka repeats large and small requests of both producers and consumers.
func (b *bench) warmUp(ctx context.Context, s *system) error {
	if b.warm == 0 {
		return nil
	}
	defer func(duration, fixedRate time.Duration) { b.duration, b.fixedRate = duration, fixedRate }(
		b.duration, b.fixedRate)
	b.duration, b.fixedRate = b.warm, b.warm/3
	if !strings.HasPrefix(s.name, kafkaName) {
		_, err := base.run(ctx, b, s)
		delete(b.peaks, s.name)
		return err
	}
	if err := b.repeatUntilWarm(ctx, s, "small requests", fixedRateCPU(warmUpRate)); err != nil {
		return err
	}
	return b.repeatUntilWarm(ctx, s, "a flood with a consumer", consumeTail)
}

// repeatUntilWarm repeats a run until its cost stops falling, and records that.
func (b *bench) repeatUntilWarm(ctx context.Context, s *system, load string, run runFunc) error {
	record, begun := warmUpRecord{System: s.name, Nodes: len(s.nodes), Load: load}, time.Now()
	for n := 0; n < maxWarmUpRuns && !record.Settled; n++ {
		got, err := run(ctx, b, s)
		if err != nil {
			return fmt.Errorf("warm-up with %s: %w", load, err)
		}
		cost := got["broker CPU"]
		if !isFinite(cost) {
			continue // The run moved nothing.
		}
		record.Costs = append(record.Costs, cost)
		earlier := len(record.Costs) - 2
		record.Settled = earlier > 0 &&
			slices.Min(record.Costs[earlier:]) > warmRatio*slices.Min(record.Costs[:earlier])
	}
	record.Seconds = time.Since(begun).Seconds()
	b.warmUps = append(b.warmUps, record)
	record.print(os.Stderr)
	return nil
}

func (r warmUpRecord) print(w io.Writer) {
	costs := make([]string, len(r.Costs))
	for i, cost := range r.Costs {
		costs[i] = stats.Digits(cost)
	}
	fmt.Fprintf(w, "warm-up %s, %s: costs %s, in %.0f s\n", r.System, r.Load, strings.Join(costs, ", "),
		r.Seconds)
}

// warmedUp returns a fixture that calls first, if set, and then repeats the run until its cost stops falling.
// The JVM compiles its ciphers during use, so Kafka's first run over TLS costs four to eight times as much as
// later ones.
func warmedUp(first fixture, load string, same runFunc) fixture {
	return func(ctx context.Context, b *bench, s *system) (cleanUp cleanupFunc, err error) {
		if first != nil {
			if cleanUp, err = first(ctx, b, s); err != nil {
				return nil, err
			}
		}
		return cleanUp, b.repeatUntilWarm(ctx, s, load, same)
	}
}
