package group

import (
	"fmt"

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
	// Bounds is nil unless the replica abstains.
	Bounds *Bounds
}

// ReplicaState returns the durable state of this replica. The caller, which knows the former groups, sets
// HasFormerLog.
func (c *Core) ReplicaState() (ReplicaState, error) {
	s := ReplicaState{
		Replica: c.replica, Leads: c.raft.leading,
		InstallingSnapshot: c.snapshotTransfer.running || c.snapshotTransfer.ready != nil,
		Checkpoint:         c.log.tail.PrevIndex(), Witness: IsWitness(c.replica), Abstains: c.abstention.active,
	}
	s.Last, s.LastTerm = c.log.tail.End()
	if s.Abstains {
		s.Bounds = c.abstention.bounds()
	}
	var err error
	s.Memberships, err = c.log.memberships(c.members.Membership)
	// Of a rewritten log, only the entries up to the floor can be compared with those of others.
	if s.Memberships != nil && c.log.isRewritten() {
		s.Last, s.LastTerm, s.Memberships[0].Index = s.Bounds.Floor, s.Bounds.FloorTerm, s.Bounds.Floor
	}
	return s, err
}

// memberships returns ReplicaState.Memberships, given the one that is in force.
func (l *replicaLog) memberships(present Membership) ([]Membership, error) {
	if len(present.Voters) == 0 {
		return nil, nil
	}
	present.Index = l.handed
	return present.withChanges(l.group, l.tail.All())
}

// withChanges returns m, and then the memberships that the changes among the entries after m.Index lead to.
func (m *Membership) withChanges(group wal.GroupID, entries []*raftpb.Entry) ([]Membership, error) {
	all := []Membership{*m}
	for _, e := range entries {
		if e.GetIndex() <= m.Index || e.GetType() == raftpb.EntryNormal {
			continue
		}
		conf, err := confAfter(all[len(all)-1].conf(), e)
		if err != nil {
			return all, fmt.Errorf("change of the members of group %d at %d: %w", group, e.GetIndex(), err)
		}
		all = append(all, membershipOf(e.GetIndex(), conf))
	}
	return all, nil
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
