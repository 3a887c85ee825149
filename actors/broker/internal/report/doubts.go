package report

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	givenUpAdvice = "start all replicas of the partition; the node then copies the records from one that has " +
		"them, or reports their loss; if another node names the same offsets as damaged, give them up there too"
	differenceAdvice = "a replica that lacks records, or differs from the majority, is copied again; if this " +
		"stays, see docs/reference/integrity.md#replicas-that-differ"
)

// doubtAlarms names the first ranges in which this node's replicas may differ from the others.
func (r *Reporter) doubtAlarms() (alarms []admin.Alarm) {
	var doubts []*partitionlog.Doubt
	for _, s := range r.Shards.Working() {
		doubts = append(doubts, s.Shared.Doubts()...)
	}
	for _, d := range doubts[:min(len(doubts), maxDamageAlarms)] {
		alarm, format := admin.AlarmOf(events.ReplicasDiffer, r.Node),
			"node %d and another replica have different records among the offsets %d to %d of %s-%d"
		if alarm.Advice = differenceAdvice; d.IsGivenUp {
			alarm.Advice = givenUpAdvice
			format = "node %d has given up the offsets %d to %d of %s-%d, and asks the other replicas for them"
		}
		alarms = append(alarms, alarm.For(fmt.Sprintf(format, r.Node, d.Base, d.Next-1, d.Topic, d.Partition))...)
	}
	return alarms
}
