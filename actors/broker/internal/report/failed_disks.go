package report

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/shard"
)

// unwellDisks returns a shard of each further disk that is offline or slow.
func (r *Reporter) unwellDisks() (disks []*shard.Shard) {
	if r.Shards == nil {
		return nil
	}
	for _, s := range slices.Concat(r.Shards.All(), r.Shards.Unopened()) {
		same := func(other *shard.Shard) bool { return other.Condition == s.Condition }
		if (s.Offline() != nil || s.Condition.Slow()) && !slices.ContainsFunc(disks, same) {
			disks = append(disks, s)
		}
	}
	return disks
}

func reasonOf(err error) string {
	if refused, is := errors.AsType[*datadir.RefusedError](err); is {
		return strings.Replace(err.Error(), refused.Error(), refused.Dir+" "+refused.Reason, 1)
	}
	return err.Error()
}

// diskAlarms lists the further disks that are offline or slow.
func (r *Reporter) diskAlarms() (alarms []admin.Alarm) {
	for _, s := range r.unwellDisks() {
		alarm := admin.AlarmOf(events.DiskOffline, r.Node)
		alarm.Key = fmt.Sprintf("%s%d%s", admin.OfflineDiskKey, r.Node, s.Disk)
		replicas, alone := r.replicasOn(s.Condition)
		switch err := s.Offline(); {
		case err == nil:
			alarm.Kind = events.DiskSlow
			alarm.Key = fmt.Sprintf("%sdisk-slow/%d%s", admin.ReportedKey, r.Node, s.Disk)
			alarm.Text = fmt.Sprintf("the disk %s of node %d is much slower than the others", s.Disk, r.Node)
			alarm.Advice = "see what else uses that disk, and whether it is failing; its leaders move away"
			alarms = append(alarms, alarm)
			continue
		case (errors.Is(err, shard.ErrReplaced) || s.FailedAlone) && replicas == 0:
			continue
		case s.FailedAlone:
			alarm.Key = fmt.Sprintf("%s%d%s", admin.OfflineDiskKey, r.Node, s.Path())
			alarm.Text = fmt.Sprintf("a shard of node %d cannot be opened: %s", r.Node, reasonOf(err))
			alarm.Advice = failedShardAdvice(s, r.Node, alone)
		case errors.Is(err, shard.ErrStalled):
			alarm.Text = fmt.Sprintf("the disk %s of node %d hangs", s.Disk, r.Node)
			alarm.Advice = "check that disk and the kernel's log; its replicas return if it answers in time"
		default:
			alarm.Text = fmt.Sprintf("the disk %s of node %d has failed: %s", s.Disk, r.Node, reasonOf(err))
			alarm.Advice = failedDiskAdvice(s.Disk, r.Node, replicas, alone)
		}
		if replicas > 0 {
			alarm.Consequences = []string{fmt.Sprintf("%d of the node's replicas are offline", replicas)}
		} else {
			alarm.Cost = admin.Attention
		}
		if alone > 0 {
			alarm.Cost = admin.Outage
		}
		alarms = append(alarms, alarm)
	}
	return alarms
}

func failedDiskAdvice(disk string, node int32, replicas, alone int) string {
	const back = "bring the disk back and restart the node"
	switch {
	case replicas == 0:
		return "no replica is on it; " + back + ", replace it, or take it out of data_dirs; see " +
			"docs/operate/disks.md#replace-a-disk"
	case alone > 0:
		return fmt.Sprintf("%s, or accept the loss of the partitions without another replica (%d) with "+
			"chronik-server disk give-up %d %s --force", back, alone, node, disk)
	}
	return fmt.Sprintf("%s; otherwise its replicas are replaced after reconciler.repair_after, or now with "+
		"chronik-server disk give-up %d %s", back, node, disk)
}

func failedShardAdvice(s *shard.Shard, node int32, alone int) string {
	const back = "restore the shard, or salvage it if it is there, and restart the node"
	giveUp := fmt.Sprintf("chronik-server disk give-up %d %s", node, s.Path())
	switch {
	case alone > 0:
		return fmt.Sprintf("%s; or accept the loss of the partitions without another replica (%d) with %s --force",
			back, alone, giveUp)
	case !s.FitsTwice:
		return "the disk lacks space for a second copy: " + back + "; or make space, and run " + giveUp
	}
	return "the node copies each replica again whose other replicas have a quorum; for the rest, " + back +
		", or run " + giveUp
}

// replicasOn counts the replicas on a disk, and those of them whose partitions have no other one.
func (r *Reporter) replicasOn(disk *shard.Condition) (replicas, alone int) {
	current := r.Current.Image()
	r.Table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if replica == nil || cmp.Or(replica.Shard(), r.Shards.Home()).Condition != disk {
				continue
			}
			replicas++
			if p, found := current.TopicByID(topic.ID).Partition(replica.Partition); found && len(p.Original()) == 1 {
				alone++
			}
		}
		return true
	})
	return replicas, alone
}
