package replicamanager

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
)

func TestLeadersAreLearnedThroughAThirdNode(t *testing.T) {
	w, id := newWorld(t), image.TopicID{9}
	w.apply(topicOf("a", id, 2, 1, 3))
	w.begin(true)
	w.down[2], w.view.Nodes = true, []health.Node{{ID: 2, Reach: health.Indirect, Via: 3}}
	w.manager.Tell(health.Changed{After: &w.view})
	if sent := w.links[3].All(); len(sent) != 2 || sent[0].(link.Notice).Service != link.ServiceRelay {
		t.Fatalf("the third node got %+v, want a full sync and a request for one", sent)
	}
	group := w.partition(id).Group
	leads := announcement{changes: []leadershipChange{{group, 4, true, []int32{2, 3}, nil}}}
	w.manager.Tell(link.Relayed{Noticed: link.Noticed{From: 2, Body: leads.encode()}, Via: 3})
	w.lead(id, 0, 4, false) // The local replica has lost contact.
	w.manager.Tell(AwaitLeaders{Topics: []image.TopicID{id}, ReplyTo: w.caller.Address})
	got := w.leaders.Newest(group, w.table.LookupID(id, 0), self)
	if answers := w.caller.All(); got.Node != 2 || len(got.InSync) != 2 || len(answers) != 1 {
		t.Fatalf("got the leadership %+v and the answers %v", got, answers)
	}
	w.down[2] = false
	w.hear(2, leads)
	if sent := w.announced(2); len(sent) != 1 || !sent[0].ask {
		t.Errorf("got %+v after a change of the path, want a request for a full sync", sent)
	}
}
