package packages

import (
	"errors"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// crashing is set in a process that is to crash.
const crashing = "THIS_TEST_CRASHES"

// A crash is not taken for a configuration that cannot be used, after which systemd leaves a node alone: a
// program that crashes with the environment of the unit ends with another status.
func TestANodeThatCrashesIsStartedAgain(t *testing.T) {
	unit := read(t, "linux/chronik.service")
	final := regexp.MustCompile(`(?m)^RestartPreventExitStatus=(.+)$`).FindStringSubmatch(unit)
	if final == nil {
		t.Fatal("the unit does not say after which status a node stays down")
	}
	// Without a file of its memory, as in the unit.
	program := exec.CommandContext(bounded(t), "sh", "-c", `ulimit -c 0; exec "$0"`, os.Args[0])
	program.Env = append(os.Environ(), crashing+"=1")
	for _, match := range regexp.MustCompile(`(?m)^Environment=(.+)$`).FindAllStringSubmatch(unit, -1) {
		program.Env = append(program.Env, match[1])
	}
	output, err := program.CombinedOutput()
	var ended *exec.ExitError
	if !errors.As(err, &ended) || !strings.Contains(string(output), "on purpose") {
		t.Fatalf("got %v, want a crash:\n%s", err, output)
	}
	if status := strconv.Itoa(ended.ExitCode()); slices.Contains(strings.Fields(final[1]), status) {
		t.Errorf("a crash ends with status %s, after which the node stays down", status)
	}
}

// An upgrade with --set alone forgets all other values: the image, and the Secret with the passwords.
func TestTheChartsAdviceKeepsItsValues(t *testing.T) {
	notes := read(t, "helm/chronik/templates/NOTES.txt")
	upgrades := strings.Count(notes, "--set ")
	if upgrades == 0 || upgrades != strings.Count(notes, "--reuse-values --set ") {
		t.Errorf("got\n%s", notes)
	}
}
