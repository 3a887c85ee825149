package image

import (
	"strings"

	"github.com/chronik-go/chronik/internal/capacity"
)

// configFootprints are the sums of Configs.footprint, by the owners of the configs.
type configFootprints struct{ topics, groups, clientMetrics capacity.Amount }

// Footprint returns what the metadata that clients can add counts in a capacity account, by its kind. Topics
// and partitions count with their replicas, and a broker has only a fixed number of configs.
//
// The controller has a second copy of what it has planned since its election. Half of that counts, since any
// node can become the controller.
func (i *Image) Footprint() map[string]capacity.Amount {
	stored := StoredTenants(i).footprint("")
	kinds := map[string]capacity.Amount{
		"ACL":            {Count: int64(i.acls.Len() + i.acls.MemberCount()), Bytes: i.acls.Bytes()},
		"credential":     {Count: int64(i.users.Len()), Bytes: i.users.Bytes()},
		"token":          {Count: int64(i.tokens.Len()), Bytes: i.tokens.Bytes()},
		"quota":          {Count: int64(i.quotas.Len()), Bytes: i.quotas.Bytes()},
		"tenant":         stored.Plus(capacity.Amount{Bytes: stored.Bytes}), // They are also kept decoded.
		"topic config":   i.configFootprints.topics,
		"group config":   i.configFootprints.groups,
		"client metrics": i.configFootprints.clientMetrics,
	}
	for kind, amount := range kinds {
		kinds[kind] = amount.Plus(capacity.Amount{Bytes: amount.Bytes / 2})
	}
	return kinds
}

// footprint returns the number of the configs, and their memory with the name of their owner.
func (c Configs) footprint(owner string) capacity.Amount {
	const mapBytes, entryBytes = 400, 40
	if len(c) == 0 {
		return capacity.Amount{}
	}
	bytes := mapBytes + len(owner)
	for name, value := range c {
		bytes += entryBytes + len(name) + len(value)
	}
	return capacity.Amount{Count: int64(len(c)), Bytes: int64(bytes)}
}

// subscriptionFootprint is Configs.footprint for a client metrics subscription, whose patterns each node
// compiles.
func subscriptionFootprint(name string, c Configs) capacity.Amount {
	amount := c.footprint(name)
	for pattern := range strings.SplitSeq(c["match"], ",") {
		amount.Bytes += capacity.RegexpSize(pattern)
	}
	return amount
}

// recharge replaces one amount of a sum.
func recharge(sum *capacity.Amount, before, after capacity.Amount) {
	*sum = sum.Plus(after).Plus(before.Negated())
}
