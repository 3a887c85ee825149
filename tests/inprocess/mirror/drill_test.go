package mirror

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

func TestADrillLeavesProductionAloneAndIsDiscarded(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 3)
		a.create("orders", 2)
		a.create("other", 1)
		a.write("orders", "a", "b")
		a.commit("readers", "orders", 1)
		b.follow(a)
		b.commit("analysts", "orders", 2)
		for round, want := range []string{"0:a 1:b 2:c", "0:a 1:b 2:c 3:c", "0:a 1:b 2:c 3:c 4:c"} {
			w.must(mentions(b.mirror("failover m orders --drill --yes"), "A drill has begun with 1 topic"))
			a.write("orders", "c")
			a.write("other", "o")
			b.write("orders", "x", "y")
			b.begin(fmt.Sprint("abandoned", round), "orders", "z")
			for _, group := range []string{"readers", "analysts", "trial"} {
				b.commit(group, "orders", int64(round+4))
			}
			time.Sleep(time.Minute)
			w.must(mentions(b.mirror("status --wait 1m"), "is current", "in a drill"))
			b.refuses("failover m --yes", "run mirror discard first")
			b.refuses("remove m --yes --as-is", "`chronik-server mirror discard m --yes`")
			b.refuses("promote m --yes", "run mirror discard first")
			a.refuses("reverse m --yes --without acls,users --from "+b.seeds(), "in a drill there")

			w.must(mentions(b.mirror("discard m --yes"), "goes on with orders"))
			b.expect("orders", want)
			b.mirror("status --wait 1m")
			got := []string{b.offsetOf("readers", "orders"), b.offsetOf("analysts", "orders"), b.offsetOf("trial", "orders")}
			w.must(same(got, "[1@-1 2@-1 none]"))
		}
		w.must(mentions(b.mirror("discard m --yes"), "No such topic"))
		b.mirror("verify m")

		// The epochs still tell a consumer of the source that it has missed nothing.
		consumer := b.client(kgo.ConsumeTopics("orders"))
		w.must(same(len(w.poll(consumer)), "5"))
		b.mirror("promote m --yes")
		b.write("orders", "d")
		b.restart()
		time.Sleep(10 * time.Second)
		w.must(same(listed(w.poll(consumer)), "5:d"))
	})
}

func TestADrillIsDiscardedWithoutTheSource(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.commit("readers", "orders", 1)
		b.awaitCut()
		b.expectOffset("readers", "orders", "1@-1")
		b.mirror("failover m --drill --yes")
		b.write("orders", "x")
		b.commit("readers", "orders", 3)
		a.kill()
		b.restart()
		b.mirror("discard m --yes")
		b.mirror("failover m --yes")
		b.write("orders", "c")
		b.expect("orders", "0:a 1:b 2:c")
		b.expectOffset("readers", "orders", "1@-1")
	})
}

func TestADrillKeepsWhatItsDiscardNeeds(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.pair()
		b.mirror("failover m --drill --yes")
		var offsets kadm.Offsets
		offsets.AddOffset("orders", 0, 2, -1)
		deleted, err := b.admin.DeleteRecords(w.ctx, offsets)
		w.must(err)
		w.must(mentions(deleted.Error(), kerr.PolicyViolation.Message))
		added, err := b.admin.UpdatePartitions(w.ctx, 2, "orders")
		w.must(err)
		w.must(mentions(added.Error(), kerr.PolicyViolation.Message))
		w.must(mentions(topics.Configure(w.ctx, b.producer, "orders", "retention.ms", "1"), "POLICY_VIOLATION"))
		// A source of an older release knows no drills, and must not take the topic for promoted.
		w.must(mentions(b.config("orders", image.CopyConfig), `"phase":"following"`))
		b.refuses("failover m --drill --fence --yes", "takes no --fence")

		member := b.client(kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("trial"))
		w.must(member.CommitRecords(w.ctx, member.PollFetches(w.ctx).Records()...))
		b.refuses("discard m --yes", "stop the consumers of the drill", "trial")
		member.Close()
		b.mirror("discard m --yes")
		w.must(same(b.offsetOf("trial", "orders"), "none"))
	})
}

func TestACopyComparesItsLastBatchAfterADrill(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		source := a.Nodes[0]
		w.must(source.Stop())
		saved := source.Disk.DurableClone()
		w.must(source.Start())
		a.write("orders", "c")
		b.expect("orders", "0:a 1:b 2:c")
		b.mirror("failover m --drill --yes")
		b.write("orders", "x")
		w.must(source.Stop())
		source.Disk = saved
		w.must(source.Start())
		a.write("orders", "other", "more")
		b.mirror("discard m --yes")
		w.eventually(func() error { return same(b.status().State, string(api.Failed)) })
	})
}

func TestADiscardTakesBackAGroupThatHadJoinedBeforeTheDrill(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.commit("readers", "orders", 0)
		b.expectOffset("readers", "orders", "0@-1")
		member := b.client(kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("readers"), kgo.DisableAutoCommit())
		records := member.PollFetches(w.ctx).Records()
		b.mirror("failover m --drill --yes")
		w.must(member.CommitRecords(w.ctx, records...))
		member.Close()
		a.kill()
		b.mirror("discard m --yes")
		w.must(same(b.offsetOf("readers", "orders"), "0@-1"))
	})
}

func TestADiscardTakesBackOffsetsInTopicsThatWentOnFollowing(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.create("results", 1)
		a.commit("job", "orders", 0)
		a.commit("other", "orders", 0)
		b.expectOffset("job", "orders", "0@-1")
		b.expectOffset("other", "orders", "0@-1")
		b.mirror("status --wait 1m")
		b.mirror("failover m results --drill --yes")
		b.write("results", "A", "B")
		b.commit("job", "orders", 2)
		a.commit("other", "orders", 1)
		b.expectOffset("other", "orders", "1@-1")
		a.kill()
		b.mirror("discard m --yes")
		w.must(same([]string{b.offsetOf("job", "orders"), b.offsetOf("other", "orders")}, "[0@-1 1@-1]"))
	})
}

func TestAPausedTopicHasNoDrill(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.pair()
		b.mirror("pause m orders")
		b.refuses("failover m --drill --yes", "a topic is paused")
	})
}

func TestEveryReplicaKeepsItsLogAtADiscard(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 3)
		a.create("orders", 1)
		a.write("orders", "a", "b")
		b.follow(a)
		for _, n := range b.Nodes {
			b.mirror("failover m --drill --yes")
			b.write("orders", "x")
			b.mirror("discard m --yes")
			w.must(n.Kill())
			b.expect("orders", "0:a 1:b")
			w.must(n.Start())
			b.mirror("status --wait 1m")
			time.Sleep(10 * time.Second)
		}
	})
}

func TestVerifyCallsNoTopicOfADrillEqual(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pairWithPayments()
		b.mirror("failover m orders --drill --yes")
		a.write("orders", "c")
		b.write("orders", "x")
		b.refuses("verify m orders", "in a drill")
		b.refuses("verify m", "in a drill", "1 of 2 partitions")
		b.mirror("verify m payments")
		b.mirror("discard m --yes")
		b.expect("orders", "0:a 1:b 2:c")
		b.mirror("pause m payments")
		b.mirror("failover m orders --yes --as-is --no-fence")
		w.must(mentions(b.mirror("verify m"), "the same 6 records", "later records were not compared: orders, payments."))
	})
}
