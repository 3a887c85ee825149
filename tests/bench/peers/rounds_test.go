//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// A system that fails is started anew and left out of the rest of the scenario; what others gave counts.
func TestSystemThatFailsIsLeftOut(t *testing.T) {
	was := makers
	defer func() { makers = was }()
	made := 0
	makers = slices.Clone(makers[:1])
	makers[0].names = []string{kafkaName}
	makers[0].make = func(context.Context, *bench, int) ([]*system, error) {
		made++
		return []*system{{name: kafkaName, replicas: made}}, nil
	}
	own, other := &system{name: chronikName}, &system{name: kafkaName}
	asked, undone := map[string]int{}, map[string]int{}
	sc := &scenario{
		name: "hard", on: single, cold: true, metrics: []metric{{figure: "rate", higherIsBetter: true}},
		fixture: func(_ context.Context, _ *bench, s *system) (cleanupFunc, error) {
			return func(ctx context.Context) error { undone[s.name]++; return ctx.Err() }, nil
		},
		run: func(_ context.Context, _ *bench, s *system) (figures, error) {
			if asked[s.name]++; s == other && asked[s.name] == 2 {
				return nil, errors.New("cannot\nat all")
			}
			return figures{"rate": 1}, nil
		},
	}
	b := &bench{rounds: 3, peaks: map[string]float64{}}
	if err := b.runScenario(t.Context(), sc, []*system{own, other}); err != nil {
		t.Fatal(err)
	}
	if asked[chronikName] != 3 || asked[kafkaName] != 2 {
		t.Errorf("runs: got %v, want 3 and 2", asked)
	}
	if undone[chronikName] != 1 || undone[kafkaName] != 0 {
		t.Errorf("fixtures taken away: got %v, want that of the one that goes on", undone)
	}
	if made != 1 || other.replicas != 1 {
		t.Errorf("got %d new systems, want the failed one replaced", made)
	}
	if r := b.rows[0].Ratios[kafkaName]; r.Median != 1 {
		t.Errorf("ratio: got %+v, want that of the first round", r)
	}
	var text strings.Builder
	printFailures(&text, b.failures)
	if got, want := text.String(), "\nhard: kafka failed: cannot\n"; got != want {
		t.Errorf("failures: got %q, want %q", got, want)
	}
}

// useFakeChronik replaces all systems by one without processes.
func useFakeChronik(t *testing.T) *bench {
	was := makers
	t.Cleanup(func() { makers = was })
	makers = slices.Clone(makers[:1])
	makers[0].make = func(context.Context, *bench, int) ([]*system, error) {
		return []*system{{name: chronikName}}, nil
	}
	return &bench{
		rounds: 1, systems: []string{chronikName}, seconds: map[string]float64{},
		jsonFile: filepath.Join(t.TempDir(), "results.json"),
	}
}

func fakeScenario(name string, run func() error) *scenario {
	return &scenario{
		name: name, on: single, cold: true, metrics: []metric{{figure: "rate"}},
		run: func(context.Context, *bench, *system) (figures, error) { return figures{"rate": 1}, run() },
	}
}

func TestFailureOfChronikFailsTheCommandAndKeepsTheOtherResults(t *testing.T) {
	b := useFakeChronik(t)
	var saved result
	last := fakeScenario("last", func() error {
		text, err := os.ReadFile(b.jsonFile)
		return errors.Join(err, json.Unmarshal(text, &saved))
	})
	impossible := fakeScenario("impossible", nil)
	impossible.required = true
	impossible.needs = func(context.Context, *bench) error { return errors.New("not here") }
	b.runTestbed(t.Context(), single, []*scenario{
		fakeScenario("first", func() error { return nil }),
		fakeScenario("hard", func() error { return errors.New("broken") }), impossible, last,
	})
	if !saved.Interrupted || len(saved.Failures) != 2 || len(saved.Rows[0].Runs[chronikName]) != 1 {
		t.Errorf("saved before the last scenario: got %+v, want an incomplete run with two failures", saved)
	}
	if r := find(b.rows, "last", "rate"); r == nil || len(r.Runs[chronikName]) != 1 {
		t.Errorf("got %+v, want a figure of the scenario after the failures", r)
	}
	want := "chronik failed in hard\ntestbed failed in impossible"
	if err := b.report(false); err == nil || err.Error() != want {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestNeighboursShareAFixtureUntilTheNodesAreReplaced(t *testing.T) {
	b := useFakeChronik(t)
	var events []string
	var chosen []*scenario
	for _, name := range []string{"a", "b", "fails", "c", "other"} {
		sc := fakeScenario(name, func() error {
			if events = append(events, name); name == "fails" {
				return errors.New("broken")
			}
			return nil
		})
		sc.sharesFixture = name != "other"
		sc.fixture = func(context.Context, *bench, *system) (cleanupFunc, error) {
			events = append(events, "create")
			return func(context.Context) error { events = append(events, "remove"); return nil }, nil
		}
		chosen = append(chosen, sc)
	}
	b.runTestbed(t.Context(), single, chosen)
	want := "create a b fails create c remove create other remove"
	if got := strings.Join(events, " "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWarmUpEndsWhenTheCompilersRestOrAtItsBound(t *testing.T) {
	for bound, want := range map[time.Duration]int{time.Hour: 3, 0: 1} {
		b, shares := &bench{maxWarm: bound}, []float64{0.6, 0.2, 0.04, 0.01}
		err := b.repeatUntilWarm(&system{name: kafkaName}, "a load", func() (share float64, _ error) {
			share, shares = shares[0], shares[1:]
			return share, nil
		})
		if err != nil || len(b.warmUps[0].Shares) != want || b.warmUps[0].Settled != (want == 3) {
			t.Errorf("within %v: got %+v, %v, want %d runs", bound, b.warmUps, err, want)
		}
	}
}
