//go:build linux

package main

import (
	"context"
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
// provide it. If the testbed breaks, the scenarios that are left count as failed.
func (b *bench) runTestbed(ctx context.Context, on testbed, chosen []*scenario) {
	chosen = slices.DeleteFunc(slices.Clone(chosen), func(sc *scenario) bool { return sc.on != on })
	if len(chosen) == 0 {
		return
	}
	cleanUp, err := b.setUp(on)
	if err != nil {
		for _, sc := range chosen {
			b.leaveOut(sc, err)
		}
		return
	}
	defer cleanUp()
	systems, err := b.start(ctx, chosen)
	defer func() {
		for _, s := range systems {
			_ = s.destroy() // the folder goes as a whole
		}
	}()
	warm := false
	for i, sc := range chosen {
		if err == nil && !sc.cold && !warm {
			warm = true
			b.warmUpAll(ctx, systems, chosen[i:])
		}
		if err == nil {
			sc.keepFixture = sc.sharesFixture && i+1 < len(chosen) && chosen[i+1].sharesFixture
			begun := time.Now()
			err = b.runScenario(ctx, sc, systems)
			if ctx.Err() == nil { // Only a complete scenario has a time; see resumeRun.
				b.seconds[sc.name] = time.Since(begun).Seconds()
			}
		}
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			b.fail(sc, testbedName, err)
		}
		b.saveProgress()
	}
}

// warmUpAll warms up the systems, but not those whose shared nodes no scenario will use. A system that fails
// stays: if it is broken, its first run replaces it.
func (b *bench) warmUpAll(ctx context.Context, systems []*system, chosen []*scenario) {
	used := slices.ContainsFunc(chosen, func(sc *scenario) bool { return !sc.newChronik })
	for i, s := range systems {
		if slices.ContainsFunc(systems[:i], s.sameNodes) || s.isChronik() && !used {
			continue
		}
		if err := b.warmUp(ctx, s); err != nil && ctx.Err() == nil {
			b.fail(chosen[0], s.name, b.withLogs(s, err))
		}
	}
}

// testbedName stands for the system in a failure that is not one of a run.
const testbedName = "testbed"

// fail records that a system lacks figures of a scenario.
func (b *bench) fail(sc *scenario, system string, err error) {
	fmt.Fprintf(os.Stderr, "%s %s: failed: %v\n", sc.name, system, err)
	b.failures = append(b.failures, failure{Scenario: sc.name, System: system, Why: err.Error()})
}

// leaveOut skips a scenario that this machine cannot run. That is a failure if a table needs the scenario.
func (b *bench) leaveOut(sc *scenario, err error) {
	if sc.required {
		b.fail(sc, testbedName, err)
	} else {
		fmt.Fprintf(os.Stderr, "%s is left out: %v\n", sc.name, err)
	}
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
			b.leaveOut(sc, err)
			return nil
		}
	}
	timeout := runTimeout
	if sc.extraTime != nil {
		timeout += sc.extraTime(b)
	}
	systems, err := b.createFixtures(ctx, sc, running, timeout)
	if err != nil {
		return err
	}
	for _, s := range slices.Clone(systems) {
		if err := b.warmUpFor(ctx, sc, s, timeout); err != nil {
			if systems, err = b.skipSystem(ctx, sc, s, err, systems, running); err != nil {
				return err
			}
		}
	}
	runs := map[string][]figures{}
	defer func() { b.rows = append(b.rows, rowsOf(sc, runs)...) }() // a run that ends early counts, too
	defer func() { b.scenario = "" }()
	for round := range b.roundsOf(sc) {
		for _, s := range slices.Clone(systems) {
			if round >= b.longRounds && slices.Contains(sc.longFor, s.name) {
				continue
			}
			b.scenario, b.round = sc.name, round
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
	if sc.keepFixture {
		return nil
	}
	return b.removeFixtures(ctx, sc, running)
}

// createFixtures returns the systems that run sc. Each has its fixture, or that of the scenario before.
func (b *bench) createFixtures(
	ctx context.Context, sc *scenario, running []*system, timeout time.Duration,
) ([]*system, error) {
	systems := slices.DeleteFunc(slices.Clone(running), func(s *system) bool { return !sc.includes(s) })
	for _, s := range slices.Clone(systems) {
		if sc.fixture == nil || s.removeFixture != nil {
			continue
		}
		cleanUp, err := withTimeout(ctx, timeout, func(ctx context.Context) (cleanupFunc, error) {
			return sc.fixture(ctx, b, s)
		})
		if err == nil {
			s.removeFixture = cleanUp
		} else if systems, err = b.skipSystem(ctx, sc, s, err, systems, running); err != nil {
			return nil, err
		}
	}
	return systems, nil
}

func (b *bench) removeFixtures(ctx context.Context, sc *scenario, running []*system) error {
	for _, s := range running {
		remove := s.removeFixture
		if s.removeFixture = nil; remove == nil {
			continue
		}
		if err := remove(ctx); err != nil {
			if _, err := b.skipSystem(ctx, sc, s, err, nil, running); err != nil {
				return err
			}
		}
	}
	return nil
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
// that continue with sc.
func (b *bench) skipSystem(
	ctx context.Context, sc *scenario, s *system, err error, systems, running []*system,
) ([]*system, error) {
	if ctx.Err() != nil {
		return nil, err
	}
	b.fail(sc, s.name, b.withLogs(s, err))
	b.scenario = "" // The warm-up of the new nodes is not measured.
	if err := b.recreate(ctx, sc, s, running); err != nil {
		return nil, b.withLogs(s, err)
	}
	return slices.DeleteFunc(slices.Clone(systems), func(other *system) bool { return other == s }), nil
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
	for _, made := range fresh {
		for _, old := range running {
			if old.name == made.name {
				*old = *made // without a fixture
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
