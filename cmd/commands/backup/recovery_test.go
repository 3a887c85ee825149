package backup

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/actors/partition"
)

func (c *cluster) createOn(topic string, nodes []int32, configs ...string) {
	c.t.Helper()
	create := kmsg.CreateTopicsRequestTopic{
		Topic: topic, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: nodes}},
	}
	for _, one := range configs {
		key, value, _ := strings.Cut(one, "=")
		create.Configs = append(create.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, create)
	response, err := request.RequestWith(c.ctx, c.client)
	c.must(err)
	c.must(kerr.ErrorForCode(response.Topics[0].ErrorCode))
}

// loseRecords backs up the records 0 to 19 of the topic orders, and then recovers its partition from a replica
// that has only those below kept. With 0 there is no such replica. It returns the name of the backup.
func (c *cluster) loseRecords(kept int64, configs ...string) string {
	c.t.Helper()
	replicas, lost := []int32{5, 4, 3}, []int32{4, 5}
	if kept == 0 {
		replicas, lost = []int32{5}, []int32{5}
	}
	c.createOn("orders", replicas, configs...)
	c.write("orders", 0, 0, 10)
	time.Sleep(3 * time.Second)
	if kept > 0 {
		c.Kill(3)
	}
	c.write("orders", 0, 10, 20)
	time.Sleep(15 * time.Second)
	before := c.backup().Name
	c.Kill(lost...)
	if kept > 0 {
		c.Restart(3)
	}
	c.until("the nodes are removed", func() bool {
		time.Sleep(time.Second)
		lost = slices.DeleteFunc(lost, func(node int32) bool {
			changed, err := c.node().Change(c.ctx, admin.RemoveNode{ID: node, Force: true, SilenceMs: 10_000})
			return err == nil && !changed.UnderWay
		})
		return len(lost) == 0
	})
	return before
}

func TestBackupsAndRestoresCrossTheOffsetsThatARecoverySkips(t *testing.T) {
	if testing.Short() {
		t.Skip("each case runs five nodes")
	}
	for name, configs := range map[string][]string{
		"plain": nil, "compacted": {compacted}, "tiered": {tiered}, "only in the bucket": {tiered, "local.retention.ms=1"},
	} {
		for _, kept := range []int64{0, 10} {
			t.Run(fmt.Sprint(name, " with ", kept, " records"), func(t *testing.T) {
				virtual(t, func(t *testing.T) { crossesSkippedOffsets(t, kept, configs) })
			})
		}
	}
}

func crossesSkippedOffsets(t *testing.T, kept int64, configs []string) {
	old := start(t, t.TempDir(), 5, shortGrace)
	old.asked = 1
	before := old.loseRecords(kept, configs...)
	next := kept + partition.SkippedOffsets
	skipped, whole := jobs.Range{Start: kept, End: next}, fmt.Sprint("0 to ", next+10)
	readsAll := func(c *cluster, topic string, first int64) { // first is the offset of the first new record.
		t.Helper()
		c.write(topic, 0, first, first+1)
		if byRestore := (jobs.Range{Start: next + 10, End: first}); kept == 0 {
			c.reads(topic, 0, next, first+1, byRestore)
		} else {
			c.reads(topic, 0, 0, first+1, skipped, byRestore)
		}
	}

	time.Sleep(5 * time.Second)
	old.backup() // The partition ends with the skip.
	has(t, old.restoreTopic(Restore{As: "idle"}, "orders"), "idle", 0, fmt.Sprint("0 to ", next))
	old.write("idle", 0, next, next+1)

	old.write("orders", 0, next, next+5)
	time.Sleep(5 * time.Second)
	old.backup()
	old.write("orders", 0, next+5, next+10)
	old.commit("billing", "orders", 0, next+2)
	old.backup()
	has(t, result[jobs.Report](old, &Backup{Action: "verify"}), "orders", 0, whole)

	report := old.restoreTopic(Restore{As: "copy"}, "orders")
	has(t, report, "copy", 0, whole)
	says(t, strings.Join(report.Notes, "\n"), "lost their quorum after backup "+before)
	readsAll(old, "copy", next+10)
	has(t, old.restoreTopic(Restore{As: "lost", Backup: before}, "orders"), "lost", 0, "0 to 20")
	old.reads("lost", 0, 0, 20)

	old.Kill()
	c := start(t, old.bucket, 1)
	has(t, c.restore(), "orders", 0, whole)
	readsAll(c, "orders", next+10+gap)
	c.isAt("billing", "orders", 0, next+2)
}
