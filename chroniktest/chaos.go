package chroniktest

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/chaos/schedule"
)

const (
	defaultSeeds  = 20
	defaultFaults = 12
	// realTimeSeeds lets a test in real time end within the ten minutes that go test allows.
	realTimeSeeds = 3

	// maxShrinkRuns bounds the runs that look for a shorter schedule. In real time none begins after shrinkTime,
	// or within lastRunTime of the deadline of the test.
	maxShrinkRuns           = 60
	shrinkTime, lastRunTime = 3 * time.Minute, 4 * time.Minute

	seedsVariable  = "CHRONIKTEST_SEEDS"
	faultsVariable = "CHRONIKTEST_FAULTS"
	logVariable    = "CHRONIKTEST_LOG"
)

// Chaos runs test once for each of 20 seeds, in virtual time and with a new cluster of three nodes. Meanwhile
// it injects 12 faults that the seed chooses, and then heals the cluster. test starts the program under test
// with Broker.Go or Broker.Embed, keeps it busy while Broker.UnderChaos holds, and then checks it. Run it
// with "go test -tags synctests" if it uses franz-go, and with the option RealTime if it uses another client,
// a socket, or a mutex that is held during a wait.
//
// The faults aim at the topics, groups and Kafka APIs that the program has used. Each follows after a few
// requests or a few seconds, whichever comes first. Chaos fails if in most runs no fault has fired before
// the program's last request.
//
// A fault of the test itself may find its node or its program killed by Chaos, which fails the test. So
// combine Crash, Hang, Restart and Program.Kill with Without(NodeKills, ProgramKills), and end a Cut or a
// Hang before Settle.
//
// At the first seed that fails, Chaos repeats the run with fewer faults. It then prints the seed, the
// timeline, the shortest schedule that has failed, and a command that repeats it.
//
// A seed repeats the choices of Chaos: which fault comes after how many requests or how much time, and how
// long it lasts. It does not repeat the scheduling of goroutines, or the random backoffs of clients and
// nodes. So another node may lead, a fault may hit another request, and a failure may need several runs to
// come back.
//
// These environment variables take precedence over the options:
//
//	CHRONIKTEST_SEEDS=17      runs one seed, or with 1-200 a range of seeds
//	CHRONIKTEST_FAULTS=2,5    injects only these faults of each schedule, or with "none" no fault
//	CHRONIKTEST_LOG=1         prints the log of the broker after a failure
func Chaos(t *testing.T, test func(t *testing.T, b *Broker), options ...Option) {
	t.Helper()
	campaign, err := newCampaign(test, options)
	if err != nil {
		t.Fatalf("chroniktest: %v", err)
	}
	runs, idle, fired := 0, 0, 0
	for seed := campaign.first; seed <= campaign.last; seed++ {
		result := campaign.run(t, fmt.Sprint("seed=", seed), seed, campaign.enabled, false)
		if result.failed {
			shortest := campaign.shrink(t, result)
			t.Fatal(campaign.explain(t.Name(), result, shortest))
		}
		if result.ran {
			runs, fired = runs+1, fired+len(result.fired)
			if result.idle {
				idle++
			}
		}
	}
	if 2*idle > runs && len(campaign.enabled) > 0 {
		t.Fatalf("chroniktest: no fault has fired in %d of %d runs while the program was at work. Keep it busy "+
			"while UnderChaos holds, and wait for it with an assertion, Settle or Program.Wait.", idle, runs)
	}
	t.Logf("chroniktest: %d runs have passed, in which %d faults have fired", runs, fired)
}

// Seeds makes Chaos run the seeds from 1 to count. The default is 20, or 3 in real time.
func Seeds(count int) Option { return func(p *plan) { p.seeds, p.chaosOption = &count, "Seeds" } }

// Faults sets the number of faults in each run of Chaos. The default is 12.
func Faults(count int) Option { return func(p *plan) { p.faults, p.chaosOption = count, "Faults" } }

// Without keeps Chaos from injecting some kinds of fault.
func Without(kinds ...FaultKind) Option {
	return func(p *plan) { p.without, p.chaosOption = append(p.without, kinds...), "Without" }
}

// With adds kinds of fault that Chaos leaves out by default: ProgramStops and SaveErrors. The seeds then
// stand for other schedules.
func With(kinds ...FaultKind) Option {
	return func(p *plan) { p.with, p.chaosOption = append(p.with, kinds...), "With" }
}

// RealTime makes Chaos run in real time, in which a seed takes about a minute. A program needs it if it waits
// for a socket or holds a sync.Mutex while it waits, as sarama, kafka-go, net/http and database drivers do.
func RealTime() Option { return func(p *plan) { p.realTime, p.chaosOption = true, "RealTime" } }

// campaign is one call of Chaos.
type campaign struct {
	test        func(*testing.T, *Broker)
	plan        plan
	choices     []choice
	first, last int   // are the seeds
	enabled     []int // are the numbers of the faults to inject, from 1
	printsLog   bool
}

