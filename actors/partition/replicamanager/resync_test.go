package replicamanager

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
)

func TestLostImageIsFoundAtTheNext(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	w.apply(topicOf("a", topic(1), 1))
	w.change(topicOf("b", topic(2), 1))
	if len(w.raft.specs) != 2 {
		t.Errorf("got %d groups, want those of both topics", len(w.raft.specs))
	}
}

func TestLostEventsOfAGroupAreFoundInItsStatus(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	w.change(topicOf("a", topic(1), 1))
	replica, status := w.table.Lookup("a", 0), new(group.Status)
	replica.Waiters.Tell(raftactor.Started{Status: status})
	w.lead(topic(1), image.ReplicaID(replica.ID), 0, true)
	for _, offline := range []*raftactor.Offline{{}, nil} {
		status.SetOffline(offline)
		w.clock.Advance(3 * time.Second)
		if leader := w.leaders.Of(replica.Group); leader.Ready || replica.Offline() != (offline != nil) {
			t.Errorf("got %+v and offline %t, want no leader and %v", leader, replica.Offline(), offline)
		}
	}
}
