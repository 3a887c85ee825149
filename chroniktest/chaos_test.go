package chroniktest_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
)

const scenarioVariable = "CHRONIKTEST_TEST_SCENARIO"

// scenarios are tests that fail. TestScenario runs one of them in a process of its own.
var scenarios = map[string]func(t *testing.T, b *chroniktest.Broker){
	"fails at the third start": func(t *testing.T, b *chroniktest.Broker) {
		starts := make(chan struct{}, 100)
		b.Go("shop", func(p *chroniktest.Process) error {
			starts <- struct{}{}
			<-p.Context().Done()
			return nil
		})
		b.Settle()
		if time.Sleep(time.Second); len(starts) >= 3 {
			t.Error("the program was killed twice")
		}
	},
	"panics":  func(*testing.T, *chroniktest.Broker) { panic("out of coffee") },
	"is idle": func(*testing.T, *chroniktest.Broker) {},
	"ends early": func(t *testing.T, b *chroniktest.Broker) {
		produce(t, b.Client(t), "before all faults")
		b.Settle()
	},
	"sends none": func(_ *testing.T, b *chroniktest.Broker) {
		b.AssertNoneLost(new(chroniktest.Ledger), b.Stored("orders"))
	},
	"waits for a mutex": func(*testing.T, *chroniktest.Broker) {
		var held sync.Mutex
		held.Lock()
		go func() {
			time.Sleep(time.Second)
			held.Unlock()
		}()
		held.Lock()
		defer held.Unlock()
	},
}

func TestScenario(t *testing.T) {
	if scenario := scenarios[os.Getenv(scenarioVariable)]; scenario != nil {
		chroniktest.Chaos(t, scenario, chroniktest.Nodes(1), chroniktest.Seeds(3), chroniktest.Faults(8), ordersTopic)
	}
}

// runScenario returns the output of a scenario, and whether it has failed.
func runScenario(name string, variables ...string) (output string, failed bool) {
	command := exec.Command(os.Args[0], "-test.run=^TestScenario$")
	command.Env = append(os.Environ(), "CHRONIKTEST_SEEDS=", "CHRONIKTEST_FAULTS=", scenarioVariable+"="+name)
	command.Env = append(command.Env, variables...)
	printed, err := command.CombinedOutput()
	return string(printed), err != nil
}

func TestChaosReportsTheShortestScheduleAndItsCommandRepeatsIt(t *testing.T) {
	t.Parallel()
	const scenario = "fails at the third start"
	output, failed := runScenario(scenario)
	report := regexp.MustCompile(`(?s)seed \d has failed. Its timeline:.*s  kill program shop.*healed.*has 2 of the 8 faults:\s+` +
		`(\d. kill program shop, for \S+\s+\d. kill program shop, for \S+).*(CHRONIKTEST_SEEDS=\d) (CHRONIKTEST_FAULTS=\d,\d) go test .*/chroniktest\s`).
		FindStringSubmatch(output)
	if !failed || report == nil {
		t.Fatalf("got\n%s", output)
	}
	if again, failed := runScenario(scenario, report[2], report[3]); !failed || !strings.Contains(again, report[1]) {
		t.Errorf("got\n%s\nwant the same faults as in\n%s", again, output)
	}
	if output, failed := runScenario(scenario, report[2], "CHRONIKTEST_FAULTS= None"); failed {
		t.Errorf("got a failure without faults:\n%s", output)
	}
}

func TestChaosExplainsATestThatProvesNothing(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ scenario, variable, want string }{
		{"panics", "", "(?s)panic: out of coffee.*seed 1 has failed.*also fails without any fault"},
		{"is idle", "", "no fault has fired in 3 of 3 runs"},
		{"ends early", "", "no fault has fired in 3 of 3 runs"},
		{"sends none", "", "no record was sent"},
		{"is idle", "CHRONIKTEST_SEEDS=9-1", "a range such as"},
		{"is idle", "CHRONIKTEST_FAULTS=9", "numbers from 1 to 8"},
		{"waits for a mutex", "", "(?s)virtual clock of TestScenario/seed=1 stands still.*sync.Mutex.Lock.*RealTime"},
	} {
		output, failed := runScenario(test.scenario, test.variable)
		if !failed || !regexp.MustCompile(test.want).MatchString(output) {
			t.Errorf("%s %s: got\n%s\nwant %s", test.scenario, test.variable, output, test.want)
		}
	}
}

func TestChaosHealsSmallAndGuardedClusters(t *testing.T) {
	for _, nodes := range []int{1, 2} {
		chroniktest.Chaos(t, func(t *testing.T, b *chroniktest.Broker) {
			b.AssertExactlyOnce(b.Feed("orders"), b.Stored("orders"))
		}, chroniktest.Nodes(nodes), chroniktest.Seeds(1), chroniktest.SchemaRegistry(), ordersTopic,
			chroniktest.Configure(func(c *config.Config) { c.Access.ACLs = true }))
	}
}
