package cluster

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/drive"
	"github.com/chronik-go/chronik/tests/harness/load"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var server string

func TestMain(m *testing.M) {
	drive.Main()
	status := node.Main(&server, m.Run)
	printTable()
	os.Exit(status)
}

// full reports whether this run is a measurement for the table: the tests are long, run one at a time, and fail
// when a time or a rate misses its bound. Otherwise they run side by side and no verdict depends on the
// machine's speed.
var full = os.Getenv("CHRONIK_CLUSTER") == "full"

// form chooses between the value for an ordinary run and the one for a measurement.
func form[T any](ordinary, measured T) T {
	if full {
		return measured
	}
	return ordinary
}

var (
	tableMu sync.Mutex
	table   []string
)

// row adds a line to the table and fails the test if the bound is not kept. It is for checks that hold at any
// speed.
func row(t *testing.T, what, bound string, kept bool, figure string, arguments ...any) {
	t.Helper()
	measured := fmt.Sprintf(figure, arguments...)
	verdict := "yes"
	if !kept {
		verdict = "NO"
		t.Errorf("%s: must be %s, is %s", what, bound, measured)
	}
	line := fmt.Sprintf("| %s | %s | %s | %s |", what, bound, measured, verdict)
	t.Log(line)
	tableMu.Lock()
	defer tableMu.Unlock()
	table = append(table, line)
}

// speedRow is row for a figure that depends on the machine's speed. An ordinary run only logs the figure.
func speedRow(t *testing.T, what, bound string, kept bool, figure string, arguments ...any) {
	t.Helper()
	if full {
		row(t, what, bound, kept, figure, arguments...)
		return
	}
	t.Logf("%s: %s", what, fmt.Sprintf(figure, arguments...))
}

// timeRow is speedRow for the longest of some durations.
func timeRow(t *testing.T, what string, most time.Duration, took ...time.Duration) {
	t.Helper()
	longest := slices.Max(took)
	figure := show(longest)
	if len(took) > 1 {
		figure = fmt.Sprintf("p50 %s, max %s of %d", show(median(took)), figure, len(took))
	}
	speedRow(t, what, "≤ "+most.String(), longest <= most, "%s", figure)
}

func median(took []time.Duration) time.Duration {
	return load.Percentile(slices.Sorted(slices.Values(took)), 50)
}

func printTable() {
	if full && len(table) > 0 {
		fmt.Printf("| what | must be | measured | kept |\n|---|---|---|---|\n%s\n", strings.Join(table, "\n"))
	}
}

// show writes a duration in a table.
func show(d time.Duration) string { return load.Round(d).String() }
