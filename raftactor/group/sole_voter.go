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
