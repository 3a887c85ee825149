package metadata

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/raftactor/group"
)

// members returns the target membership of the metadata log, as placement.Voters chooses it.
func members(i *image.Image, without func(image.ReplicaID) bool) (want group.Want) {
	want.Voters, want.Learners = placement.Voters(i, without)
	if len(want.Voters) > 0 {
		want.Preferred = slices.Min(want.Voters)
	}
	return want
}

// logMembers chooses the target membership of the metadata log, and sends it to the Raft group.
//
// Invariant: the target lacks the vote of a broker in removals only while the other voters have a quorum.
type logMembers struct {
	links    peerLinks
	core     kit.Address // the Raft group
	poll     *voterPoll
	removals removals   // brokers that are being unregistered
	voting   []uint64   // voters as last described for a removal; nil if unknown
	ledTerm  uint64     // the last term in which this replica was ready to lead
	wanted   group.Want // the target last sent to the group
}

// sync sends the target membership to the Raft group, if it has changed. Only the leader acts on the
// membership, but every replica gets it, since any may lead next.
//
// A new leader must not act on a target from before its election, while newer images are still in this
// actor's mailbox. Those arrive before the news that the leader is ready, so the target is valid for the term
// of that news only.
func (l *logMembers) sync(log logState) {
	if !l.links.clustered() || !log.started() || !log.image.HasBrokers() {
		return
	}
	want := members(log.image, nil)
	if len(l.removals) > 0 {
		rest := l.remaining(log.image)
		if len(rest.Voters) > 0 && len(l.missingForQuorum(log.image, rest.Voters)) == 0 {
			want = rest
		}
	}
	want.Term = cmp.Or(l.ledTerm, group.NoTerm)
	if !want.Equal(l.wanted) {
		l.wanted = want
		l.core.Tell(want)
	}
}

// remaining returns the target membership in which brokers being unregistered, and unavailable learners,
// are not voters.
//
// While a voter is unavailable, a promotion may have to wait for it. So unless a voter is leaving, no
// learner is promoted then, which lets the membership settle and the removal proceed.
func (l *logMembers) remaining(i *image.Image) group.Want {
	voterAway, voterLeaves := false, false
	for _, voter := range l.voting {
		voterAway = voterAway || !l.available(i, image.ReplicaID(voter).Broker())
		voterLeaves = voterLeaves || l.removals.has(image.ReplicaID(voter))
	}
	return members(i, func(replica image.ReplicaID) bool {
		votes := l.voting == nil || slices.Contains(l.voting, uint64(replica))
		return l.removals.has(replica) || !votes && (!l.available(i, replica.Broker()) || voterAway && !voterLeaves)
	})
}

// missingForQuorum returns the unavailable brokers among voters if the available ones are no quorum, and
// nil otherwise.
func (l *logMembers) missingForQuorum(i *image.Image, voters []uint64) (away []int32) {
	for _, voter := range voters {
		if id := image.ReplicaID(voter).Broker(); !l.available(i, id) {
			away = append(away, id)
		}
	}
	if 2*len(away) < len(voters) {
		return nil
	}
	return away
}

// available reports whether a broker runs on its registered data directory.
func (l *logMembers) available(i *image.Image, id int32) bool {
	if id == l.links.self {
		return true
	}
	broker := i.Broker(id)
	hello, up := l.links.Hello(id)
	return up && broker != nil && hello.Directory == image.TopicID(broker.Directory).String()
}
