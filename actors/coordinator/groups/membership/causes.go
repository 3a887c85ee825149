package membership

import (
	"cmp"

	"github.com/chronik-go/chronik/internal/evidence"
)

// MaxCauses bounds the causes of rebalances that are kept for a group.
const MaxCauses = 32

// Causes collects why a group rebalances, until its actor takes them. They serve only to explain a group to
// an operator, so they are neither stored nor rolled back.
type Causes struct{ noted []evidence.Rebalance }

// Identify returns how reports name a member. instance is empty for a dynamic member.
func Identify(id, instance, clientID, host string) evidence.Member {
	return evidence.Member{Name: evidence.Clip(cmp.Or(instance, id)), Client: evidence.NewClient(clientID, host)}
}

// NoteCause notes that a member ends a generation or group epoch. reason is the client's own, or nil.
func (c *Causes) NoteCause(epoch int32, member evidence.Member, cause evidence.Cause, reason *string) {
	if len(c.noted) == MaxCauses {
		return
	}
	rebalance := evidence.Rebalance{Member: member, Cause: cause, Epoch: epoch}
	if reason != nil {
		rebalance.Reason = evidence.Clip(*reason)
	}
	c.noted = append(c.noted, rebalance)
}

// TakeCauses returns the causes since the last call.
func (c *Causes) TakeCauses() []evidence.Rebalance {
	noted := c.noted
	c.noted = nil
	return noted
}
