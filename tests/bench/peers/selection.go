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

// published names the scenarios of docs/internals/performance.md, each with the systems that its tables
// compare Chronik with. Package tests/bench/tables chooses the rows. The build of -before runs all of them.
var published = withLightLoads(map[string][]string{
	"idle-1": {kafkaName, natsName}, "start": {kafkaName, natsName},
	"produce-1k": {kafkaName, flushName, floorName, natsName}, "consume": {kafkaName, floorName},
	"consume-cold": {kafkaName}, "consume-behind": {kafkaName},
	"serial": {kafkaName, flushName, floorName, natsName},
	"java":   {kafkaName}, "java-lz4": {kafkaName}, "java-zstd": {kafkaName}, "latency-1000": {kafkaName},
	"sustained-p100": {kafkaName}, "sustained-p1000": {kafkaName}, "failover-rf3": {kafkaName},
	"hung-disk-rf3": {kafkaName}, "stage-shards1": nil, "stage-shards4": nil, "four-disks": nil,
})

// withLightLoads adds the floods and the paced load, on one node and on three, also over TLS.
func withLightLoads(set map[string][]string) map[string][]string {
	for _, prefix := range lightPrefixes {
		set[prefix+"paced"] = []string{kafkaName}
		for _, f := range lightFloods {
			set[prefix+"flood-"+f.name] = []string{kafkaName}
		}
	}
	return set
}

const (
	publishedSet = "published"
	goalsSet     = "goals"
)

// systemsIn returns the systems that a set needs in a scenario. It returns nil if the scenario is not in the
// set, or if that is neither publishedSet nor goalsSet.
func systemsIn(set, scenario string) (systems []string) {
	if others, found := published[scenario]; found && set == publishedSet {
		return append([]string{chronikName, beforeName}, others...)
	}
	for _, g := range goals {
		if set == goalsSet && (g.scenario == scenario || g.baseline == scenario) {
			systems = append(systems, chronikName, cmp.Or(g.system, chronikName))
		}
	}
	return systems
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
	case publishedSet, goalsSet:
		return systemsIn(selector, sc.name) != nil
	}
	matched, _ := path.Match(selector, sc.name) // A malformed pattern matches nothing.
	return matched
}

// choose returns the scenarios that match a comma-separated list of selectors, in the order of scenarios.
// A scenario that only sets select is run with the systems that those need.
func choose(list string) ([]*scenario, error) {
	selectors := strings.Split(list, ",")
	for _, selector := range selectors {
		if !slices.ContainsFunc(scenarios, func(sc scenario) bool { return sc.matches(selector) }) {
			return nil, fmt.Errorf("there is no scenario %q; -scenarios list prints them", selector)
		}
	}
	var chosen []*scenario
	for _, sc := range scenarios {
		matching := slices.DeleteFunc(slices.Clone(selectors), func(s string) bool { return !sc.matches(s) })
		if len(matching) == 0 {
			continue
		}
		if !slices.ContainsFunc(matching, func(s string) bool { return systemsIn(s, sc.name) == nil }) {
			sc.only, sc.required = nil, true
			for _, set := range matching {
				sc.only = append(sc.only, systemsIn(set, sc.name)...)
			}
		}
		chosen = append(chosen, &sc)
	}
	return chosen, nil
}

func printScenarios(w io.Writer) {
	for i := range scenarios {
		fmt.Fprintf(w, "%-24s %s\n", scenarios[i].name, scenarios[i].about)
	}
}
