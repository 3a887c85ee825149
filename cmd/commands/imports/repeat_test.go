package imports

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/protocol/batch"
)

func TestDeletedRecordsAndNewPartitionsAreCarriedOver(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a")
		m.from.put("a", 0, "k=0", "k=1")
		m.imports(Command{})
		m.from.cut("a", 1)
		m.imports(Command{})
		m.equal(m.to.records("a"), "1:k=1")

		m.from.put("a", 0, "k=2", "k=3")
		m.from.cut("a", 3)
		answers, err := m.from.admin.UpdatePartitions(m.from.ctx, 2, "a")
		m.from.must(err, answers.Error())
		m.imports(Command{})
		m.equal(m.to.records("a"), "3:k=3")
		logs, err := m.to.describeTopics(m.to.ctx, []string{"a"})
		m.to.must(err)
		m.equal(logs["a"].spans, "[{3 4 4} {0 0 0}]")
	})
}

func TestATopicThatCannotFollowIsNamedAndStopsNoOther(t *testing.T) {
	overwrite := func(m move) {
		m.to.put("a", 0, "mine=1")
		m.from.put("a", 0, "k=1", "k=2")
		m.from.cut("a", 2)
	}
	for name, test := range map[string]struct {
		change       func(m move)
		reason, left string
	}{
		"deleted": {func(m move) { m.from.remove("a") }, "has deleted", "0:k=0"},
		"created again": {func(m move) {
			m.from.remove("a")
			m.from.create("a")
			m.from.put("a", 0, "x=0", "x=1")
			m.from.cut("a", 1)
		}, "created it again", "0:k=0"},
		"written to": {overwrite, "has written", "0:k=0 1:mine=1"},
		"written to after a kill": {func(m move) {
			m.begin(Command{})
			m.to.set("a", image.CopyConfig)
			overwrite(m)
		}, "has written", "0:k=0 1:mine=1"},
		"copy cut":      {func(m move) { m.to.cut("a", 1) }, "has lost the records", ""},
		"copy replaced": {func(m move) { m.to.remove("a"); m.to.create("a"); overwrite(m) }, "no copy", "0:mine=1"},
	} {
		t.Run(name, func(t *testing.T) {
			testMove(t, func(m move) {
				m.from.create("a")
				m.from.create("b")
				m.from.put("a", 0, "k=0")
				m.imports(Command{})
				test.change(m)
				m.from.put("b", 0, "k=0")
				m.imports(Command{}, `"a"`, test.reason)
				m.equal(m.to.records("a"), test.left)
				m.equal(m.to.records("b"), "0:k=0")
				m.imports(Command{Except: []string{"a"}})
				m.to.remove("a")
				m.imports(Command{})
			})
		})
	}
}

// compactAway writes to a topic until compaction has removed the records that contain a text.
func (s side) compactAway(topic, text string) {
	s.t.Helper()
	for strings.Contains(s.records(topic), text) {
		time.Sleep(2 * time.Second)
		s.put(topic, 0, "tick=x")
	}
}

var eagerCompaction = []string{
	"cleanup.policy=compact", "delete.retention.ms=100", "segment.ms=100", "min.cleanable.dirty.ratio=0",
}

func TestAPurgedTombstoneFailsUntilTheKeyIsEqualAgain(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a", eagerCompaction...)
		m.from.put("a", 0, "p=old", "q=old", "r=old", "seen=old", "missed=1", "seen")
		m.imports(Command{})
		m.from.put("a", 0, "p=old", "p=new", "q=new", "r=new", "brief=1", "brief")
		r := m.begin(Command{})
		m.from.compactAway("a", "brief")
		keysInPasses := func() error { return r.compareKeys(m.to.ctx, r.Topics[0], topicPartition{"a", 0}, 0, 1) }
		m.to.must(keysInPasses()) // The source has replaced the keys beyond the end of the copy.
		m.imports(Command{})

		m.from.put("a", 0, "missed")
		m.from.compactAway("a", "missed")
		m.equal(errors.Is(keysInPasses(), rules.ErrDifferent), "true")
		for _, unchecked := range []bool{true, true, false} {
			m.imports(Command{Unchecked: unchecked}, "a-0", "offset 4", "tombstone")
		}
		m.equal(m.to.own("a")[policy], "compact")
		m.from.put("a", 0, "missed=2")
		m.imports(Command{})
	})
}

