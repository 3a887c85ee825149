package report

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition/cleaner"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/storage/pace"
)

// The kinds of background work, as the label of chronik_backlog_growing names them.
const workSorting, workCompaction = "sorting", "compaction"

// backlogAlarms lists the growing backlogs of this node by the kind of work. The texts have no figures, so
// that they stay the same while the problem lasts.
func (r *Reporter) backlogAlarms() (sorting, compaction []admin.Alarm) {
	for _, s := range r.Shards.Working() {
		if status := s.Shared.Sorting(); status.Growing {
			cause, advice := explainSorting(status)
			sorting = append(sorting, r.backlogAlarm(workSorting, s.Path(), cause, advice))
		}
	}
	for _, b := range r.Compaction.Load() {
		if b.Growing {
			cause, advice := explainCompaction(b)
			compaction = append(compaction, r.backlogAlarm(workCompaction, b.Shard, cause, advice))
		}
	}
	return sorting, compaction
}

func (r *Reporter) backlogAlarm(work, shard, cause, advice string) admin.Alarm {
	alarm := admin.AlarmOf(events.Backlog, r.Node)
	alarm.Advice = advice + "; see docs/operate/troubleshooting.md#a-backlog-keeps-growing"
	return alarm.Saying(fmt.Sprintf("%s%s-backlog/%d/%s", admin.ReportedKey, work, r.Node, shard),
		fmt.Sprintf("node %d has a growing backlog of %s in %s: %s", r.Node, work, shard, cause))
}

func explainSorting(s pace.Status) (cause, advice string) {
	if s.Fixed && s.Rate > 0 && s.Done > s.Rate/2 {
		return "storage.sort_rate limits it", "raise that setting, or remove it"
	}
	return "the disk or the CPUs do not keep up with the producers", "add disks or nodes"
}

func explainCompaction(b cleaner.Backlog) (cause, advice string) {
	switch b.Cause {
	case cleaner.Limited:
		return "log.cleaner.io.max.bytes.per.second (log.compaction_rate) limits it",
			"raise that setting, or remove it"
	case cleaner.Blocked:
		return "an open transaction or a running backup holds back " + b.Log,
			"end the transaction, or wait for the backup"
	case cleaner.Failing:
		return fmt.Sprintf("the compaction of %s fails: %v", b.Log, b.Err), "check the disk and the node's log"
	case cleaner.Scarce:
		return "the disk is too full for a compaction", "free some space"
	case cleaner.Stuck:
		return "a compaction waits for the disk", "check the disk"
	}
	return "the cleaner does not keep up with the producers",
		"raise log.cleaner.threads if CPUs are idle, or add disks or nodes"
}
