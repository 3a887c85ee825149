package rules

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/internal/liveness"
)

// Origin says what is recorded of an ACL of this cluster.
type Origin int

// The origins.
const (
	Unrecorded Origin = iota // It was never seen in the source.
	Shared                   // It was found in both clusters, or another source has it too.
	Copied                   // It was created as a copy of the source's.
	Moved                    // It was copied, and an application that has moved here may use it.
)

// ACLComparison has the ACLs of both clusters, and what decides about those that only one of them has.
type ACLComparison struct {
	There, Here []ACL
	Selection   Selection
	Origin      func(ACL) Origin
	// IsForeign reports whether a topic of this cluster only shares its name with one of the source.
	IsForeign func(topic string) bool
}

// ACLPlan says what to do about each ACL that only one of the clusters has.
type ACLPlan struct {
	Add      []ACL
	Remove   []ACL // They were copied, and the source has revoked them.
	Revoked  []ACL // The source has revoked them, but they must not be removed.
	Foreign  []ACL // They were never seen in the source, or have Moved.
	Filtered []ACL // They are for topics that are not selected.
	Unusable []ACL // They can match no client, so this cluster refuses them.
	Blocked  []ACL // They are ALLOWs that an unusable DENY may restrict in the source.
	Retained []ACL // They are revoked DENYs that an unusable DENY may replace in the source.
	Both     []ACL // Both clusters have them.
}

// Plan compares the clusters.
func (c ACLComparison) Plan() ACLPlan {
	absent, extra := Without(c.There, c.Here), Without(c.Here, c.There)
	plan := ACLPlan{Both: Without(c.There, absent)}
	allowed := Filter(slices.Concat(plan.Both, Filter(absent, c.Selection.SelectsACL)), ACL.Allows)
	// A DENY goes with every ALLOW that it restricts, whichever topics are selected.
	needed := func(rule ACL) bool {
		liveness.Advance()
		return c.Selection.SelectsACL(rule) || rule.Denies() && slices.ContainsFunc(allowed, rule.Overlaps)
	}
	plan.Add = Filter(absent, func(rule ACL) bool { return needed(rule) && !c.opensForeignTopic(rule) })
	plan.Filtered = Without(absent, plan.Add)

	staying := Filter(extra, func(rule ACL) bool {
		origin := c.Origin(rule)
		return rule.Allows() && (origin == Shared || origin == Moved || origin == Copied && !needed(rule))
	})
	for _, rule := range Filter(extra, needed) {
		liveness.Advance()
		switch origin := c.Origin(rule); {
		case origin == Unrecorded, origin == Moved:
			plan.Foreign = append(plan.Foreign, rule)
		case origin == Shared, rule.Denies() && slices.ContainsFunc(staying, rule.Overlaps):
			plan.Revoked = append(plan.Revoked, rule)
		default:
			plan.Remove = append(plan.Remove, rule)
		}
	}
	plan.leaveOutUnusable()
	return plan
}

// opensForeignTopic reports whether an ACL allows access by name to a topic that is no copy of the source's.
func (c ACLComparison) opensForeignTopic(rule ACL) bool {
	return rule.Allows() && rule.NamesTopic() && c.IsForeign(rule.Name)
}

// leaveOutUnusable takes the ACLs that cannot be created out of the additions. A source with an authorizer of
// its own may enforce such a DENY, so its resources neither get an ALLOW nor lose a DENY.
func (p *ACLPlan) leaveOutUnusable() {
	p.Unusable = Filter(p.Add, func(rule ACL) bool { return rule.Check() != nil })
	denied, usable := Filter(p.Unusable, ACL.Denies), Without(p.Add, p.Unusable)
	p.Blocked = Filter(usable, func(rule ACL) bool {
		return rule.Allows() && slices.ContainsFunc(denied, rule.Overlaps)
	})
	p.Retained = Filter(p.Remove, func(rule ACL) bool {
		return rule.Denies() && slices.ContainsFunc(denied, rule.Overlaps)
	})
	p.Add, p.Remove = Without(usable, p.Blocked), Without(p.Remove, p.Retained)
}

// Problems returns an error for each ACL that is left out or stays because of an unusable one.
func (p *ACLPlan) Problems() (problems []error) {
	for _, rule := range p.Unusable {
		problems = append(problems, fmt.Errorf("the ACL %q is left out, since it can match no client here: "+
			"replace it in the source, or give --without acls (%w)", rule, rule.Check()))
	}
	for _, rule := range p.Blocked {
		problems = append(problems, fmt.Errorf("the ACL %q is left out with a DENY that may restrict it", rule))
	}
	for _, rule := range p.Retained {
		problems = append(problems,
			fmt.Errorf("the revoked ACL %q stays, since a DENY that may replace it is left out", rule))
	}
	return problems
}

// Withdrawn returns the revoked ALLOWs for whose resources no ACL is to be added. The others go after the
// additions, because access.open_unruled lets everybody use a resource while it has no ACL.
func (p *ACLPlan) Withdrawn() []ACL {
	return Filter(p.Remove, func(rule ACL) bool {
		liveness.Advance()
		return rule.Allows() && !slices.ContainsFunc(p.Add, rule.Overlaps)
	})
}

// ACLStep adds or removes some ACLs.
type ACLStep struct {
	Removes bool
	ACLs    []ACL
}

// Steps returns the changes in their order. DENYs are added first and removed last. If an error ends the
// steps, an interruption never allows what both the old and the new ACLs forbid.
func (p *ACLPlan) Steps() []ACLStep {
	withdrawn := p.Withdrawn()
	return []ACLStep{
		{ACLs: Filter(p.Add, ACL.Denies)},
		{Removes: true, ACLs: withdrawn},
		{ACLs: Filter(p.Add, ACL.Allows)},
		{Removes: true, ACLs: Without(Filter(p.Remove, ACL.Allows), withdrawn)},
		{Removes: true, ACLs: Filter(p.Remove, ACL.Denies)},
	}
}
