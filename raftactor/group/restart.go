package group

import (
	"fmt"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/raftactor/group/internal/logtail"
	"github.com/chronik-go/chronik/storage/wal"
)

// The log of a new group begins after a synthetic checkpoint at this index and term, which carries the
// first voters. All first voters write the same one, so it stands for a common, empty prefix; and as the
// log does not begin at index 1, an empty replica that joins later can never be fed entries from the start
// without having been told the membership: it always gets a snapshot first.
const (
	bootstrapIndex = 1
	bootstrapTerm  = 1
)

// bootstrap returns the first update of a new group. It must be durable before anything else of the group.
func bootstrap(group wal.GroupID, voters []uint64) (wal.Update, error) {
	conf, err := firstConf(group, voters)
	if err != nil {
		return wal.Update{}, err
	}
	return wal.Update{
		Group:      group,
		Hard:       &wal.HardState{Term: bootstrapTerm, Commit: bootstrapIndex},
		ConfState:  conf,
		Checkpoint: &wal.Checkpoint{Index: bootstrapIndex, Term: bootstrapTerm, ConfState: conf},
	}, nil
}

// firstConf returns the membership that a group begins with.
func firstConf(group wal.GroupID, voters []uint64) ([]byte, error) {
	sorted := union(voters)
	if len(sorted) == 0 || sorted[0] == 0 || len(sorted) != len(voters) {
		return nil, &StateError{group, fmt.Sprintf("voters %v are not distinct replica ids", voters)}
	}
	return marshalConf(&raftpb.ConfState{Voters: sorted})
}

// bootstrapped returns what Load returns once the first update of a group is durable.
func bootstrapped(u wal.Update) wal.State {
	return wal.State{
		Group: u.Group, Hard: *u.Hard, ConfState: u.ConfState, Checkpoint: *u.Checkpoint, Entries: u.Entries,
	}
}

// recovered checks the durable state of a group and turns it into what raft starts from. Nothing is ever
// repaired or reset here: a vote or a term that is forgotten may elect two leaders, and an entry that is
// dropped may have been acknowledged.
//
// The commit index is the one field that is raised. It may be older than the checkpoint, as it is written
// only along with something else (see replicaLog.update); that the machine holds everything up to the
// checkpoint proves that this much was committed.
//
// The replica need not be a member: a removed replica may be started once more before it is deleted. It is
// not a voter and never campaigns.
func recovered(s wal.State) (logtail.Tail, wal.HardState, error) {
	s, _ = splitRemnant(s)
	hard := s.Hard
	hard.Commit = max(hard.Commit, s.Checkpoint.Index)
	if problem := inconsistency(s, hard); problem != "" {
		return logtail.Tail{}, hard, &StateError{s.Group, problem}
	}
	conf := new(raftpb.ConfState)
	if isNew(s) {
		return logtail.New(0, 0, durable(&hard), conf), hard, nil
	}
	if err := proto.Unmarshal(s.Checkpoint.ConfState, conf); err != nil {
		return logtail.Tail{}, hard, &StateError{s.Group, "cannot decode the membership: " + err.Error()}
	}
	if len(conf.GetVoters()) == 0 {
		return logtail.Tail{}, hard, &StateError{s.Group, "membership has no voters"}
	}
	t := logtail.New(s.Checkpoint.Index, s.Checkpoint.Term, durable(&hard), conf)
	entries := make([]*raftpb.Entry, len(s.Entries))
	for i, e := range s.Entries {
		entries[i] = raftEntry(e)
	}
	t.Append(entries)
	return t, hard, nil
}

// raftEntry converts an entry; its data is shared.
func raftEntry(e wal.Entry) *raftpb.Entry {
	return &raftpb.Entry{
		Term: new(e.Term), Index: new(e.Index), Type: raftpb.EntryType(e.Type).Enum(), Data: e.Data,
	}
}

// isNew reports whether s belongs to a joining replica that has neither a log nor a membership yet. It may
// have a term, and a checkpoint at index 0 for a partly transferred first snapshot.
func isNew(s wal.State) bool {
	return s.Checkpoint.Index == 0 && len(s.Checkpoint.ConfState) == 0 && len(s.Entries) == 0 &&
		len(s.ConfState) == 0 && s.Hard.Commit == 0
}

// durable returns the hard state as raft has it.
func durable(hard *wal.HardState) *raftpb.HardState {
	return &raftpb.HardState{Term: &hard.Term, Vote: &hard.Vote, Commit: &hard.Commit}
}

// inconsistency describes the invariant that a durable state violates, or returns "".
func inconsistency(s wal.State, hard wal.HardState) string {
	c := s.Checkpoint
	if isNew(s) {
		return ""
	}
	if c.Index < bootstrapIndex || c.Term < bootstrapTerm || len(c.ConfState) == 0 {
		return fmt.Sprintf("there is no checkpoint with a membership (index %d, term %d)", c.Index, c.Term)
	}
	index, term := c.Index, c.Term
	for _, e := range s.Entries {
		if e.Index != index+1 || e.Term < term {
			return fmt.Sprintf("entry %d of term %d follows entry %d of term %d", e.Index, e.Term, index, term)
		}
		index, term = e.Index, e.Term
	}
	if hard.Term < term {
		return fmt.Sprintf("term is %d, but the last entry is of term %d", hard.Term, term)
	}
	if hard.Commit > index {
		return fmt.Sprintf("%d is committed, but the log ends at %d", hard.Commit, index)
	}
	return ""
}

// marshalConf returns the durable form of a membership: raftpb.ConfState, as raft's own snapshots have it.
func marshalConf(conf *raftpb.ConfState) ([]byte, error) {
	data, err := proto.Marshal(conf)
	if err != nil {
		return nil, fmt.Errorf("encode membership: %w", err)
	}
	return data, nil
}
