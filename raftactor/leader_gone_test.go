package raftactor

import (
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
)

func heartbeatOf(from, to int, term uint64) []*raftpb.Message {
	return []*raftpb.Message{{
		Type: raftpb.MsgHeartbeat.Enum(), From: new(uint64(from + 1)), To: new(uint64(to + 1)), Term: &term,
	}}
}

// A leader hears of its successor, and in the same turn that the successor's node is down.
func TestDeposedLeaderFollowsNobodyWhoIsDown(t *testing.T) {
	for _, sameTurn := range []bool{false, true} {
		p := newPeers(t)
		old := p.leader()
		next, third := (old+1)%3, (old+2)%3
		p.mustPropose(old, "a")
		p.Advance(3 * time.Second)
		p.cut[next], p.cut[third] = true, true
		p.cores[old].Tell(group.Step{Messages: heartbeatOf(next, old, p.status(old).Term+1)})
		if !sameTurn {
			p.Run()
		}
		p.cores[old].Tell(group.NodeChanged{Node: int32(next + 1)})
		p.Run()
		p.Advance(time.Minute)
		if s := p.status(old); s.Leader != 0 {
			t.Errorf("same turn %v: a minute later it follows %d, whose node is down; awake %v", sameTurn, s.Leader, s.Awake)
		}
	}
}

// The last heartbeat of a leader is read from its socket after the link to it was reported down.
func TestHeartbeatAfterDownMakesNoLeader(t *testing.T) {
	p := newPeers(t)
	first := p.leader()
	a, b := (first+1)%3, (first+2)%3
	p.mustPropose(first, "a")
	p.Advance(3 * time.Second)
	term := p.status(first).Term
	p.cut[first], p.cut[b] = true, true
	p.hosts[a].Tell(link.Down{Node: int32(first + 1)})
	p.Run()
	p.hosts[a].Tell(Deliver{Group: 1, Messages: heartbeatOf(first, a, term)})
	p.Advance(time.Minute)
	if s := p.status(a); s.Leader != 0 {
		t.Errorf("a minute later it follows %d, whose node is down; awake %v", s.Leader, s.Awake)
	}
}

// A replica that joins knows no members yet when its leader's node goes down.
func TestJoinerFollowsNobodyWhoIsDown(t *testing.T) {
	p := newPeers(t)
	first := p.leader()
	late := (first + 1) % 3
	term := p.status(first).Term
	p.host = p.hosts[late]
	p.cut[late] = true
	p.stop(1, true)
	p.startSpec(late, func(s *Spec) { s.Voters = nil })
	p.hosts[late].Tell(Deliver{Group: 1, Messages: heartbeatOf(first, late, term)})
	p.Run()
	p.hosts[late].Tell(link.Down{Node: int32(first + 1)})
	p.Advance(time.Minute)
	if s := p.status(late); s.Leader != 0 {
		t.Errorf("a minute later it follows %d, whose node is down; awake %v", s.Leader, s.Awake)
	}
}

// A replica that followed a leader whose end it has missed would sleep for ever once the node is back without
// that leader, as it is with an empty disk.
func TestWhatWasKeptForAReplicaEndsWithItsSender(t *testing.T) {
	for _, loading := range []bool{false, true} {
		p := newPeers(t)
		first := p.leader()
		late := (first + 1) % 3
		p.mustPropose(first, "a")
		p.Advance(3 * time.Second)
		p.host = p.hosts[late]
		p.stop(1, false)
		p.cores[first].Tell(group.NodeChanged{Node: int32(late + 1)}) // it sends a heartbeat, which is kept
		p.Run()
		p.cut[first], p.cut[(first+2)%3] = true, true
		down := func() { p.host.Tell(link.Down{Node: int32(first + 1)}) }
		if !loading {
			down()
		}
		spec := p.spec(wal.GroupID(100 + late))
		spec.Group, spec.Name, spec.Replica, spec.Voters = 1, "g", uint64(late+1), []uint64{1, 2, 3}
		p.host.Tell(Start{Spec: spec, ReplyTo: kit.AddressFor("caller", func(any) {})})
		if loading {
			down()
		}
		p.Run()
		if s := p.status(late); s.State != Running || s.Leader != 0 {
			t.Errorf("link down while the replica loads: %v; got %+v, want one that knows no leader", loading, s)
		}
	}
}

// The link is up again when a busy group hears that it was down. The leader has not come back with its node.
func TestALeaderIsForgottenThoughItsNodeIsBackBeforeTheNews(t *testing.T) {
	p := newPeers(t)
	first := p.leader()
	p.mustPropose(first, "a")
	p.Advance(3 * time.Second)
	p.host = p.hosts[first]
	p.stop(1, false)
	for _, other := range []int{(first + 1) % 3, (first + 2) % 3} {
		p.hosts[other].Tell(link.Down{Node: int32(first + 1)})
		p.hosts[other].Tell(link.Up{Node: int32(first + 1)})
	}
	p.mustPropose(p.leader(), "b")
}

// A leader that is still there after such a break stays, and the group falls asleep again.
func TestALeaderOutlastsAShortBreakOfItsLinks(t *testing.T) {
	p := newPeers(t)
	first := p.leader()
	p.mustPropose(first, "a")
	p.Advance(3 * time.Second)
	other := (first + 1) % 3
	for _, one := range [][2]int{{first, other}, {other, first}} {
		p.hosts[one[0]].Tell(link.Down{Node: int32(one[1] + 1)})
		p.hosts[one[0]].Tell(link.Up{Node: int32(one[1] + 1)})
	}
	p.Advance(5 * time.Second)
	if s := p.status(other); p.leader() != first || s.Leader != uint64(first+1) || p.awake() != 0 {
		t.Errorf("got %+v and %d awake replicas, want all asleep under replica %d", s, p.awake(), first+1)
	}
}
