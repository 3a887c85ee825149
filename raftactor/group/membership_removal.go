package group

import (
	"slices"

	"github.com/chronik-go/chronik/raftactor/applier"
)

// In the metadata group, ordinary log entries decide which replicas belong to the group (see
// applier.MembershipPreparer). The leader never promotes a replica whose removal is in the log, and never
// proposes the removal of a voter. Proposals wait for membership changes, so both checks see everything
// before them in the log.

// isRemoved reports whether an entry that was proposed ends the membership of a replica.
func isRemoved(preparer applier.Preparer, replica uint64) bool {
	membership, is := preparer.(applier.MembershipPreparer)
	return is && !membership.Belongs(replica)
}

// removesVoter reports whether a request would remove a replica whose vote may still be needed.
func (ps *proposals) removesVoter(request any) bool {
	membership, is := ps.preparer.(applier.MembershipPreparer)
	return is && slices.ContainsFunc(ps.members.allVoters(), func(id uint64) bool {
		return membership.Removes(request, id)
	})
}
