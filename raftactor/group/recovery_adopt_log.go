package group

import (
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// This file is the last step of a forced reconfiguration, whether it is lossless or an unclean recovery (see
// recovery_plan.go). The controller replaces a Raft group that has permanently lost its quorum with a new
// group, whose initial voters are surviving replicas. Each initial voter adopts the log that its WAL holds
// for the former group. That is crash-safe, because the adopted state is durable before the former group is
// removed from the WAL:
//
//	the WAL has           an initial voter     a replica that joins later
//	this group            restarts normally    restarts normally
//	only a former group   adopts its log       starts empty
//	neither               starts empty         starts empty
//
// For raft this is one log that continues in a later term with other voters. No member of the former group
// can interfere, since messages carry their group id. The initial voters must be so few that the first leader
// needs all their votes, or be all voters of the former group. Otherwise that leader might lack an entry that
// another one knows to be committed.
//
// The end of the adopted log stays at its offsets, even if it is not known to be committed. For example, A
// leads and stores entry 6. Either B stores it too and A acknowledges it, or B and C elect another leader and
// commit their own entry 6. If B and C then lose that part of their WALs, both histories leave the same three
// disks. Keeping A's entry puts an unacknowledged record at a lost offset in the second history. Dropping or
// moving it would take an acknowledged record from its offset in the first, which is far more common.

// adoptLog adopts the log of a former group, or tries the next older group if the WAL has no data of this
// one.
func (a *Actor) adoptLog(c *kit.Context, m walactor.Loaded) {
	if !m.Found || isNew(m.State) || WasWitness(m.State) {
		a.initialize(c, a.config.Former[slices.Index(a.config.Former, m.Group)+1:])
		return
	}
	if a.config.Adoptable != nil {
		whole, _ := splitRemnant(m.State)
		adoptable, ready := a.config.Adoptable(whole)
		if !ready {
			a.awaitAdoptable(c, m)
			return
		}
		if adoptable != nil {
			m.State = *adoptable
		}
	}
	if a.config.Voters[0] == a.config.Replica {
		m.State = a.config.completed(m.State)
	}
	first, err := adoptedUpdate(a.config.Group, a.config.Voters, a.config.Term, m.State)
	if err != nil {
		panic(err)
	}
	if a.adoptPause > 0 {
		c.Log().Info().Str("group", a.config.Name).Msg("continues the truncated log of a former group")
	} else {
		c.Log().Warn().Str("group", a.config.Name).Uint64("replica", a.config.Replica).
			Msg(fmt.Sprintf("replaces a group that lost its majority; keeps %d entries after the checkpoint",
				len(first.Entries)))
	}
	a.write(c, first)
}

// adoptAgain repeats the state of a former group that Config.Adoptable has not had ready.
type adoptAgain walactor.Loaded

var adoptBackoff = backoff.Policy{Min: 5 * time.Millisecond, Max: time.Second}

func (a *Actor) awaitAdoptable(c *kit.Context, m walactor.Loaded) {
	a.adoptPause = adoptBackoff.Next(a.adoptPause)
	c.After(a.adoptPause, adoptAgain(m))
}

// completed returns the log of a former group as the first initial voter adopts it: with the fillers that an
// operator has allowed, and with the entries that skip if the recovery has any. No replica of the new group
// has the entries that these replace, since that voter had the newest log, and all but the initial voters
// start empty.
func (config *Config) completed(s wal.State) wal.State {
	s, r := splitRemnant(s)
	if r != nil && r.flags&flagFilled != 0 {
		s, _ = r.filled(s, func(_ wal.State, index uint64) []byte { return r.remains[index] })
	}
	if config.SkipsAfter == nil {
		return s
	}
	reached := endOf(s).term
	if r != nil && r.flags&flagRewritten != 0 { // The term of a salvage's filler proves no skip of that term.
		reached = min(reached, r.floor.term)
	}
	for range config.SkipsAfter(reached) {
		term, end := max(config.Term, s.Hard.Term), endOf(s)
		entries, _ := Proposals(s, end.index)
		data := config.Skip(config.Group, s.Checkpoint.Machine, entries, term)
		s.Entries = append(slices.Clip(s.Entries), wal.Entry{Term: term, Index: end.index + 1, Data: data})
	}
	return s
}

// adoptedUpdate returns the first WAL update of a group that continues the log s of another group. It keeps
// uncommitted entries too, which the new group commits if its first leader has them. Membership changes in
// that log are obsolete and become empty entries.
func adoptedUpdate(group wal.GroupID, voters []uint64, term uint64, s wal.State) (wal.Update, error) {
	conf, err := firstConf(group, voters)
	if err != nil {
		return wal.Update{}, err
	}
	s, _ = splitRemnant(s)
	entries := slices.Clone(s.Entries)
	for i := range entries {
		if raftpb.EntryType(entries[i].Type) != raftpb.EntryNormal {
			entries[i] = wal.Entry{Term: entries[i].Term, Index: entries[i].Index}
		}
	}
	checkpoint := s.Checkpoint
	checkpoint.ConfState = conf
	return wal.Update{
		Group:      group,
		Hard:       &wal.HardState{Term: max(term, s.Hard.Term), Commit: max(s.Hard.Commit, checkpoint.Index)},
		ConfState:  conf,
		Checkpoint: &checkpoint,
		Entries:    entries,
	}, nil
}

// forgetFormer has the write-ahead log forget the groups whose place this one has taken.
func (a *Actor) forgetFormer(c *kit.Context) {
	for _, former := range a.config.Former {
		a.tellWAL(c, wal.Update{Group: former, Remove: true})
	}
}
