//go:build linux

package main

import (
	"cmp"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
)

// published names the scenarios of docs/internals/performance.md, each with the systems that run it in
// addition to Chronik and Kafka. Package tests/bench/tables chooses the rows.
var published = map[string][]string{
	"idle-1": {natsName}, "start": {natsName},
	"produce-1k": {flushName, floorName, natsName}, "produce-p100": nil, "produce-p1000": nil,
	"consume": {floorName}, "consume-cold": nil, "serial": {flushName, floorName, natsName},
	"latency-1000": nil, "latency-half": nil,
	"produce-1k-rf3": {flushName}, "latency-10000-rf3": nil, "failover-rf3": nil,
	"hung-disk-rf3": nil, "steady-p100": nil,
}

const (
	publishedSet = "published"
	writePathSet = "write-path"
)

// writePathSystems returns the systems that writePathGoals need in a scenario, or nil if it has no such goal.
func writePathSystems(scenario string) (systems []string) {
	for _, g := range writePathGoals {
		if g.scenario == scenario {
			systems = append(systems, chronikName, cmp.Or(g.system, chronikName))
		}
	}
	slices.Sort(systems)
	return slices.Compact(systems)
}

// anyIncludes reports whether the named system runs one of the chosen scenarios.
func anyIncludes(chosen []*scenario, name string) bool {
	return slices.ContainsFunc(chosen, func(sc *scenario) bool { return sc.includes(&system{name: name}) })
}

// matches reports whether selector, which is the name of a set or a glob pattern, selects the scenario.
func (sc *scenario) matches(selector string) bool {
	switch selector {
	case "peers":
		return !sc.withoutKafka
	case "broker":
		return sc.withoutKafka || sc.name == "produce-1k" || sc.name == "consume"
	case "goals":
		return hasGoal(sc.name)
	case writePathSet:
		return writePathSystems(sc.name) != nil
	case publishedSet:
		_, found := published[sc.name]
		return found
	}
	matched, _ := path.Match(selector, sc.name) // A malformed pattern matches nothing.
	return matched
}

// choose returns the scenarios that match a comma-separated list of selectors, in the order of scenarios.
func choose(list string) ([]*scenario, error) {
	selectors := strings.Split(list, ",")
	for _, selector := range selectors {
		if !slices.ContainsFunc(scenarios, func(sc scenario) bool { return sc.matches(selector) }) {
			return nil, fmt.Errorf("there is no scenario %q; -scenarios list prints them", selector)
		}
	}
	var chosen []*scenario
	for _, sc := range scenarios {
		switch list {
		case writePathSet:
			sc.only = writePathSystems(sc.name)
		case publishedSet:
			sc.others = published[sc.name]
		}
		if slices.ContainsFunc(selectors, sc.matches) {
			chosen = append(chosen, &sc)
		}
	}
	return chosen, nil
}

func printScenarios(w io.Writer) {
	for i := range scenarios {
		fmt.Fprintf(w, "%-22s %s\n", scenarios[i].name, scenarios[i].about)
	}
}
