package metadata

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
)

// quorumTimeout bounds how long an answer to DescribeQuorum may take.
const quorumTimeout = 5 * time.Second

// maxQuorums bounds the DescribeQuorum requests in progress.
const maxQuorums = 1000

// DescribeQuorum asks for the state of the metadata log, on any broker. Answered exactly once with
// QuorumDescribed.
type DescribeQuorum struct {
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m DescribeQuorum) Refuse(err error) {
	m.ReplyTo.Tell(QuorumDescribed{Token: m.Token, Err: callerError(err)})
}

// QuorumDescribed answers DescribeQuorum. Err has a code for protocol.CodeOf.
type QuorumDescribed struct {
	Token  uint64
	Quorum Quorum
	Err    error
}

// IsReply implements kit.Reply.
func (QuorumDescribed) IsReply() {}

// Quorum is the state of the metadata log as its leader knows it.
type Quorum struct {
	Leader        int32
	Epoch         uint64
	HighWatermark uint64 // index of the last entry that is committed
	Voters        []QuorumMember
	Observers     []QuorumMember
}

// QuorumMember is a replica of the metadata log.
type QuorumMember struct {
	Node       int32
	Directory  [16]byte  // zero if the broker is not registered with this replica
	End        uint64    // index of the last entry that it is known to have
	LastFetch  time.Time // when it was last reachable; zero if unknown
	CaughtUpAt time.Time // when it was last caught up; zero if unknown
}

// quorumCaller is the sender of a pending DescribeQuorum request.
type quorumCaller struct {
	replyTo kit.Address
	token   uint64
	peer    bool // another broker, which is answered with an Outcome
}

func (q quorumCaller) answer(quorum *metadatapb.Quorum, i *image.Image, err error) {
	if !q.peer {
		described := QuorumDescribed{Token: q.token, Err: err}
		if err == nil {
			described.Quorum = quorumFrom(quorum, i)
		}
		q.replyTo.Tell(described)
		return
	}
	outcome := &metadatapb.Outcome{Quorum: quorum}
	if err != nil {
		outcome.Code, outcome.Message = int32(protocol.CodeOf(err)), err.Error()
	}
	forwardMethod.Answer(link.Incoming{ReplyTo: q.replyTo, Token: q.token}, outcome, nil)
}

// relay answers with the controller's response.
func (q quorumCaller) relay(m link.Returned, i *image.Image) {
	outcome, err := forwardMethod.Result(m)
	if err != nil || outcome.GetCode() != int32(protocol.None) || outcome.GetQuorum() == nil {
		err = errNotController
	}
	q.answer(outcome.GetQuorum(), i, err)
}

// describe queries the local Raft group if it leads, and otherwise the controller. A request from another
// broker is not forwarded again: that broker believed this one to be the leader.
func (a *Actor) describe(c *kit.Context, q quorumCaller) {
	node, found := a.forwardTarget()
	if a.quorums.Len() >= maxQuorums || !a.leader.Ready && (q.peer || !found) {
		q.answer(nil, a.image, errNotController)
		return
	}
	token := a.proposals.take()
	a.quorums.Add(token, q, c.Now().Add(quorumTimeout))
	c.After(quorumTimeout, tick{})
	if a.leader.Ready {
		a.core.Tell(group.DescribeMembers{ReplyTo: c.Self(), Token: token})
		return
	}
	forwardMethod.Within(quorumTimeout).Send(a.options.Peers, node, &metadatapb.Question{
		Hops: 1, TimeoutMs: quorumTimeout.Milliseconds(),
		Kind: &metadatapb.Question_DescribeQuorum{DescribeQuorum: &metadatapb.DescribeQuorumRequest{}},
	}, c.Self(), token)
}

func (a *Actor) onMembersDescribed(c *kit.Context, m group.MembersDescribed) {
	q, open := a.quorums.Take(m.Token)
	if !open {
		a.continueRemoval(c, m)
		return
	}
	if m.Err != nil || !m.Leads {
		q.answer(nil, a.image, errNotController)
		return
	}
	quorum := &metadatapb.Quorum{Leader: a.options.NodeID, Epoch: m.Term, Commit: m.Commit}
	for _, member := range m.Members {
		quorum.Members = append(quorum.Members, &metadatapb.QuorumMember{
			Replica: member.Replica, End: member.Match, Observer: member.Learner,
			LastFetchMs: milliseconds(member.LastContact), LastCaughtUpMs: milliseconds(member.CaughtUp),
		})
	}
	q.answer(quorum, a.image, nil)
}

// quorumFrom converts the leader's response to a Quorum, adding the directory ids from the image.
func quorumFrom(stored *metadatapb.Quorum, i *image.Image) Quorum {
	quorum := Quorum{Leader: stored.GetLeader(), Epoch: stored.GetEpoch(), HighWatermark: stored.GetCommit()}
	for _, described := range stored.GetMembers() {
		replica := image.ReplicaID(described.GetReplica())
		member := QuorumMember{
			Node: replica.Broker(), End: described.GetEnd(),
			LastFetch: timeOf(described.GetLastFetchMs()), CaughtUpAt: timeOf(described.GetLastCaughtUpMs()),
		}
		if broker := i.Broker(member.Node); broker != nil && broker.Replica() == replica {
			member.Directory = broker.Directory
		}
		if described.GetObserver() {
			quorum.Observers = append(quorum.Observers, member)
		} else {
			quorum.Voters = append(quorum.Voters, member)
		}
	}
	return quorum
}

func milliseconds(t time.Time) int64 {
	if t.IsZero() {
		return -1
	}
	return t.UnixMilli()
}

func timeOf(milliseconds int64) time.Time {
	if milliseconds < 0 {
		return time.Time{}
	}
	return time.UnixMilli(milliseconds)
}
