package group

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/confchange"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

// DescribeStanding asks a replica for the voters of its group and the end of its log, to see who has a vote,
// or to decide what to do about a group without a leader: see Judge. Answered with StandingDescribed.
type DescribeStanding struct {
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Refusable.
func (m DescribeStanding) Refuse(err error) {
	m.ReplyTo.Tell(StandingDescribed{Token: m.Token, Err: err})
}

// StandingDescribed answers DescribeStanding. With Err set the replica cannot tell now; nothing follows from
// that.
type StandingDescribed struct {
	Token    uint64
	Group    wal.GroupID
	Standing Standing
	Err      error
}

// IsReply implements kit.Reply.
func (StandingDescribed) IsReply() {}

// Standing is the durable part of what a replica knows about its group.
type Standing struct {
	Replica uint64
	// Memberships are the one that is in force as far as this replica knows, and after it those that the changes
	// in its log lead to, which may be committed already. None: the replica has not been told anything yet.
	Memberships []Membership
	LastTerm    uint64 // of the last entry of its log
	Last        uint64 // and its index
	Checkpoint  uint64 // the log can be had from after this index
	Leads       bool
	Copying     bool // it fetches a state, since the log lacks too much
	Witness     bool // it keeps no records: it votes and leads nothing
	// Settled says that the log has everything of the groups that this one has replaced: this replica is the
	// founder that knew most, or has heard of a leader since.
	Settled bool
}

// Membership has the members of a group from an index on.
type Membership struct {
	Index                      uint64
	Voters, Outgoing, Learners []uint64 // Outgoing are the voters before, while they are being changed
}

func (m *Membership) members() members {
	return members{voters: m.Voters, outgoing: m.Outgoing, learners: m.Learners}
}

// Standing returns the durable state of this replica. The caller, who knows the former groups, sets Settled.
func (c *Core) Standing() (Standing, error) {
	s := Standing{
		Replica: c.replica, Leads: c.leading, Copying: c.install.running || c.install.ready != nil,
		Checkpoint: c.tail.prevIndex, Witness: IsWitness(c.replica),
	}
	s.Last, s.LastTerm = c.tail.end()
	if len(c.members.voters) == 0 {
		return s, nil
	}
	present := Membership{
		Index: c.handed, Voters: c.members.voters, Outgoing: c.members.outgoing, Learners: c.members.learners,
	}
	s.Memberships = append(s.Memberships, present)
	for _, e := range c.tail.entries {
		if e.GetIndex() <= c.handed || e.GetType() == raftpb.EntryNormal {
			continue
		}
		next, err := present.after(e)
		if err != nil {
			return s, fmt.Errorf("change of the members of group %d at %d: %w", c.group, e.GetIndex(), err)
		}
		s.Memberships = append(s.Memberships, next)
		present = next
	}
	return s, nil
}

// after returns the membership that an entry leads to. It is worked out as raft does it when it applies the
// entry.
func (m *Membership) after(e *raftpb.Entry) (Membership, error) {
	change, err := decodeChange(e)
	if err != nil {
		return Membership{}, err
	}
	changer := confchange.Changer{Tracker: tracker.MakeProgressTracker(1, 0), LastIndex: e.GetIndex()}
	changer.Tracker.Config, changer.Tracker.Progress, err = confchange.Restore(changer, &raftpb.ConfState{
		Voters: m.Voters, VotersOutgoing: m.Outgoing,
		Learners: m.only(m.Learners, false), LearnersNext: m.only(m.Learners, true),
	})
	if err != nil {
		return Membership{}, fmt.Errorf("restore: %w", err)
	}
	var config tracker.Config
	if change.LeaveJoint() {
		config, _, err = changer.LeaveJoint()
	} else if autoLeave, joint := change.EnterJoint(); joint {
		config, _, err = changer.EnterJoint(autoLeave, change.Changes...)
	} else {
		config, _, err = changer.Simple(change.Changes...)
	}
	if err != nil {
		return Membership{}, fmt.Errorf("change: %w", err)
	}
	changer.Tracker.Config = config
	next := membersOf(changer.Tracker.ConfState())
	return Membership{
		Index: e.GetIndex(), Voters: next.voters, Outgoing: next.outgoing, Learners: next.learners,
	}, nil
}

// only returns those of some replicas that are voters of the old membership, or those that are not: outgoing
// voters learn only when the change has ended.
func (m *Membership) only(replicas []uint64, outgoing bool) (found []uint64) {
	for _, id := range replicas {
		if slices.Contains(m.Outgoing, id) == outgoing {
			found = append(found, id)
		}
	}
	return found
}

func decodeChange(e *raftpb.Entry) (*raftpb.ConfChangeV2, error) {
	v2 := new(raftpb.ConfChangeV2)
	if e.GetType() == raftpb.EntryConfChangeV2 {
		return v2, proto.Unmarshal(e.GetData(), v2)
	}
	v1 := new(raftpb.ConfChange)
	if err := proto.Unmarshal(e.GetData(), v1); err != nil {
		return nil, err
	}
	return v1.AsV2(), nil
}

// tellStanding answers with the state of the replica, or with an error while it is being loaded.
func (a *Actor) tellStanding(m DescribeStanding) {
	answer := StandingDescribed{Token: m.Token, Group: a.config.Group, Err: kit.ErrStopped}
	if a.core != nil {
		answer.Standing, answer.Err = a.core.Standing()
		answer.Standing.Settled = len(a.config.Former) == 0 || answer.Standing.LastTerm > a.config.Term ||
			len(a.config.Voters) > 0 && a.config.Voters[0] == a.config.Replica
	}
	m.ReplyTo.Tell(answer)
}
