package partitionlog

import (
	"errors"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

func wantEviction(t *testing.T, l *Log, local, allowed protocol.Offset) {
	t.Helper()
	if v := l.View(); v.LocalStart() != local || v.EvictionOffset() != allowed {
		t.Fatalf("local records start at %d and may go up to %d, want %d and %d", v.LocalStart(), v.EvictionOffset(), local, allowed)
	}
}

func TestAnEvictionWaitsForTheReplicasOwnConfirmation(t *testing.T) {
	s, fs := newStore(t, 1<<20), newMem(t)
	config := s.config(smallConfig())
	l := openLog(t, fs, config, nil, Boot)
	appendTo(t, l, make([]int64, 100)...)
	for c := s.upload(l.View(), false); c != nil; c = s.upload(l.View(), false) {
		must(t, l.ChangeRemote(c))
	}
	segments := l.View().Remote().Segments
	to := segments[3].End
	must(t, l.ChangeRemote(&RemoteChange{Kind: RemoteEvict, Offset: to}))
	must(t, l.ConfirmRemote(segments[1:2]))
	wantEviction(t, l, 0, to)
	must(t, l.ConfirmRemote(segments[:1]))
	wantEviction(t, l, segments[1].End, to)

	state := checkpoint(t, l)
	must(t, l.Close())
	l = openLog(t, fs, config, state, Boot)
	wantEviction(t, l, segments[1].End, to)
	copied := openLog(t, newMem(t), config, nil, Boot)
	restoreAll(t, copied, copyOf(t, l, copied.Have(), 500))
	wantEviction(t, copied, segments[1].End, to)

	must(t, l.ConfirmRemote(segments))
	wantEviction(t, l, to, to)
	if waiting, done := state[0], checkpoint(t, l)[0]; waiting != format.StateVersionEviction || done != format.StateVersionRemote {
		t.Errorf("got states of version %d and %d, want the new one only while records wait", waiting, done)
	}
	for _, replica := range []*Log{l, copied} {
		must(t, replica.ChangeRemote(&RemoteChange{Kind: RemoteForget, Number: replica.View().Remote().Number + 1}))
		if got := replica.View().Start(); got != to {
			t.Errorf("without its remote segments the log starts at %d, want %d at all replicas", got, to)
		}
	}
}

func TestACopyReplacesLocalRecordsOnlyByConfirmedSegments(t *testing.T) {
	for behind, refused := range map[int]bool{0: false, 60: true} {
		s := newStore(t, 1<<20)
		leader := openLog(t, newMem(t), s.config(smallConfig()), nil, Boot)
		l := openLog(t, newMem(t), s.config(smallConfig()), nil, Boot)
		appendTo(t, leader, make([]int64, 100)...)
		appendTo(t, l, make([]int64, 100-behind)...)
		s.tier(leader)
		chunks, local := copyOf(t, leader, l.Have(), 500), leader.View().LocalStart()
		if err := l.Restore(chunks[0], true); errors.Is(err, ErrBadSnapshot) != refused || l.View().LocalStart() != 0 {
			t.Fatalf("%d behind: got %v and local records from %d on, want all of them", behind, err, l.View().LocalStart())
		}
		must(t, l.ConfirmRemote(l.View().Unconfirmed(l.View().EvictionOffset(), 100)))
		restoreAll(t, l, chunks)
		wantEviction(t, l, local, local)
		if all, _ := s.readAll(l.View(), 0, 500); len(all) != 100 {
			t.Errorf("%d behind: got %d records, want 100", behind, len(all))
		}
	}
}
