package groupactor

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// recreated is a group whose topic is deleted and made again.
type recreated struct {
	*core
	*cluster
	now time.Time
}

func newRecreated(t *testing.T) *recreated {
	r := &recreated{newTestCore(t, time.Unix(1000, 0)), newCluster(t), time.Unix(1000, 0)}
	rules := *settings
	rules.Image = func() *image.Image { return r.image }
	r.settings = &rules
	return r
}

// commit gives an offset for a topic of some id to the log, and returns the write.
func (r *recreated) commit(topic records.TopicID, offset int64) write {
	r.t.Helper()
	commit := commitOf(offset, "")
	commit.Items[0].TopicID = topic
	r.ask(r.now, classic.Client{}, commit, 1)
	_, writes := r.take()
	if len(writes) != 1 {
		r.t.Fatalf("got %d writes, want one", len(writes))
	}
	return writes[0]
}

func (r *recreated) committed(one write) {
	r.written(r.now, Written{Token: one.token, Code: protocol.None})
	r.take()
}

func (r *recreated) mustHave(want int64) {
	r.t.Helper()
	if got := offsetOf(r.core); got != want {
		r.t.Errorf("got offset %d, want %d", got, want)
	}
}

// TestTopicThatIsMadeAgainHasNoOffsets although nobody has removed those of the old one: the node that was to
// do so was killed, or read the log just then.
func TestTopicThatIsMadeAgainHasNoOffsets(t *testing.T) {
	r := newRecreated(t)
	old := r.create("orders", 3)
	r.committed(r.commit(old, 7))
	r.mustHave(7)
	r.removeTopic("orders")
	next := r.create("orders", 3)
	r.mustHave(-1)
	if all := r.fetch(Fetch{All: true}); len(all) != 0 {
		t.Errorf("got %+v, want nothing", all)
	}
	r.committed(r.commit(next, 1))
	r.mustHave(1)
}

// Records of older versions do not say which topic they are for.
func TestOffsetsWithoutATopicIDCount(t *testing.T) {
	r := newRecreated(t)
	r.create("orders", 3)
	r.committed(r.commit(records.TopicID{}, 7))
	r.mustHave(7)
}

// TestForgettingATopicLeavesItsSuccessorAlone: a client can be quicker than the news that the old topic is
// gone.
func TestForgettingATopicLeavesItsSuccessorAlone(t *testing.T) {
	r := newRecreated(t)
	r.committed(r.commit(r.create("orders", 3), 7))
	r.removeTopic("orders")
	under := r.commit(r.create("orders", 3), 1)
	r.forget([]string{"orders"})
	if _, writes := r.take(); len(writes) > 0 {
		t.Errorf("got %d writes, want no tombstone behind the new offset", len(writes))
	}
	r.committed(under)
	r.forget([]string{"orders"})
	r.mustHave(1)
	r.removeTopic("orders")
	r.forget([]string{"orders"})
	if _, writes := r.take(); len(writes) != 1 || len(writes[0].records) != 1 {
		t.Errorf("got %+v, want a tombstone", writes)
	}
	if partitions := r.offsets.Partitions(nil); len(partitions) != 1 || partitions[0] != (offsets.TopicPartition{Topic: "orders", Partition: 2}) {
		t.Errorf("got %v before it is committed, want the offset", partitions)
	}
}
