package chaos

import (
	"encoding/json"
	"encoding/xml"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

const pipeline = "--feed orders --expect invoices "

func chaosCommand(t *testing.T, flags []string, program ...string) *command {
	return newCommand(t, slices.Concat([]string{"chaos"}, flags, []string{"--"}, program)...)
}

type report struct {
	Verdict  string
	Warnings []string
	Runs     []struct {
		Problem string
		Faults  []struct{ Description string }
	}
	Failure struct {
		Faults   []struct{ Description string }
		Timeline []struct{ Source, Text string }
		Repeat   string
	}
}

// run returns the report of a command that has one seed and the expected verdict.
func run(t *testing.T, verdict string, flags []string, program ...string) (result report) {
	t.Helper()
	c := chaosCommand(t, append([]string{"--json", "--seeds=1"}, flags...), program...)
	output, err := c.Output()
	if json.Unmarshal(output, &result) != nil || result.Verdict != verdict || (err == nil) != (verdict == "passed") {
		t.Fatalf("got %v, want the verdict %s:\n%s", err, verdict, output)
	}
	c.awaitEmptyDir()
	return result
}

// The kinds come from the command's own list, which it prints for a kind that it does not know.
func TestACorrectProgramPassesUnderEachKindOfFault(t *testing.T) {
	t.Parallel()
	refusal, _ := chaosCommand(t, strings.Fields(pipeline+"--without=x"), "true").CombinedOutput()
	_, list, _ := strings.Cut(string(refusal), "[")
	kinds := regexp.MustCompile(`\w+`).FindAllString(strings.Split(list, "]")[0], -1)
	if len(kinds) < 9 {
		t.Fatalf("got the kinds %q from %s", kinds, refusal)
	}
	for i, kind := range kinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			others := strings.Join(slices.Delete(slices.Clone(kinds), i, i+1), ",")
			// A kind that finds nothing to hit for some seconds, as on a busy machine, is no pass and no failure.
			c := chaosCommand(t, strings.Fields(pipeline+"--json --seeds=1 --faults=3 --shrink=0s --without="+others),
				program("none")...)
			output, _ := c.Output()
			var result report
			if json.Unmarshal(output, &result) != nil || len(result.Runs) != 1 || len(result.Runs[0].Faults) == 0 ||
				result.Verdict != "passed" && !strings.Contains(result.Runs[0].Problem, "never fired") {
				t.Errorf("got\n%s", output)
			}
		})
	}
}

func TestAFailureIsShrunkReportedAndRepeated(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "report.xml")
	result := run(t, "failed", strings.Fields(pipeline+"--nodes=1 --faults=1 --junit "+path), program("skips-the-first")...)
	if !strings.Contains(result.Runs[0].Problem, `are lost: "customer-1"="2000001"`) || len(result.Failure.Faults) > 0 {
		t.Errorf("got %+v, want one lost record, also without any fault", result)
	}
	if len(result.Warnings) != 1 || !strings.Contains(result.Warnings[0], "acks=1") {
		t.Errorf("got the warnings %q", result.Warnings)
	}
	var suite struct {
		Failures int    `xml:"failures,attr"`
		Text     string `xml:"testcase>failure"`
	}
	text, _ := os.ReadFile(path)
	if xml.Unmarshal(text, &suite) != nil || suite.Failures != 1 || !strings.Contains(suite.Text, "program 1 | <process") {
		t.Errorf("got the JUnit report\n%s", text)
	}
	again := exec.CommandContext(t.Context(), "/bin/sh", "-c", result.Failure.Repeat)
	again.Env = append(os.Environ(), "PATH="+filepath.Dir(server))
	output, err := again.CombinedOutput()
	if err == nil || !strings.Contains(string(output), "also fails without any fault") || slices.Contains(output, '\x1b') {
		t.Errorf("%s: got %v:\n%s", result.Failure.Repeat, err, output)
	}
}

func TestRunsThatProveNothingDoNotPass(t *testing.T) {
	t.Parallel()
	for want, test := range map[string]struct{ flags, program []string }{
		"has never connected": {strings.Fields(pipeline + "--patience=1s"), []string{"sleep", "1000"}},
		"has never fired": { // This program has no group that could rebalance.
			strings.Fields("--feed orders --check true --faults=1 --patience=20s " +
				"--without=kills,stops,freezes,requests,refusals,network,nodes,actors"),
			[]string{server, "read", "orders", "--follow"},
		},
		"before the program has started": {[]string{"--feed=orders", "--result=echo 2000001"}, program("none")},
		"--reset has failed":             {strings.Fields(pipeline + "--reset=false"), program("none")},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			result := run(t, "inconclusive", append(test.flags, "--nodes=1"), test.program...)
			if !strings.Contains(result.Runs[0].Problem, want) {
				t.Errorf("got %q", result.Runs[0].Problem)
			}
		})
	}
}

func TestTheKeysOfATableDoNotPassForTheFeed(t *testing.T) {
	t.Parallel()
	const serial = `--result=test ! -e "$CHAOS_DIR/asked" || seq 1000; touch "$CHAOS_DIR/asked"`
	result := run(t, "failed", append(strings.Fields("--feed orders --topic invoices --nodes=1 --only=none --faults=1"), serial), program("none")...)
	if !strings.Contains(result.Runs[0].Problem, "--result-id") {
		t.Errorf("got %q", result.Runs[0].Problem)
	}
}

func TestAKillThatDoesNotReachTheProgramIsNoPass(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("setsid"); err != nil {
		t.Skip(err)
	}
	path := filepath.Join(t.TempDir(), "pid")
	t.Cleanup(func() {
		text, _ := os.ReadFile(path)
		for line := range strings.FieldsSeq(string(text)) { // The command may have started a successor.
			if pid, err := strconv.Atoi(line); err == nil {
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
	})
	detached := []string{"/bin/sh", "-c", `setsid /bin/sh -c 'echo $$ >>"$0"; exec "$@"' "$0" "$@" >/dev/null 2>&1 & wait`, path}
	result := run(t, "inconclusive", strings.Fields(pipeline+"--nodes=1 --faults=1 --patience=20s "+
		"--without=stops,freezes,rebalances,requests,refusals,network,nodes,actors"), append(detached, program("none")...)...)
	if !strings.Contains(result.Runs[0].Problem, "still connected after SIGKILL") {
		t.Errorf("got %q", result.Runs[0].Problem)
	}
}

func TestAKillOfTheCommandEndsTheProgramAndLeavesNoPass(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "report.xml")
	c := chaosCommand(t, strings.Fields(pipeline+"--nodes=1 --verbose --junit "+path),
		"/bin/sh", "-c", "sleep 1000 & echo child $!; wait")
	c.start()
	child, _ := strconv.Atoi(c.awaitLine(`child (\d+)`)[1])
	_ = c.end(syscall.SIGKILL)
	c.awaitEmptyDir()
	await(t, "the end of the program's child", func() bool { return hasEnded(child) })
	if text, _ := os.ReadFile(path); !strings.Contains(string(text), `errors="1"`) {
		t.Errorf("got the JUnit report\n%s", text)
	}
}
