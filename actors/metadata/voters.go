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

// syncMembers sends the target membership to the Raft group, if it has changed. Only the leader acts on the
// membership, but every replica gets it, since any may lead next.
//
// A new leader must not act on a target from before its election, while newer images are still in this
// actor's mailbox. Those arrive before the news that the leader is ready, so the target is valid for the term
// of that news only.
func (a *Actor) syncMembers() {
	if !a.clustered() || !a.started || !a.image.HasBrokers() {
		return
	}
	want := a.targetMembers()
	want.Term = cmp.Or(a.ledTerm, group.NoTerm)
	if !want.Equal(a.wanted) {
		a.wanted = want
		a.core.Tell(want)
	}
}

// onCaughtUp is called once this replica has applied everything that was committed when it started.
func (a *Actor) onCaughtUp(c *kit.Context) {
	a.observed.caughtUp = true
	a.askVoters(c)
	a.catchUp(c)
	c.Guard(a.options.Current.Addresses.Forget)
	a.syncPeers(c)
	a.join(c)
}