func newCampaign(test func(*testing.T, *Broker), options []Option) (*campaign, error) {
	p, err := newPlan(plan{nodes: 3, faults: defaultFaults}, options)
	p.realTime = p.realTime || p.tcp
	c := &campaign{test: test, plan: p, choices: p.choices(), first: 1, last: defaultSeeds}
	if p.seeds != nil {
		c.last = *p.seeds
	} else if p.realTime {
		c.last = realTimeSeeds
	}
	switch {
	case err != nil:
		return nil, err
	case p.folder != "":
		return nil, errors.New("the option Folder does not work with Chaos, whose runs need empty clusters")
	case c.last < 1 || c.last > schedule.MaxSeeds:
		return nil, fmt.Errorf("Seeds(%d): the count must be 1 to %d", c.last, schedule.MaxSeeds)
	case p.faults < 1 || p.faults > schedule.MaxFaults:
		return nil, fmt.Errorf("Faults(%d): the count must be 1 to %d", p.faults, schedule.MaxFaults)
	case len(c.choices) == 0:
		return nil, errors.New("the option Without leaves no kind of fault")
	}
	faultKinds := schedule.Kinds(choices)
	for option, kinds := range map[string][]FaultKind{"With": p.with, "Without": p.without} {
		for _, kind := range kinds {
			if !slices.Contains(faultKinds, kind) {
				return nil, fmt.Errorf("%s(%q): the kinds of fault are %q", option, kind, faultKinds)
			}
		}
	}
	c.printsLog = printsLog()
	if seeds := variable(seedsVariable); seeds != "" {
		if c.first, c.last, err = schedule.ParseSeeds(seedsVariable, seeds); err != nil {
			return nil, err
		}
	}
	c.enabled, err = schedule.ParseFaults(faultsVariable, variable(faultsVariable), p.faults)
	return c, err
}

func variable(name string) string { return schedule.Normalize(os.Getenv(name)) }

func printsLog() bool { return !slices.Contains([]string{"", "0", "false"}, variable(logVariable)) }

// outcome is the result of one run.
type outcome struct {
	seed     int
	ran      bool // The flags -run, -skip and -failfast, and t.Skip, leave runs out.
	failed   bool
	idle     bool // No fault has met the program.
	enabled  []int
	fired    []schedule.Step
	timeline string
}

// run runs the test once, as a subtest of t.
func (c *campaign) run(t *testing.T, name string, seed int, enabled []int, shrinking bool) outcome {
	t.Helper()
	result := outcome{seed: seed, enabled: enabled}
	underChaos := func(t *testing.T) {
		run := c.newRun(seed, enabled, shrinking)
		b := start(t, c.plan, run)
		defer func() {
			result.fired, result.idle, result.timeline = run.Fired(), run.IsIdle(), b.timeline.String()
		}()
		defer run.begin(b)()
		defer failOnPanic(t)
		c.test(t, b)
	}
	result.failed = !t.Run(name, func(t *testing.T) {
		defer func() { result.ran = !t.Skipped() }()
		if c.plan.realTime {
			underChaos(t)
		} else {
			InVirtualTime(t, underChaos)
		}
	})
	return result
}

// shrink returns the failed run with the fewest faults that it finds.
func (c *campaign) shrink(t *testing.T, failed outcome) outcome {
	t.Helper()
	if variable(faultsVariable) != "" { // The user has chosen the faults.
		return failed
	}
	runs, end := 0, time.Now().Add(shrinkTime)
	if deadline, found := t.Deadline(); found && deadline.Add(-lastRunTime).Before(end) {
		end = deadline.Add(-lastRunTime)
	}
	shortest := schedule.Shrink(schedule.Numbers(failed.fired), func(enabled []int) bool {
		if runs++; runs > maxShrinkRuns || c.plan.realTime && time.Now().After(end) {
			return false
		}
		name := fmt.Sprintf("seed=%d,faults=%s", failed.seed, schedule.FormatFaults(enabled))
		result := c.run(t, name, failed.seed, enabled, true)
		if result.failed {
			failed = result
		}
		return result.failed
	})
	failed.enabled = shortest
	return failed
}

// explain returns the report of a failure.
func (c *campaign) explain(test string, first, shortest outcome) string {
	var text strings.Builder
	fmt.Fprintf(&text, "chroniktest: seed %d has failed. Its timeline:\n%s", first.seed, first.timeline)
	if len(shortest.enabled) == 0 {
		text.WriteString("The test also fails without any fault.\n")
	} else {
		fmt.Fprintf(&text, "The shortest schedule that has failed has %d of the %d faults:\n",
			len(shortest.fired), c.plan.faults)
	}
	for _, step := range shortest.fired {
		fmt.Fprintf(&text, "%4d. %s\n", step.Number, step.Description)
	}
	var pattern []string
	for element := range strings.SplitSeq(test, "/") {
		pattern = append(pattern, "^"+strings.ReplaceAll(regexp.QuoteMeta(element), "'", `\x27`)+"$")
	}
	flags := "-tags synctests -count 5"
	if c.plan.realTime {
		flags = "-count 3"
	}
	fmt.Fprintf(&text, "A seed repeats the faults, but not the scheduling. So try it several times:\n"+
		"%s=%d %s=%s go test %s -run '%s' %s\n", seedsVariable, first.seed,
		faultsVariable, schedule.FormatFaults(shortest.enabled), flags, strings.Join(pattern, "/"), testedPackage())
	if !c.printsLog {
		fmt.Fprintf(&text, "%s=1 adds the log of the broker.", logVariable)
	}
	return text.String()
}

// testedPackage returns the import path of the package whose tests run.
func testedPackage() string {
	if build, found := debug.ReadBuildInfo(); found {
		if path, is := strings.CutSuffix(build.Path, ".test"); is {
			return path
		}
	}
	return "."
}
