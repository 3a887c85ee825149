package mirror

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

func TestOffsetsAreCappedAndNeverCopiedAfterTheSwitch(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.commit("readers", "orders", 1)
		b.expectOffset("readers", "orders", "1@-1")
		a.commit("readers", "orders", 9)
		b.expectOffset("readers", "orders", "2@-1")
		a.write("orders", "c")
		b.expectOffset("readers", "orders", "3@-1")
		a.commit("readers", "orders", 0)
		b.expectOffset("readers", "orders", "0@-1")
		_, err := a.admin.DeleteGroup(w.ctx, "readers")
		w.must(err)
		b.expectOffset("readers", "orders", "none")

		b.mirror("failover m --yes --as-is --no-fence")
		b.commit("readers", "orders", 1)
		a.commit("readers", "orders", 3)
		time.Sleep(15 * time.Second)
		w.must(same(b.offsetOf("readers", "orders"), "1@-1"))
	})
}

func TestAGroupWithMembersHereKeepsItsOffsets(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		member := b.client(kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
		records := w.poll(member)
		w.must(member.CommitRecords(w.ctx, records[0]))
		before := b.offsetOf("readers", "orders")
		a.commit("readers", "orders", 2)
		w.eventually(func() error { return mentions(b.status().Notes, "in use here", "readers") })
		w.must(same(b.offsetOf("readers", "orders"), before))
	})
}

func TestCopiedOffsetsDoNotExpire(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 1, func(n *testcluster.Node) {
			n.Config.Groups.OffsetsRetention, n.Config.Groups.RetentionCheckInterval = time.Minute, time.Second
		})
		a.create("orders", 1)
		a.write("orders", "a")
		a.commit("readers", "orders", 1)
		b.follow(a)
		w.must(same(b.offsetOf("readers", "orders"), "1@-1")) // A mirror is not current without its offsets.
		b.commit("local", "orders", 1)
		a.kill()
		time.Sleep(2 * time.Minute)
		w.must(same([]string{b.offsetOf("readers", "orders"), b.offsetOf("local", "orders")}, "[1@-1 none]"))
	})
}

func TestShareGroupsGoOnAtTheirStartOffset(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		request := &kmsg.AlterShareGroupOffsetsRequest{GroupID: "workers", Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
			{Topic: "orders", Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: 1}}},
		}}
		_, err := request.RequestWith(w.ctx, a.producer)
		w.must(err)
		b.mirror("promote m --yes")
		worker := b.client(kgo.ShareGroup("workers"), kgo.ConsumeTopics("orders"))
		w.eventually(func() error { return same(listed(w.poll(worker)), "1:b") })
	})
}
