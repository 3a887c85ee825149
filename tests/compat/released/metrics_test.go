package released

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const metricsFile = "metrics.txt"

// label matches one label of a series in the text format of Prometheus.
var label = regexp.MustCompile(`(\w+)="(?:[^"\\]|\\.)*"`)

// metricsOn returns the type and the labels of each metric that has a series on a page. It leaves out the metrics of
// the Go runtime and of the process, which belong to the Prometheus library.
func metricsOn(page []byte) baseline {
	found := baseline{}
	var name, kind string
	for line := range strings.Lines(string(page)) {
		if declaration, is := strings.CutPrefix(strings.TrimSpace(line), "# TYPE "); is {
			name, kind, _ = strings.Cut(declaration, " ")
		}
		if strings.HasPrefix(line, "chronik_") || strings.HasPrefix(line, "kafka_") {
			found.add(name, "type "+kind)
			for _, match := range label.FindAllStringSubmatch(line, -1) {
				found.add(name, "label "+match[1])
			}
		}
	}
	return found
}

// awaitedMetrics returns the metrics whose series a scenario has to wait for. The manual lists all that a node
// registers, which tests/repo/docs ensures. A new release needs them all. A comparison needs only the recorded ones,
// and does not wait for a metric that is no longer registered.
func awaitedMetrics(t *testing.T, scenario string) (names []string) {
	t.Helper()
	known := baseline{}
	if !recording() {
		known = parseBaseline(string(readFile(t, filepath.Join(recordDir(t), metricsFile))))
	}
	_, table, _ := strings.Cut(string(readFile(t, filepath.Join(*tree, "docs/reference/metrics.md"))), "<!-- metrics -->")
	table, _, _ = strings.Cut(table, "<!-- /metrics -->")
	for _, row := range firstColumn.FindAllStringSubmatch(table, -1) {
		if _, needed := known[row[1]]; (needed || recording()) && scenarioOf(row[1]) == scenario {
			names = append(names, row[1])
		}
	}
	return names
}

// scenarioOf returns where a metric has series: "link", "health" and "reconciler" in a cluster, "registry", "dir"
// and "mirror" on a node with a schema registry, several disks or a mirror, and "node" everywhere.
func scenarioOf(metric string) string {
	for _, part := range []string{"link", "health", "reconciler", "registry", "dir", "mirror"} {
		if strings.HasPrefix(metric, "chronik_"+part+"_") {
			return part
		}
	}
	return "node"
}
