package chroniktest

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	defaultSeeds  = 20
	defaultFaults = 12
	// maxSeeds and maxFaults refuse a number that no test would live to finish.
	maxSeeds  = 1_000_000
	maxFaults = 1000

	seedsVariable  = "CHRONIKTEST_SEEDS"
	faultsVariable = "CHRONIKTEST_FAULTS"
	logVariable    = "CHRONIKTEST_LOG"
)

// Chaos runs test once for each of 20 seeds, in virtual time and with a new cluster of three nodes. Meanwhile
// it injects 12 faults that the seed chooses, and then heals the cluster. test starts the program under test
// with Broker.Go or Broker.Embed, keeps it busy while Broker.UnderChaos holds, and then checks it. Run it
// with "go test -tags synctests" if it uses franz-go.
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
		result := campaign.run(t, fmt.Sprint("seed=", seed), &chaosRun{seed: seed, enabled: campaign.enabled})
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

// Seeds makes Chaos run the seeds from 1 to count. The default is 20.
func Seeds(count int) Option { return func(p *plan) { p.seeds, p.chaosOption = count, "Seeds" } }

// Faults sets the number of faults in each run of Chaos. The default is 12.
func Faults(count int) Option { return func(p *plan) { p.faults, p.chaosOption = count, "Faults" } }

// Without keeps Chaos from injecting some kinds of fault.
func Without(kinds ...FaultKind) Option {
	return func(p *plan) { p.without, p.chaosOption = append(p.without, kinds...), "Without" }
}

// campaign is one call of Chaos.
type campaign struct {
	test        func(*testing.T, *Broker)
	plan        plan
	first, last int   // are the seeds
	enabled     []int // are the numbers of the faults to inject, from 1
	printsLog   bool
}

func newCampaign(test func(*testing.T, *Broker), options []Option) (*campaign, error) {
	p, err := newPlan(plan{nodes: 3, seeds: defaultSeeds, faults: defaultFaults}, options)
	isAllowed := func(kind FaultKind) bool { return !slices.Contains(p.without, kind) }
	switch {
	case err != nil:
		return nil, err
	case p.tcp:
		return nil, errors.New("the option TCP does not work with Chaos, because real sockets stop virtual time")
	case p.folder != "":
		return nil, errors.New("the option Folder does not work with Chaos, whose runs need empty clusters")
	case p.seeds < 1 || p.seeds > maxSeeds:
		return nil, fmt.Errorf("Seeds(%d): the count must be 1 to %d", p.seeds, maxSeeds)
	case p.faults < 1 || p.faults > maxFaults:
		return nil, fmt.Errorf("Faults(%d): the count must be 1 to %d", p.faults, maxFaults)
	case !slices.ContainsFunc(faultKinds, isAllowed):
		return nil, errors.New("the option Without leaves no kind of fault")
	}
	for _, kind := range p.without {
		if !slices.Contains(faultKinds, kind) {
			return nil, fmt.Errorf("Without(%q): the kinds of fault are %q", kind, faultKinds)
		}
	}
	c := &campaign{test: test, plan: p, first: 1, last: p.seeds}
	for number := range p.faults {
		c.enabled = append(c.enabled, number+1)
	}
	c.printsLog = !slices.Contains([]string{"", "0", "false"}, variable(logVariable))
	return c, errors.Join(c.selectSeeds(variable(seedsVariable)), c.selectFaults(variable(faultsVariable)))
}

// variable returns an environment variable in lower case and without spaces.
func variable(name string) string {
	return strings.ToLower(strings.Join(strings.Fields(os.Getenv(name)), ""))
}

func (c *campaign) selectSeeds(text string) error {
	if text == "" {
		return nil
	}
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}
	first, firstErr := strconv.ParseUint(from, 10, 30)
	last, lastErr := strconv.ParseUint(to, 10, 30)
	if firstErr != nil || lastErr != nil || first > last {
		return fmt.Errorf("%s is %q, and needs a number such as 17 or a range such as 1-200", seedsVariable, text)
	}
	c.first, c.last = int(first), int(last)
	return nil
}

func (c *campaign) selectFaults(text string) error {
	if text == "" {
		return nil
	}
	if c.enabled = nil; text == "none" {
		return nil
	}
	for field := range strings.SplitSeq(text, ",") {
		number, err := strconv.Atoi(field)
		if err != nil || number < 1 || number > c.plan.faults {
			return fmt.Errorf("%s is %q, and needs \"none\" or numbers from 1 to %d with commas between them",
				faultsVariable, text, c.plan.faults)
		}
		c.enabled = append(c.enabled, number)
	}
	return nil
}

func formatFaults(numbers []int) string {
	if len(numbers) == 0 {
		return "none"
	}
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(numbers), "[]"), " ", ",")
}

// outcome is the result of one run.
type outcome struct {
	seed     int
	ran      bool // The flags -run, -skip and -failfast, and t.Skip, leave runs out.
	failed   bool
	idle     bool // No fault has met the program.
	enabled  []int
	fired    []firedStep // are in the order of their numbers
	timeline string
}

// run runs the test once, as a subtest of t.
func (c *campaign) run(t *testing.T, name string, run *chaosRun) outcome {
	t.Helper()
	result := outcome{seed: run.seed, enabled: run.enabled}
	run.steps, run.printsLog = c.plan.faults, c.printsLog
	result.failed = !t.Run(name, func(t *testing.T) {
		defer func() { result.ran = !t.Skipped() }()
		InVirtualTime(t, func(t *testing.T) {
			run.prepare()
			b := start(t, c.plan, run)
			defer func() {
				result.fired, result.idle, result.timeline = run.firedSteps(), run.isIdle(), b.timeline.String()
			}()
			defer run.begin(b)()
			defer failOnPanic(t)
			c.test(t, b)
		})
	})
	return result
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
		fmt.Fprintf(&text, "%4d. %s\n", step.number, step.description)
	}
	var pattern []string
	for element := range strings.SplitSeq(test, "/") {
		pattern = append(pattern, "^"+strings.ReplaceAll(regexp.QuoteMeta(element), "'", `\x27`)+"$")
	}
	fmt.Fprintf(&text, "A seed repeats the faults, but not the scheduling. So try it several times:\n"+
		"%s=%d %s=%s go test -tags synctests -count 5 -run '%s' %s\n", seedsVariable, first.seed,
		faultsVariable, formatFaults(shortest.enabled), strings.Join(pattern, "/"), testedPackage())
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
