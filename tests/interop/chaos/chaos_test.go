package chaos

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/node"
)

var seeds = flag.String("seeds", "1-20", "the seeds that the correct programs must pass")

var (
	server   string
	python   = os.Getenv("CHRONIK_PYTHON")
	golang   = os.Getenv("CHRONIK_GO_PROGRAMS")
	invoices = python + " testdata/invoices.py "
	java     = []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx128m", "-cp", os.Getenv("CHRONIK_CLASSPATH"), "Programs"}
)

func TestMain(m *testing.M) { os.Exit(node.Main(&server, m.Run)) }

type report struct {
	Verdict  string
	Warnings []string
	Runs     []struct {
		Seed    int
		Seconds float64
		Faults  []struct{ Description string }
	}
	Failure struct {
		Seed     int
		Problem  string
		Faults   []struct{ Description string }
		Timeline []struct {
			Seconds      float64
			Source, Text string
		}
	}
}

func run(t *testing.T, flags, program []string) (result report) {
	t.Helper()
	if python == "" {
		t.Skip("make chaos-programs installs the clients")
	}
	var progress strings.Builder
	command := exec.CommandContext(t.Context(), server, slices.Concat([]string{"chaos", "--json"}, flags, []string{"--"}, program)...)
	command.Stderr = &progress
	printed, _ := command.Output()
	if err := json.Unmarshal(printed, &result); err != nil {
		t.Fatalf("%v:\n%s%s", err, printed, progress.String())
	}
	t.Logf("\n%s", progress.String())
	t.Cleanup(func() {
		if t.Failed() {
			for _, line := range result.Failure.Timeline {
				t.Log(line.Seconds, line.Source, line.Text)
			}
		}
	})
	return result
}

func flags(words string, more ...string) []string { return append(strings.Fields(words), more...) }

func TestCorrectProgramsPass(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ flags, program []string }{
		"sarama":    {flags("--feed orders --expect invoices --instances 2"), []string{golang, "sarama"}},
		"kafka-go":  {flags("--feed orders --expect invoices --instances 2"), []string{golang, "kafka-go"}},
		"Java":      {flags("--feed orders --expect invoices --exactly-once --ordered --instances 2"), append(java, "transactions")},
		"the guide": {flags("--feed orders --expect invoices"), []string{python, "../../../examples/chaos/billing_corrected.py"}},
		"Python": {
			flags("--feed orders --exactly-once --ordered", "--result", invoices+"print", "--fault", invoices+"lock"),
			strings.Fields(invoices + "correct"),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if result := run(t, append(test.flags, "--shrink=0s", "--parallel=2", "--seeds", *seeds), test.program); result.Verdict != "passed" {
				t.Errorf("got the verdict %s: %s", result.Verdict, result.Failure.Problem)
			}
		})
	}
}

func TestMistakesAreFound(t *testing.T) {
	t.Parallel()
	inSQLite := flags("--feed orders", "--result", invoices+"print")
	for name, test := range map[string]struct {
		flags, program   []string
		symptom, warning string
	}{
		"commit before processing": {
			flags("--feed orders --expect invoices"), []string{python, "../../../examples/chaos/billing.py"}, "are lost", "",
		},
		"retries without idempotence": {
			flags("--expect payments --exactly-once", "--sent", "cat $CHAOS_DIR/confirmed"), append(java, "no-idempotence"),
			"are duplicates", "acks=1",
		},
		"an ignored produce error": {
			flags("--expect signups", "--sent", "cat $CHAOS_DIR/confirmed"), []string{golang, "ignore-errors"}, "are lost", "",
		},
		"state kept across a rebalance": {
			flags("--feed orders --instances 2", "--check", golang+" check-totals"), []string{golang, "keep-state"},
			"the totals add up to", "",
		},
		"a marker before the effect": {inSQLite, strings.Fields(invoices + "marker-first"), "are lost", ""},
		"a swallowed database error": {
			slices.Concat(inSQLite, []string{"--fault", invoices + "lock"}), strings.Fields(invoices + "swallow-errors"), "are lost", "",
		},
		"a commit at shutdown": {inSQLite, strings.Fields(invoices + "commit-at-shutdown"), "are lost", ""},
		"auto-commit with a thread pool": {
			flags("--feed orders", "--result", "cat $CHAOS_DIR/invoices"), append(java, "thread-pool"), "are lost", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if result := run(t, slices.Concat(test.flags, flags("--seeds=1 --only=none")), test.program); result.Verdict != "passed" {
				t.Fatalf("got the verdict %s without any fault: %s", result.Verdict, result.Failure.Problem)
			}
			result := run(t, slices.Concat(test.flags, flags("--seeds=1-10 --shrink=0s")), test.program)
			if result.Verdict != "failed" || !regexp.MustCompile(`(?s)`+test.symptom).MatchString(result.Failure.Problem) {
				t.Errorf("got the verdict %s: %s; want %q", result.Verdict, result.Failure.Problem, test.symptom)
			}
			if !strings.Contains(strings.Join(result.Warnings, "\n"), test.warning) {
				t.Errorf("got the warnings %q, want %q", result.Warnings, test.warning)
			}
		})
	}
}
