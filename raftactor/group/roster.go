package group

import (
	"slices"

	"github.com/chronik-go/chronik/raftactor/applier"
)

// Where entries say who belongs to the group, the leader keeps a replica's vote and the entry that puts it
// out apart, in either order. Proposals wait for a change of the members, so both checks see all that is
// before them in the log.

// isPutOut tells whether an entry that was proposed ends the membership of a replica.
func (c *Core) isPutOut(replica uint64) bool {
	roster, is := c.preparer.(applier.Roster)
	return is && !roster.Belongs(replica)
}

// putsOutVoter tells whether a request would put out a replica whose vote may still be needed.
func (c *Core) putsOutVoter(request any) bool {
	roster, is := c.preparer.(applier.Roster)
	return is && slices.ContainsFunc(c.members.electors(), func(id uint64) bool {
		return roster.PutsOut(request, id)
	})
}
