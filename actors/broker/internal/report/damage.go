package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// maxDamageAlarms is how many damaged ranges of a node the status names.
	maxDamageAlarms = 10
	// The key of an alarm continues with <node>/<group>/<offset>, or with <node>/more for the unnamed ranges.
	damageKey = admin.ReportedKey + "damage/"

	repairAdvice = "the node repairs this from the other replicas, so keep them running, and check its disk; " +
		"if none has an intact copy, see chronik-server storage salvage in " +
		"docs/operate/troubleshooting.md#data-is-damaged"
	salvageAdvice = "the partition has no other replica; check the disk, and if the problem stays, restore a " +
		"backup, or stop the node and run chronik-server storage salvage"
)

// damagedRange is adjacent damage of one partition.
type damagedRange struct {
	first *partitionlog.Damage
	next  protocol.Offset
	alarm admin.Alarm
}

func (r *Reporter) damageAlarms() []admin.Alarm {
	return describeDamage(r.Node, r.Shards.Damage(), func(d *partitionlog.Damage) (admin.Cost, string) {
		p, found := r.Current.Image().TopicByID(d.TopicID).Partition(d.Partition)
		switch known := r.Leaders.Of(d.Group); {
		case !found || len(p.Brokers()) < 2:
			return admin.Outage, salvageAdvice
		case known.Ready && known.Node != r.Node:
			return admin.Degraded, repairAdvice
		}
		return admin.Outage, repairAdvice
	})
}

// describeDamage returns the alarms for the result of Shared.Damage, by cost and then by size.
func describeDamage(
	node int32, damage []*partitionlog.Damage, classify func(*partitionlog.Damage) (admin.Cost, string),
) (alarms []admin.Alarm) {
	var ranges []damagedRange
	for _, d := range damage {
		if n := len(ranges) - 1; n >= 0 && ranges[n].first.Group == d.Group && d.Base <= ranges[n].next {
			ranges[n].next = max(ranges[n].next, d.Next)
			continue
		}
		alarm := admin.AlarmOf(events.Damage, node)
		alarm.Cost, alarm.Advice = classify(d)
		ranges = append(ranges, damagedRange{d, d.Next, alarm})
	}
	slices.SortStableFunc(ranges, func(a, b damagedRange) int {
		return cmp.Or(slices.Index(admin.Costs, a.alarm.Cost)-slices.Index(admin.Costs, b.alarm.Cost),
			cmp.Compare(b.next-b.first.Base, a.next-a.first.Base))
	})
	for i, damaged := range ranges {
		alarm, d := damaged.alarm, damaged.first
		if i == maxDamageAlarms {
			alarm.Key = fmt.Sprintf("%s%d/more", damageKey, node)
			alarm.Text = fmt.Sprintf("the log of node %d names %d more of its damaged ranges", node, len(ranges)-i)
			return append(alarms, alarm)
		}
		alarm.Key = fmt.Sprintf("%s%d/%d/%d", damageKey, node, d.Group, d.Base)
		alarm.Text = fmt.Sprintf("node %d cannot serve offsets %d to %d of %s-%d: %v",
			node, d.Base, damaged.next-1, d.Topic, d.Partition, d.Err)
		alarms = append(alarms, alarm)
	}
	return alarms
}

// checkDamagedPeers returns an error while this node may have the only intact copy of a peer's batches.
func (r *Reporter) checkDamagedPeers(i *image.Image) error {
	var status admin.Status
	r.addPeerFindings(&status, i)
	for _, peer := range status.Peers {
		damaged := damagedGroups(peer)
		for topic := range i.Topics() {
			for _, p := range topic.Partitions {
				if damaged(p.Group) && slices.Contains(p.Brokers(), r.Node) && slices.Contains(p.Brokers(), peer.Node) {
					return fmt.Errorf("node %d has damaged records, and may need the copy on this node", peer.Node)
				}
			}
		}
	}
	return nil
}

// damagedGroups returns a function that reports whether a node's replica of a group may be damaged.
func damagedGroups(findings admin.Findings) func(wal.GroupID) bool {
	named, unnamed := map[wal.GroupID]bool{}, false
	for _, alarm := range findings.Alarms {
		if rest, is := strings.CutPrefix(alarm.Key, damageKey); is {
			var group wal.GroupID
			_, err := fmt.Sscanf(rest, "%d/%d/", new(int32), &group)
			named[group], unnamed = true, unnamed || err != nil
		}
	}
	return func(group wal.GroupID) bool { return unnamed || named[group] }
}
