package mirror

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// setStart sets the start offset of a share group in partition 0.
func (c *cluster) setStart(group, topic string, offset int64) {
	c.t.Helper()
	request := &kmsg.AlterShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{
		{Topic: topic, Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: offset}}},
	}}
	c.eventually(func() error { // The coordinator may still be loading.
		response, err := request.RequestWith(c.ctx, c.producer)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.ErrorCode)
	})
	c.must(same(c.startOf(group, topic), fmt.Sprint(offset)))
}

// startOf returns the start offset of a share group in partition 0, or -1.
func (c *cluster) startOf(group, topic string) int64 {
	c.t.Helper()
	request := &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{
		GroupID: group,
		Topics:  []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{{Topic: topic, Partitions: []int32{0}}},
	}}}
	response, err := request.RequestWith(c.ctx, c.producer)
	c.must(err)
	c.must(kerr.ErrorForCode(response.Groups[0].ErrorCode))
	return response.Groups[0].Topics[0].Partitions[0].StartOffset
}

// join returns a member of a group that has committed all records of a topic.
func (c *cluster) join(group, topic string) *kgo.Client {
	c.t.Helper()
	member := c.client(kgo.ConsumeTopics(topic), kgo.ConsumerGroup(group), kgo.DisableAutoCommit())
	c.must(member.CommitRecords(c.ctx, member.PollFetches(c.ctx).Records()...))
	return member
}

// pairWithPayments is pair with a second topic, which has three records.
func (w *world) pairWithPayments() (a, b *cluster) {
	a, b = w.pair()
	a.create("payments", 1)
	a.write("payments", "p", "q", "r")
	b.expect("payments", "0:p 1:q 2:r")
	b.mirror("status --wait 1m")
	return a, b
}

func TestADiscardLeavesNoOffsetOfTheDrill(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pairWithPayments()
		a.commit("job", "orders", 1)
		b.expectOffset("job", "orders", "1@-1")
		for _, topic := range []string{"orders", "payments"} {
			b.commit("analysts", topic, 1)
		}
		b.mirror("failover m orders --drill --yes")
		a.create("later", 1)
		a.write("later", "l", "m", "n")
		b.expect("later", "0:l 1:m 2:n")
		b.write("orders", "x")
		groups, topics := []string{"job", "analysts", "trial"}, []string{"orders", "payments", "later"}
		for _, group := range groups {
			for _, topic := range topics {
				b.commit(group, topic, 3)
			}
		}
		a.kill()
		b.mirror("discard m --yes")
		var got []string
		for _, group := range groups {
			for _, topic := range topics {
				got = append(got, b.offsetOf(group, topic))
			}
		}
		w.must(same(got, "[1@-1 none none 1@-1 1@-1 none none none none]"))
	})
}

func TestADiscardTakesBackShareGroups(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pairWithPayments()
		a.setStart("workers", "payments", 1)
		w.eventually(func() error { return same(b.startOf("workers", "payments"), "1") })
		b.mirror("failover m orders --drill --yes")
		b.setStart("workers", "payments", 3)
		b.setStart("trial", "payments", 3)
		b.setStart("trial", "orders", 2)
		b.mirror("discard m --yes")
		got := []int64{b.startOf("workers", "payments"), b.startOf("trial", "payments"), b.startOf("trial", "orders")}
		w.must(same(got, "[1 -1 -1]"))
	})
}

func TestADrillThatGrowsAndShrinksLeavesNoOffset(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.pairWithPayments()
		b.commit("analysts", "orders", 1)
		b.commit("analysts", "payments", 1)
		b.mirror("failover m orders --drill --yes")
		b.commit("analysts", "payments", 2)
		b.commit("trial", "payments", 2)
		b.mirror("failover m payments --drill --yes")
		b.mirror("discard m orders --yes")
		b.commit("analysts", "orders", 2)
		b.commit("trial", "orders", 2)
		b.mirror("discard m --yes")
		for _, topic := range []string{"orders", "payments"} {
			w.must(same([]string{b.offsetOf("analysts", topic), b.offsetOf("trial", topic)}, "[1@-1 none]"))
		}

		b.commit("analysts", "orders", 2) // The next drill knows nothing of this one.
		b.mirror("failover m payments --drill --yes")
		b.mirror("discard m --yes")
		w.must(same(b.offsetOf("analysts", "orders"), "2@-1"))
	})
}

func TestNoTopicIsSwitchedWithTheOffsetsOfADrill(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.pairWithPayments()
		b.mirror("failover m orders --drill --yes")
		b.refuses("failover m payments --yes", "run mirror discard first")
		b.refuses("promote m payments --yes", "run mirror discard first")
	})
}

func TestOnlyReadersFromBeforeTheDrillRunThroughItsDiscard(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pairWithPayments()
		b.commit("idle", "orders", 0)
		dashboard := b.join("dashboard", "payments")
		audit := b.join("audit", "orders")
		b.mirror("failover m orders --drill --yes")
		a.write("payments", "s")
		w.must(dashboard.CommitRecords(w.ctx, dashboard.PollFetches(w.ctx).Records()...))
		for group, topic := range map[string]string{"idle": "orders", "trial": "payments"} {
			member := b.join(group, topic)
			b.refuses("discard m --yes", "these groups have members: "+group)
			member.Close()
		}
		b.write("orders", "x")
		w.must(audit.CommitRecords(w.ctx, audit.PollFetches(w.ctx).Records()...))
		b.refuses("discard m --yes", "these groups have members: audit")
		audit.Close()
		w.must(mentions(b.mirror("discard m --yes"), "keep their offsets: dashboard."))
		w.must(mentions(b.offsetOf("dashboard", "payments"), "4@"))
		w.must(same([]string{b.offsetOf("audit", "orders"), b.offsetOf("idle", "orders")}, "[2@-1 0@-1]"))
	})
}

func TestShareGroupsGoBackWithAConsistentDrillAndItsDiscard(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 3)
		a.create("orders", 1)
		a.write("orders", "a", "b")
		a.setStart("workers", "orders", 1)
		b.follow(a, "--cuts")
		b.awaitCut()
		a.kill()
		b.mirror("failover m --consistent --drill --yes")
		b.write("orders", "x")
		b.setStart("workers", "orders", 3)
		b.mirror("discard m --yes")
		b.mirror("failover m --abandon-source --yes")
		w.eventually(func() error { return same(b.startOf("workers", "orders"), "1") })
	})
}
