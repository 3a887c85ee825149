package released

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	routesFile  = "routes.txt"
	outputsFile = "outputs.txt"
)

// Running nodes answer every route and command as they did, and serve the same metrics.
func TestRunningNodesAreCompatible(t *testing.T) {
	t.Parallel()
	seen := newObservations()
	var scenarios sync.WaitGroup
	for name, play := range map[string]func(*scenario){
		"single node": playSingleNode, "cluster": playCluster, "start": playStart, "registry": playRegistry,
		"disks": playDisks, "mirrors": playMirrors, "dev": playDev, "chaos": playChaos,
	} {
		scenarios.Go(func() { t.Run(name, func(t *testing.T) { play(newScenario(t, seen)) }) })
	}
	if scenarios.Wait(); t.Failed() {
		return // Everything after the failed step would be reported as gone.
	}
	compare(t, routesFile, seen.routes)
	compare(t, outputsFile, seen.outputs)
	compare(t, metricsFile, seen.metrics)
	if recording() {
		checkCoverage(t, seen)
	}
}

// observations are what the scenarios have seen.
type observations struct {
	mu      sync.Mutex
	routes  baseline
	outputs baseline
	metrics baseline
}

func newObservations() *observations {
	return &observations{routes: baseline{}, outputs: baseline{}, metrics: baseline{}}
}

// registrations find the patterns of the HTTP listener and of the schema registry, by the prefix of their subjects.
var registrations = map[string]*regexp.Regexp{
	"":             regexp.MustCompile(`\broute\("([A-Z]+ /[^"]*?)(?:\{\$\})?"`),
	registryPrefix: regexp.MustCompile(`\bnewRoute\("([A-Z]+ /[^"]*)"`),
}

// checkCoverage keeps a release from being recorded while it has a route or a command that no scenario uses.
func checkCoverage(t *testing.T, seen *observations) {
	t.Helper()
	for prefix, registration := range registrations {
		routes := inSources(t, registration, "actors")
		if len(routes) == 0 {
			t.Errorf("%s finds no route in the sources", registration)
		}
		for route := range routes {
			if seen.routes[prefix+route] == nil {
				t.Errorf("no scenario gets an answer from %s", prefix+route)
			}
		}
	}
	lines := slices.Collect(maps.Keys(seen.outputs))
	for command, facts := range probe(t).Commands {
		spellings := baseline{command: facts}
		expandAliases(spellings)
		succeeds := func(line string) bool {
			named := false
			for name := range spellings {
				named = named || strings.HasPrefix(line+" ", name+" ")
			}
			return named && slices.Contains(seen.outputs[line], "exit status 0")
		}
		if !slices.ContainsFunc(lines, succeeds) {
			t.Errorf("no scenario runs the command %s successfully", command)
		}
	}
}
