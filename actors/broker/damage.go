package broker

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/partition/refetch"
)

const nameRefetch = "refetch"

// prepareRefetch makes the spec of the actor that repairs damaged batches, and lets the status name them.
func (a *Actor) prepareRefetch() {
	options := refetch.Options{
		NodeID: a.options.Config.NodeID, Shared: a.storage.Shared, Table: a.table, Image: a.current.Image,
		Janitor: a.storage.Janitor, Metrics: a.options.registry, Log: a.options.Log,
	}
	if a.cluster != nil {
		options.Peers = a.cluster.peers
	}
	a.refetch = refetch.Spec(options)
	a.report.logs.Store(a.storage.Shared)
}

// maxDamageProblems is how many damaged ranges the status names.
const maxDamageProblems = 10

func (r *report) damageProblems() (problems []string) {
	logs := r.logs.Load()
	if logs == nil {
		return nil
	}
	damage := logs.Damage()
	for i, d := range damage {
		if i == maxDamageProblems {
			return append(problems, fmt.Sprintf("the log of node %d names %d more", r.node, len(damage)-i))
		}
		problems = append(problems, fmt.Sprintf("node %d cannot serve offsets %d to %d of %s-%d: %v",
			r.node, d.Base, d.Next-1, d.Topic, d.Partition, d.Err))
	}
	return problems
}
