package report

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/storage/scrubber"
)

// maxScrubRanges is how many damaged ranges a ScrubReport names.
const maxScrubRanges = 10

func scrubStatus(s scrubber.Status) *admin.ScrubStatus {
	return &admin.ScrubStatus{
		LastPass: s.LastFull, Pass: s.Pass, Ended: s.Ended, Percent: s.Percent, Overdue: s.Overdue,
		TooSlow: s.TooSlow,
	}
}

// Scrub describes the scrubbers of this node, and all damage that the node knows of.
func (r *Reporter) Scrub() admin.ScrubReport {
	status := r.Shards.ScrubStatus() // It is read first, so the damage includes that of an ended pass.
	damage := r.Shards.Damage()
	report := admin.ScrubReport{
		ScrubStatus: *scrubStatus(status), Checking: status.Checking, DamagedRanges: len(damage),
		Problems: []string{},
	}
	for _, s := range r.Shards.Working() {
		report.RepairProgress += s.Shared.RepairProgress()
		report.Checking = report.Checking || len(s.Shared.Uncompared()) > 0
	}
	for _, d := range damage[:min(len(damage), maxScrubRanges)] {
		report.Problems = append(report.Problems, fmt.Sprintf("node %d has damage at offsets %d to %d of %s-%d: %v",
			r.Node, d.Base, d.Next-1, d.Topic, d.Partition, d.Err))
	}
	if more := len(damage) - maxScrubRanges; more > 0 {
		report.Problems = append(report.Problems, fmt.Sprintf("the log of node %d names %d more", r.Node, more))
	}
	for _, alarm := range append(r.scrubAlarms(status), r.doubtAlarms()...) {
		report.Problems = append(report.Problems, alarm.Text)
	}
	return report
}

func (r *Reporter) scrubAlarms(status scrubber.Status) (alarms []admin.Alarm) {
	for _, text := range status.Damaged {
		alarms = append(alarms, admin.AlarmOf(events.DamagedFile, r.Node).For(
			fmt.Sprintf("node %d cannot repair a damaged file: %s", r.Node, text))...)
	}
	for _, text := range status.Unread {
		alarms = append(alarms, admin.AlarmOf(events.Unscrubbed, r.Node).For(
			fmt.Sprintf("node %d cannot scrub all of its data: %s", r.Node, text))...)
	}
	return alarms
}

// addScrubs gives the nodes the status of their scrubbers, as far as they have reported it.
func (r *Reporter) addScrubs(nodes map[int32]*admin.NodeStatus) {
	if own := nodes[r.Node]; own != nil {
		own.Scrub = scrubStatus(r.Shards.ScrubStatus())
	}
	if r.Peers == nil {
		return
	}
	for _, peer := range r.linked() {
		if node := nodes[peer.Node]; node != nil {
			node.Scrub = r.exchange.findingsOf(peer).Scrub
		}
	}
}
