package mirror

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// beginPromotion leaves a promotion under way that has sealed the source. Something must be holding it up.
func (c *cluster) beginPromotion() {
	c.t.Helper()
	interrupted, cancel := context.WithTimeout(c.ctx, 3*time.Second)
	defer cancel()
	_, err := c.tryWithin(interrupted, "promote m --yes --no-catch-up")
	c.must(mentions(err, "deadline"))
}

// meanwhile runs a promotion that an open transaction holds up until something else has happened.
func (c *cluster) meanwhile(source *cluster, happen func()) (output string) {
	open, ended := source.begin("open", "orders", "c"), make(chan string, 1)
	go func() { ended <- fmt.Sprintln(c.try("promote m --yes")) }()
	time.Sleep(3 * time.Second)
	happen()
	c.must(open.EndTransaction(c.ctx, kgo.TryCommit))
	return <-ended
}

func TestPromoteDoesNotTakeAFailoverForComplete(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		w.must(mentions(b.meanwhile(a, func() { b.mirror("failover m --yes --as-is --no-fence") }), "may be missing"))
		b.refuses("promote m --yes", "mirror failover has made orders writable")
	})
}

func TestPromoteOfAllFailsIfTheSourceHasGotAnotherTopic(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		w.must(mentions(b.meanwhile(a, func() { a.create("late", 1) }), "has created late meanwhile"))
		a.write("late", "l")
		b.mirror("promote m --yes")
		b.expect("late", "0:l")
	})
}

func TestAMirrorDoesNotEndWithoutATopicThatItCannotCopy(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		b.create("both", 1)
		b.write("both", "own")
		a.create("both", 1)
		a.write("both", "theirs")
		b.expectProblem("another topic of that name")
		b.refuses("promote m --yes", "cannot copy both")
		b.mirror("promote m orders --yes")
		time.Sleep(15 * time.Second)
		b.expectProblem("another topic of that name")
		a.delete("both")
		w.eventually(func() error { return same(b.status().Settings.Ended, "true") })
	})
}

func TestAPauseLeavesNoSourceSealed(t *testing.T) {
	for _, pause := range []string{"pause m", "pause m orders"} {
		t.Run(pause, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.pair()
				a.begin("open", "orders", "c")
				b.beginPromotion()
				a.expectSealed("orders")
				a.kill()
				b.mirror("resume m")
				b.mirror(pause)
				time.Sleep(time.Minute) // The round that was running ends.
				w.must(a.Start())
				a.write("orders", "d")
			})
		})
	}
}

func TestAPromotionWaitsForOffsetsInATransaction(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair("orders")
		a.create("output", 1)
		a.commit("readers", "orders", 1)
		b.expectOffset("readers", "orders", "1@-1")
		open := a.begin("open", "output", "o")
		id, epoch, err := open.ProducerID(w.ctx)
		w.must(err)
		_, err = (&kmsg.AddOffsetsToTxnRequest{
			TransactionalID: "open", ProducerID: id, ProducerEpoch: epoch, Group: "readers",
		}).RequestWith(w.ctx, open)
		w.must(err)
		commit := kmsg.NewPtrTxnOffsetCommitRequest()
		commit.TransactionalID, commit.ProducerID, commit.ProducerEpoch, commit.Group = "open", id, epoch, "readers"
		details, err := a.admin.ListTopics(w.ctx, "orders")
		w.must(err)
		commit.Topics = []kmsg.TxnOffsetCommitRequestTopic{{
			Topic: "orders", TopicID: details["orders"].ID,
			Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 2, LeaderEpoch: -1}},
		}}
		committed, err := commit.RequestWith(w.ctx, open)
		w.must(err)
		w.must(same(committed.Topics[0].Partitions[0].ErrorCode, "0"))

		b.refuses("promote m --yes --timeout 5s", "group readers has an offset of orders-0 in an open transaction")
		w.must(same(b.offsetOf("readers", "orders"), "1@-1"))
		w.must(open.EndTransaction(w.ctx, kgo.TryCommit))
		b.mirror("promote m --yes")
		w.must(same(b.offsetOf("readers", "orders"), "2@-1"))
	})
}

func TestAFailoverAfterAPromotionWarnsOfNoLoss(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.pair()
		b.mirror("promote m --yes")
		w.must(same(b.mirror("failover m --yes --as-is --no-fence"),
			"A promotion has made 1 topic writable with all records of the source. Nothing is missing.\n"))
	})
}

func TestAPromotionWaitsForAGroupWithStaleOffsets(t *testing.T) {
	for _, stops := range []bool{true, false} {
		t.Run(fmt.Sprint("its member stops: ", stops), func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.pair()
				member := b.client(kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
				w.poll(member)
				a.commit("readers", "orders", 2)
				b.refuses("promote m --dry-run", "members here: readers", "--allow-stale-groups")
				command, want := b.offered("promote m --yes --timeout 20s", "--allow-stale-groups"), "none"
				if stops {
					time.AfterFunc(10*time.Second, member.Close)
					command, want = "promote m --yes", "2@-1"
				}
				b.mirror(command)
				w.must(same(b.offsetOf("readers", "orders"), want))
			})
		})
	}
}

func TestASealEndsTheSessionsOfTheGroupsOfItsTopics(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pairWithPayments()
		members := map[string]*kgo.Client{}
		for group, topics := range map[string][]string{"moves": {"orders"}, "stays": {"orders", "payments"}} {
			members[group] = a.client(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topics...), kgo.DisableAutoCommit(),
				kgo.SessionTimeout(20*time.Minute), kgo.HeartbeatInterval(10*time.Minute))
			w.poll(members[group])
		}
		b.mirror("promote m orders --yes")
		listed, err := a.admin.ListGroups(w.ctx)
		w.must(err)
		w.must(same([]string{listed["moves"].State, listed["stays"].State}, "[Empty Stable]"))
	})
}

func TestAfterAWholePromotionTheSourceRefusesNewTopicsOfTheMirror(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair("ord* --except orders-local*")
		a.create("orders-2", 1)
		w.eventually(func() error { return same(len(b.status().Topics), "2") })
		b.mirror("promote m orders-2 --yes")
		a.create("orders-3", 1)
		w.eventually(func() error { return same(len(b.status().Topics), "3") })
		b.mirror("promote m --yes")
		w.must(mentions(a.tryCreate("orders-4"), "POLICY_VIOLATION"))
		a.create("orders-local", 1)
		a.create("other", 1)
		a.mirror("reverse m orders --yes --from " + b.seeds())
		a.create("orders-4", 1)
	})
}
