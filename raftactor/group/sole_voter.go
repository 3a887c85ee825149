package group

import (
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/storage/wal"
)

// SalvagedAlone returns a state without entries for the only member of a group. Its checkpoint lies after all
// that the group has had, and has at least minTerm. The caller sets its Machine. replica is the voter if the
// membership is lost.
func SalvagedAlone(found wal.InspectedGroup, replica, minTerm uint64) (wal.State, error) {
	conf := found.Checkpoint.ConfState
	term := max(found.Hard.Term, found.Checkpoint.Term, minTerm, bootstrapTerm)
	for _, e := range found.Entries {
		if term = max(term, e.Term); raftpb.EntryType(e.Type) != raftpb.EntryNormal {
			conf = nil
		}
	}
	if found.Uncertain {
		term += forgottenTerms
	}
	var err error
	if len(conf) == 0 {
		conf, err = firstConf(found.Group, []uint64{replica})
	}
	index := max(found.Last, bootstrapIndex) + 1
	return wal.State{
		Group: found.Group, Hard: wal.HardState{Term: term, Commit: index}, ConfState: conf,
		Checkpoint: wal.Checkpoint{Index: index, Term: term, ConfState: conf},
	}, err
}

// Rewritten returns the state of a replica whose log was rewritten as that of the only member of its group,
// on a node of a cluster. The lost entries may have added other members, which have gone on since. So the
// replica takes no part in its group, and can only seed a new one; see recovery_salvage.go.
// The state stays as it is if no entry can be lost.
func Rewritten(found wal.InspectedGroup, state wal.State) wal.State {
	if len(found.Holes) == 0 && (!found.Uncertain || found.EndKnown && found.Consistent == found.Last) {
		return state
	}
	found.Entries = found.Entries[:min(int(found.Consistent-found.Checkpoint.Index), len(found.Entries))]
	r := forgotten(endOf(found.State))
	r.flags |= flagRewritten
	state.Hard = *abstaining(state.Hard.Term, state.Hard.Commit)
	state.Entries = r.appendTo(state.Entries, endOf(state))
	return state
}

func (l *replicaLog) isRewritten() bool {
	return l.remnant != nil && l.remnant.flags&flagRewritten != 0
}
