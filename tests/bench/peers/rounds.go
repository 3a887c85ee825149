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

// start starts the systems that the chosen scenarios need. It returns them even with an error, for cleanup.
func (b *bench) start(ctx context.Context, chosen []*scenario) ([]*system, error) {
	needed := func(name string) bool { return slices.Contains(b.systems, name) && anyIncludes(chosen, name) }
	var systems []*system
	for _, one := range makers {
		if !slices.ContainsFunc(one.names, needed) {
			continue
		}
		made, err := b.make(ctx, one.make)
		if err != nil {
			return systems, err
		}
		for _, s := range made {
			if needed(s.name) {
				systems = append(systems, s)
			}
		}
	}
	if b.on.dedicated {
		return systems, nil
	}
	for _, s := range systems {
		if err := s.start(); err != nil {
			return systems, err
		}
	}
	return systems, nil
}

// runTestbed runs those of the chosen scenarios that use the testbed. It skips them if this machine cannot
// provide it.
func (b *bench) runTestbed(ctx context.Context, on testbed, chosen []*scenario) error {
	chosen = slices.DeleteFunc(slices.Clone(chosen), func(sc *scenario) bool { return sc.on != on })
	if len(chosen) == 0 {
		return nil
	}
	cleanUp, err := b.setUp(on)
	if err != nil {
		for _, sc := range chosen {
			fmt.Fprintf(os.Stderr, "%s is left out: %v\n", sc.name, err)
		}
		return nil
	}
	defer cleanUp()
	systems, err := b.start(ctx, chosen)
	defer func() {
		for _, s := range systems {
			_ = s.destroy() // the folder goes as a whole
		}
	}()
	if err != nil {
		return err
	}
	warm := false
	for _, sc := range chosen {
		if !sc.cold && !warm {
			warm = true
			for i, s := range systems {
				if slices.ContainsFunc(systems[:i], s.sameNodes) {
					continue
				}
				if err := b.warmUp(ctx, s); err != nil {
					return b.withLogs(s, err)
				}
			}
		}
		if err := b.runScenario(ctx, sc, systems); err != nil {
			return err
		}
	}
	return nil
}

// warmUp runs an unmeasured flood, so that the JVM has compiled its hot paths and the WAL recycles its files.
func (b *bench) warmUp(ctx context.Context, s *system) error {
	if b.warm == 0 {
		return nil
	}
	rest := *b
	rest.duration, rest.peaks, rest.scenario = b.warm, map[string]float64{}, ""
	_, err := base.run(ctx, &rest, s)
	b.topics = rest.topics
	return err
}

// roundsOf returns the number of rounds of sc. Three are enough for a scenario without a goal.
func (b *bench) roundsOf(sc *scenario) int {
	if sc.once {
		return 1
	}
	if sc.long {
		return min(b.rounds, b.longRounds)
	}
	most := 3
	if sc.allRounds || slices.ContainsFunc(goals, func(g goal) bool { return g.scenario == sc.name }) {
		most = b.rounds
	}
	return min(b.rounds, most)
}

