//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	busiestStage = "busiest serial stage"
	busiestWAL   = "busiest WAL actor"
	walKind      = "wal"
	// stageProducers spread the work that is serial only for each connection, as the clients of a large node do.
	stageProducers = 8
	// flushTime is how much longer than its flood a profile lasts, so that it covers all records.
	flushTime = 2 * time.Second
)

// stageScenarios measure the CPU time that a MiB costs the busiest actor. One core divided by it is the rate
// that a node cannot exceed, however many cores it has.
func stageScenarios() []scenario {
	f := base
	f.partitions, f.spread = 16, true
	var all []scenario
	for _, shards := range []int{1, 4} {
		all = append(all, scenario{
			name: fmt.Sprintf("stage-shards%d", shards), long: shards == 1,
			about: fmt.Sprintf("%v, from %d producers, with storage.shards = %d", f, stageProducers, shards),
			metrics: []metric{
				{figure: busiestStage, unit: "ms/MiB"}, {figure: busiestWAL, unit: "ms/MiB"},
				{figure: "all WAL actors", unit: "ms/MiB"}, {figure: "throughput", unit: "MiB/s", higherIsBetter: true},
			},
			run: func(ctx context.Context, b *bench, s *system) (figures, error) {
				env := []string{"CHRONIK_ADMIN_PPROF=true", fmt.Sprint("CHRONIK_STORAGE_SHARDS=", shards)}
				unprofiled := *b // A process takes one profile at a time.
				unprofiled.profileDir = ""
				return unprofiled.onOwnTopic(ctx, s, f.partitions, env, func(s *system, topic string) (figures, error) {
					return f.profileStages(ctx, b, s, topic)
				})
			},
		})
	}
	return all
}

func (f flood) profileStages(ctx context.Context, b *bench, s *system, topic string) (figures, error) {
	load, err := f.connect(b, s, topic, "-connections", stageProducers)
	if err != nil {
		return nil, err
	}
	defer load.stop()
	// The files of a new WAL reach their full size meanwhile.
	if _, err := load.flood(ctx, b.duration/3); err != nil {
		return nil, err
	}
	if err := b.prefaultPageCache(2 * b.duration); err != nil {
		return nil, err
	}
	span := (2*b.duration + flushTime).Round(time.Second)
	var kinds []kindUsage
	profiled := make(chan error, 1)
	go func() {
		var err error
		kinds, err = sampleActors(ctx, s.http[0], span)
		profiled <- err
	}()
	moved, err := load.flood(ctx, 2*b.duration)
	if err = errors.Join(err, <-profiled); err != nil {
		return nil, err
	}
	if moved.Seconds > span.Seconds() {
		return nil, fmt.Errorf("the flood took %.1f s, longer than its profile of %v", moved.Seconds, span)
	}
	got, busiest, err := stageFigures(kinds, span, moved)
	fmt.Fprintf(os.Stderr, "%s %s: the serial stage is %s\n", b.scenario, s.name, busiest)
	return got, err
}

// stageFigures evaluates kinds, which begin with that of the busiest actor.
func stageFigures(
	kinds []kindUsage, span time.Duration, moved stats.Throughput,
) (got figures, busiest string, err error) {
	at := slices.IndexFunc(kinds, func(k kindUsage) bool { return k.Kind == walKind && k.Own > 0 })
	if at < 0 {
		return nil, "", errors.New("the profile has no samples of a WAL actor")
	}
	wal, stage, size := kinds[at], kinds[0], float64(moved.Bytes)/mib
	perCore := span.Seconds() * 1e3 / size
	return figures{
		busiestStage: stage.Own * perCore, busiestWAL: wal.Own * perCore, "all WAL actors": wal.Cores * perCore,
		"throughput": size / moved.Seconds,
	}, stage.Busiest, nil
}
