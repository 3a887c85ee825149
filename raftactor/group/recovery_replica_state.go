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

// DescribeReplica asks a replica for its memberships and the end of its log. Callers use that to learn the
// voters, or as input to PlanRecovery. The response is ReplicaDescribed.
type DescribeReplica struct {
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m DescribeReplica) Refuse(err error) {
	m.ReplyTo.Tell(ReplicaDescribed{Token: m.Token, Err: err})
}

// ReplicaDescribed is the response to DescribeReplica. If Err is set, the state is unavailable now; that does
// not mean that the replica has none.
type ReplicaDescribed struct {
	Token uint64
	Group wal.GroupID
	State ReplicaState
	Err   error
}

// IsReply implements kit.Reply.
func (ReplicaDescribed) IsReply() {}

// ReplicaState is a replica's durable Raft state: last index, last term and membership.
type ReplicaState struct {
	Replica uint64
	// Memberships starts with the membership that is in force on this replica. The rest result from the later
	// changes in its log, which may already be committed. It is empty for a joining replica that has received
	// nothing yet.
	Memberships        []Membership
	LastTerm           uint64 // of the last entry of its log
	Last               uint64 // index of that entry
	Checkpoint         uint64 // entries after this index are available without a snapshot
	Leads              bool
	InstallingSnapshot bool // a snapshot transfer to this replica is running
	Witness            bool // the replica votes, but has no records and never leads
	Abstains           bool // the log may lack entries that the replica has acknowledged
	// HasFormerLog is set if the log has everything that this group adopted from the groups it replaced. That
	// holds for the first initial voter, for a replica with an entry from a leader of this group, and in a
	// group that replaced none.
	HasFormerLog bool
	// Bounds is nil unless the replica abstains. An older version does not report it.
	Bounds *Bounds
}

// Membership is the Raft configuration that applies from Index on.
type Membership struct {
	Index                      uint64
	Voters, Outgoing, Learners []uint64 // Outgoing are the old voters during joint consensus
}

func (m *Membership) members() members {
	return members{voters: m.Voters, outgoing: m.Outgoing, learners: m.Learners}
}

// ReplicaState returns the durable state of this replica. The caller, which knows the former groups, sets
// HasFormerLog.
func (c *Core) ReplicaState() (ReplicaState, error) {
	s := ReplicaState{
		Replica: c.replica, Leads: c.leading,
		InstallingSnapshot: c.snapshotTransfer.running || c.snapshotTransfer.ready != nil,
		Checkpoint:         c.tail.PrevIndex(), Witness: IsWitness(c.replica), Abstains: c.abstention != nil,
	}
	s.Last, s.LastTerm = c.tail.End()
	if s.Abstains {
		s.Bounds = c.bounds()
	}
	if len(c.members.voters) == 0 {
		return s, nil
	}
	present := Membership{
		Index: c.handed, Voters: c.members.voters, Outgoing: c.members.outgoing, Learners: c.members.learners,
	}
	if c.isRewritten() { // Only the entries up to the floor can be compared with those of others.
		s.Last, s.LastTerm, present.Index = s.Bounds.Floor, s.Bounds.FloorTerm, s.Bounds.Floor
	}
	s.Memberships = append(s.Memberships, present)
	for _, e := range c.tail.All() {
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
	conf, err := confAfter(&raftpb.ConfState{
		Voters: m.Voters, VotersOutgoing: m.Outgoing,
		Learners: m.only(m.Learners, false), LearnersNext: m.only(m.Learners, true),
	}, e)
	if err != nil {
		return Membership{}, err
	}
	next := membersOf(conf)
	return Membership{
		Index: e.GetIndex(), Voters: next.voters, Outgoing: next.outgoing, Learners: next.learners,
	}, nil
}

// confAfter applies the membership change in an entry to conf, as raft does.
func confAfter(conf *raftpb.ConfState, e *raftpb.Entry) (*raftpb.ConfState, error) {
	change, err := decodeChange(e)
	if err != nil {
		return nil, err
	}
	changer := confchange.Changer{Tracker: tracker.MakeProgressTracker(1, 0), LastIndex: e.GetIndex()}
	changer.Tracker.Config, changer.Tracker.Progress, err = confchange.Restore(changer, conf)
	if err != nil {
		return nil, fmt.Errorf("restore: %w", err)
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
		return nil, fmt.Errorf("change: %w", err)
	}
	changer.Tracker.Config = config
	return changer.Tracker.ConfState(), nil
}

// only filters replicas by whether they are outgoing voters. A demoted voter becomes a learner only when
// joint consensus ends.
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

// describeReplica answers with the state of the replica, or with an error while it is being loaded or
// has no records to offer.
func (a *Actor) describeReplica(m DescribeReplica) {
	answer := ReplicaDescribed{Token: m.Token, Group: a.config.Group, Err: kit.ErrStopped}
	if a.core != nil && !a.config.Unreadable {
		answer.State, answer.Err = a.core.ReplicaState()
		answer.State.HasFormerLog = len(a.config.Former) == 0 || answer.State.LastTerm > a.config.Term ||
			len(a.config.Voters) > 0 && a.config.Voters[0] == a.config.Replica
	}
	m.ReplyTo.Tell(answer)
}