func TestACopyThatHasCompactedWhatTheSourceKeepsFails(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a", "segment.ms=100")
		m.from.put("a", time.Hour, "k=0", "k=1")
		m.imports(Command{})
		time.Sleep(time.Second)
		m.from.put("a", 0, "x=2")
		m.imports(Command{})
		m.to.set("a", eagerCompaction...)
		time.Sleep(10 * time.Second)
		m.equal(m.to.records("a"), "1:k=1 2:x=2")
		for range 2 {
			m.imports(Command{}, "the copy has none at offset 0")
		}
	})
}

func TestOnlyImportedOffsetsMoveBackOrAreDeleted(t *testing.T) {
	testMove(t, func(m move) {
		commit := func(s side, at int64, groups ...string) {
			offsets := kadm.Offsets{}
			offsets.AddOffset("a", 0, at, -1)
			for _, name := range groups {
				s.must(s.admin.CommitAllOffsets(s.ctx, name, offsets))
			}
		}
		groups := []string{"back", "deleted", "moved", "moved-deleted"}
		m.from.create("a")
		m.from.put("a", 0, "k=0", "k=1", "k=2")
		commit(m.from, 2, groups...)
		m.imports(Command{})
		commit(m.to, 3, "moved", "moved-deleted")
		commit(m.from, 1, "back", "moved")
		answers, err := m.from.admin.DeleteGroups(m.from.ctx, "deleted", "moved-deleted")
		m.from.must(err, answers.Error())
		m.contains(m.imports(Command{}), "Group moved: it is further")
		got := map[string]int64{}
		for name, answer := range m.to.admin.FetchManyOffsets(m.to.ctx, groups...) {
			m.to.must(m.to.fetchError(answer))
			got[name] = offsetIn(answer.Fetched, "a", 0).At
		}
		m.equal(got, "map[back:1 deleted:-1 moved:3 moved-deleted:3]")
	})
}

func TestAnOffsetBehindAnOpenTransactionIsNotCommitted(t *testing.T) {
	r := &run{}
	r.Topics = []*work{{Name: "a", parts: []part{{there: span{0, 5, 9}, compared: 5}}}}
	plan := r.planGroup("g", kadm.OffsetResponses{"a": {0: {Offset: kadm.Offset{Topic: "a", At: 7}}}}, nil)
	if plan.beyond != 1 || len(plan.commit) > 0 {
		t.Errorf("got %+v, want one offset beyond the copy", plan)
	}
}

func TestAnEmptyFetchAnswerIsNotTheEnd(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("orders")
		_, err := m.from.logReader(m.from.ctx, orders, 0, 1).Head()
		m.equal(err, "the cluster, topic orders: partition 0: nothing comes from offset 0 on")
		written, late := make(chan error, 1), []batch.Batch{copyAt(m.T, 0)}
		writer := clusterOf(m.T, m.from.broker)
		time.AfterFunc(time.Minute, func() { written <- writer.write(m.from.ctx, orders, late) })
		first, err := m.from.logReader(m.from.ctx, orders, 0, 1).Head()
		m.from.must(err, <-written)
		m.equal(first.Count(), "1")
	})
}

func TestCopiesAreContinuedWithoutStateButNotWithAnUnknownOne(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a")
		m.from.put("a", 0, "k=0")
		m.imports(Command{})
		m.begin(Command{})
		m.to.put(StateTopic, 0, `{"topic":"a"}={"version":2}`)
		m.imports(Command{}, StateTopic, "format 2")
		m.to.remove(StateTopic)
		m.from.put("a", 0, "k=1")
		m.imports(Command{})
		m.equal(m.to.records("a"), "0:k=0 1:k=1")
		m.equal(m.to.own("a"), "map[]")
	})
}

func TestANamedTopicThatBothClustersHaveDeletedIsNotSkipped(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a")
		m.from.create("b")
		m.imports(Command{})
		m.from.remove("a")
		m.to.remove("a")
		m.imports(Command{Topics: []string{"a", "b"}}, `"a"`, "has deleted")
		m.imports(Command{})
	})
}
