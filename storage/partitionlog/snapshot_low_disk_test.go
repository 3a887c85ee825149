package partitionlog

import "testing"

func TestAReplicaWithoutSpaceEvictsWhatItHasConfirmed(t *testing.T) {
	s, fs := newStore(t, 1<<20), newMem(t)
	leader := openLog(t, newMem(t), s.config(smallConfig()), nil, Boot)
	l := openLog(t, fs, s.config(smallConfig()), nil, Boot)
	appendTo(t, leader, make([]int64, 100)...)
	appendTo(t, l, make([]int64, 40)...)
	s.tier(leader)
	if end, err := l.FollowStart(copyOf(t, leader, l.HaveAll(), 500)[0]); err != nil || end != leader.View().End() {
		t.Fatalf("got end %d and %v, want the end of the leader", end, err)
	}
	allowed := l.View().Remote().End
	if allowed == 0 || allowed > 40 || l.View().End() != 40 {
		t.Fatalf("the log ends at %d, and its remote segments at %d", l.View().End(), allowed)
	}
	wantEviction(t, l, 0, allowed)
	must(t, l.ConfirmRemote(l.View().Unconfirmed(allowed, 100)))
	state := checkpoint(t, l)
	must(t, l.Close())
	l = openLog(t, fs, s.config(smallConfig()), state, Boot)
	wantEviction(t, l, allowed, allowed)
	if all, _ := s.readAll(l.View(), 0, 500); len(all) != 40 {
		t.Errorf("got %d records, want 40", len(all))
	}
}
