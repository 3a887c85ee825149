package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/policy"
)

// listenerProblems returns a sentence for each listener that some nodes lack, and for each listener whose
// security protocol differs between nodes. In both cases its clients can use only a part of the cluster.
func listenerProblems(brokers []*image.Broker, skip func(node int32, name string) bool) (problems []string) {
	for _, name := range listenerNames(brokers) {
		if slices.ContainsFunc(brokers, func(b *image.Broker) bool { return skip(b.ID, strings.ToLower(name)) }) {
			continue
		}
		var missing []int32
		byProtocol := map[string][]int32{}
		for _, broker := range brokers {
			id := broker.ID
			if endpoint, found := broker.Endpoint(name); found {
				byProtocol[endpoint.SecurityProtocol] = append(byProtocol[endpoint.SecurityProtocol], id)
			} else if len(broker.Endpoints) > 0 {
				missing = append(missing, id)
			}
		}
		if len(missing) > 0 {
			problems = append(problems, fmt.Sprintf("listener %s is missing on %s: its clients cannot reach the "+
				"leaders and coordinators there; give all nodes the same listeners",
				name, policy.NodePhrase(missing)))
		}
		if len(byProtocol) > 1 {
			var uses []string
			for _, security := range slices.Sorted(maps.Keys(byProtocol)) {
				uses = append(uses, security+" on "+policy.NodePhrase(byProtocol[security]))
			}
			problems = append(problems, fmt.Sprintf("listener %s uses %s: no client can connect to all of them; "+
				"give it the same tls and sasl on all nodes", name, strings.Join(uses, " and ")))
		}
	}
	return problems
}

// listenerNames returns the names of the listeners of all brokers, sorted, with one spelling for each.
func listenerNames(brokers []*image.Broker) []string {
	names := map[string]string{}
	for _, broker := range brokers {
		for _, endpoint := range broker.Listeners() {
			names[strings.ToLower(endpoint.Listener)] = endpoint.Listener
		}
	}
	return slices.Sorted(maps.Values(names))
}
