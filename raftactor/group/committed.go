package group

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/wal"
)

// Committed returns the checkpoint that the replica of a stopped node reaches by applying the entries of s
// that it knows to be committed, up to the index limit. Its Machine is still that of s.
//
// The stored commit index usually lags behind the last entry. But nobody can replace the entries of the only
// voter, so these count as committed up to the next membership change.
func Committed(s wal.State, replica, limit uint64) (wal.Checkpoint, error) {
	log, hard, err := recovered(s)
	if err != nil {
		return wal.Checkpoint{}, err
	}
	reached, conf := s.Checkpoint, log.InitialConf()
	for _, e := range log.All() {
		normal := e.GetType() == raftpb.EntryNormal
		alone := slices.Equal(conf.GetVoters(), []uint64{replica}) && len(conf.GetVotersOutgoing()) == 0
		if e.GetIndex() > limit || e.GetIndex() > hard.Commit && !(normal && alone) {
			break
		}
		if !normal {
			if conf, err = confAfter(conf, e); err == nil {
				reached.ConfState, err = marshalConf(conf)
			}
		}
		if err != nil {
			return wal.Checkpoint{}, fmt.Errorf("membership change at %d: %w", e.GetIndex(), err)
		}
		reached.Index, reached.Term = e.GetIndex(), e.GetTerm()
	}
	return reached, nil
}

// Proposals returns the entries of s that are meant for the state machine: those up to an index, and the
// rest. A witness has none.
func Proposals(s wal.State, index uint64) (through, rest []applier.Entry) {
	for _, e := range s.Entries {
		switch one := (applier.Entry{Term: e.Term, Index: e.Index, Data: e.Data}); {
		case raftpb.EntryType(e.Type) != raftpb.EntryNormal, len(e.Data) == 0, WasWitness(s):
		case e.Index <= index:
			through = append(through, one)
		default:
			rest = append(rest, one)
		}
	}
	return through, rest
}