// runScenario runs sc on each system in turn, in every round. A system that fails is handled by skipSystem.
func (b *bench) runScenario(ctx context.Context, sc *scenario, running []*system) error {
	if sc.needs != nil {
		if err := sc.needs(ctx, b); err != nil {
			fmt.Fprintf(os.Stderr, "%s is left out: %v\n", sc.name, err)
			return nil
		}
	}
	systems := slices.DeleteFunc(slices.Clone(running), func(s *system) bool { return !sc.includes(s) })
	timeout := runTimeout
	if sc.extraTime != nil {
		timeout += sc.extraTime(b)
	}
	fixtures := map[*system]cleanupFunc{}
	if sc.fixture != nil {
		for _, s := range slices.Clone(systems) {
			cleanUp, err := withTimeout(ctx, timeout, func(ctx context.Context) (cleanupFunc, error) {
				return sc.fixture(ctx, b, s)
			})
			if err == nil {
				fixtures[s] = cleanUp
			} else if systems, err = b.skipSystem(ctx, sc, s, err, systems, running); err != nil {
				return err
			}
		}
	}
	runs := map[string][]figures{}
	defer func() { b.rows = append(b.rows, rowsOf(sc, runs)...) }() // a run that ends early counts, too
	defer func() { b.scenario = "" }()
	for round := range b.roundsOf(sc) {
		b.scenario, b.round = sc.name, round
		for _, s := range slices.Clone(systems) {
			begun := time.Now()
			got, err := withTimeout(ctx, timeout, func(ctx context.Context) (figures, error) {
				return b.runProfiled(ctx, sc, s)
			})
			if err != nil {
				if systems, err = b.skipSystem(ctx, sc, s, err, systems, running); err != nil {
					return err
				}
				continue
			}
			runs[s.name] = append(runs[s.name], got)
			first := sc.metrics[0]
			fmt.Fprintf(os.Stderr, "%s %d %s: %s %s %s, in %.0f s\n", sc.name, round+1, s.name, first.figure,
				stats.Digits(got[first.figure]), first.unit, time.Since(begun).Seconds())
		}
	}
	var errs []error
	for _, s := range systems {
		if cleanUp := fixtures[s]; cleanUp != nil {
			errs = append(errs, cleanUp(ctx))
		}
	}
	return errors.Join(errs...)
}

// runTimeout bounds one run of a scenario, and the creation of its fixture.
const runTimeout = 5 * time.Minute

func withTimeout[T any](
	ctx context.Context, most time.Duration, f func(context.Context) (T, error),
) (T, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, most, fmt.Errorf("it took longer than %v", most))
	defer cancel()
	got, err := f(ctx)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("%w: %w", context.Cause(ctx), err)
	}
	return got, err
}

// skipSystem records that s has failed, and recreates it for the following scenarios. It returns the systems
// that continue with sc. A failure of Chronik or of the floor ends the whole benchmark, unless the nodes
// existed only for the run that failed.
func (b *bench) skipSystem(
	ctx context.Context, sc *scenario, s *system, err error, systems, running []*system,
) ([]*system, error) {
	isolated := sc.on.dedicated && sc.fixture == nil
	if ctx.Err() != nil || !isolated && (s.name == chronikName || s.name == floorName) {
		return nil, b.withLogs(s, fmt.Errorf("%s: %w", sc.name, err))
	}
	fmt.Fprintf(os.Stderr, "%s %s: left out: %v\n", sc.name, s.name, err)
	b.failures = append(b.failures, failure{Scenario: sc.name, System: s.name, Why: err.Error()})
	if err := b.recreate(ctx, sc, s, running); err != nil {
		return nil, b.withLogs(s, err)
	}
	return slices.DeleteFunc(slices.Clone(systems), func(one *system) bool { return one == s }), nil
}

// recreate replaces the nodes of s, and of the systems that share them, with new ones.
func (b *bench) recreate(ctx context.Context, sc *scenario, s *system, running []*system) error {
	if sc.on.dedicated {
		return nil // There are no shared nodes.
	}
	fresh, err := b.make(ctx, makerOf(s.name))
	if err != nil {
		return err
	}
	_ = s.destroy() // the folder goes as a whole
	for _, one := range fresh {
		for _, old := range running {
			if old.name == one.name {
				*old = *one
			}
		}
	}
	if err := s.start(); err != nil || sc.cold {
		return err
	}
	return b.warmUp(ctx, fresh[0])
}

// withLogs adds the end of the logs of a system's nodes to an error.
func (b *bench) withLogs(s *system, err error) error {
	const most = 2000
	for _, node := range s.nodes {
		text, readErr := os.ReadFile(node.log)
		if readErr != nil {
			continue // the error stands for itself
		}
		err = fmt.Errorf("%w\n%s: ...%s", err, node.log, text[max(0, len(text)-most):])
	}
	return err
}
