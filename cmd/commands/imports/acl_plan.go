package imports

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/registry"
)

// aclPlan says what an import does about each ACL that only one of the clusters has.
type aclPlan struct {
	add      []permission
	remove   []permission // An import has created them, and the source has revoked them.
	revoked  []permission // The source has revoked them, but the import must not remove them.
	foreign  []permission // No import has seen them in the source.
	filtered []permission // They are for topics that are not selected.
	unusable []permission // They can match no client, so the new cluster refuses them.
	blocked  []permission // They are ALLOWs that an unusable DENY may restrict in the source.
	retained []permission // They are revoked DENYs that an unusable DENY may replace in the source.
	changes  state        // Records the ACLs that both clusters have, and forgets those that neither has.
}

func (r *run) aclKey(one permission) stateKey { return stateKey{Source: r.sourceID, ACL: one} }

// planACLs compares the ACLs of both clusters. A source without an authorizer has revoked nothing.
func (r *run) planACLs(ctx context.Context) error {
	if r.acls = (aclPlan{}); !r.wants(aclsPart) {
		return nil
	}
	there, err := r.from.permissions(ctx)
	if errors.Is(err, kerr.SecurityDisabled) {
		r.warnOfNoAuthorizer(ctx)
		return nil
	}
	if err != nil {
		return err
	}
	here, err := r.to.permissions(ctx)
	if errors.Is(err, kerr.SecurityDisabled) {
		r.Unguarded = len(there) > 0
		return nil
	}
	if err == nil {
		r.acls = r.compareACLs(there, here)
		r.warnOfOpenSource(ctx, there)
	}
	return err
}

func (r *run) compareACLs(there, here []permission) aclPlan {
	plan := aclPlan{changes: state{}}
	absent, extra := missing(there, here), missing(here, there)
	shared := missing(there, absent)
	allowed := filter(slices.Concat(shared, filter(absent, r.selectsACL)), permission.allows)
	// A DENY goes with every ALLOW that it restricts, whichever topics are selected.
	needed := func(one permission) bool {
		return r.selectsACL(one) || one.denies() && slices.ContainsFunc(allowed, one.overlaps)
	}
	plan.add = filter(absent, func(one permission) bool { return needed(one) && !r.opensForeignTopic(one) })
	plan.filtered = missing(absent, plan.add)

	elsewhere := r.aclsOfOtherSources()
	staying := filter(extra, func(one permission) bool {
		known := r.state[r.aclKey(one)]
		return one.allows() && known != nil && (!known.Created || !needed(one) || elsewhere[one])
	})
	for _, one := range filter(extra, needed) {
		switch known := r.state[r.aclKey(one)]; {
		case known == nil:
			plan.foreign = append(plan.foreign, one)
		case r.forgeable, !known.Created, elsewhere[one],
			one.denies() && slices.ContainsFunc(staying, one.overlaps):
			plan.revoked = append(plan.revoked, one)
		default:
			plan.remove = append(plan.remove, one)
		}
	}
	plan.leaveOutUnusable()
	var recorded []permission
	for key := range r.state {
		if key == r.aclKey(key.ACL) {
			recorded = append(recorded, key.ACL)
		}
	}
	for _, one := range missing(recorded, slices.Concat(here, there)) {
		plan.changes[r.aclKey(one)] = nil
	}
	for _, one := range missing(shared, recorded) {
		plan.changes[r.aclKey(one)] = &stateValue{}
	}
	return plan
}

// leaveOutUnusable takes the ACLs that cannot be created out of the additions. A source with an authorizer of
// its own may enforce such a DENY, so its resources neither get an ALLOW nor lose a DENY.
func (p *aclPlan) leaveOutUnusable() {
	p.unusable = filter(p.add, func(one permission) bool { return one.check() != nil })
	denied, usable := filter(p.unusable, permission.denies), missing(p.add, p.unusable)
	p.blocked = filter(usable, func(one permission) bool {
		return one.allows() && slices.ContainsFunc(denied, one.overlaps)
	})
	p.retained = filter(p.remove, func(one permission) bool {
		return one.denies() && slices.ContainsFunc(denied, one.overlaps)
	})
	p.add, p.remove = missing(usable, p.blocked), missing(p.remove, p.retained)
}

// problems returns an error for each ACL that should be copied or removed and is not.
func (p *aclPlan) problems() (problems []error) {
	for _, one := range p.unusable {
		problems = append(problems, fmt.Errorf("the ACL %q is left out, since it can match no client here: "+
			"replace it in the source, or give --without acls (%w)", one, one.check()))
	}
	for _, one := range p.blocked {
		problems = append(problems, fmt.Errorf("the ACL %q is left out with a DENY that may restrict it", one))
	}
	for _, one := range p.retained {
		problems = append(problems,
			fmt.Errorf("the revoked ACL %q stays, since a DENY that may replace it is left out", one))
	}
	return problems
}

// aclsOfOtherSources returns the ACLs that imports have found in other source clusters.
func (r *run) aclsOfOtherSources() map[permission]bool {
	found := map[permission]bool{}
	for key := range r.state {
		if key.Source != r.sourceID && key.Topic == "" {
			found[key.ACL] = true
		}
	}
	return found
}

// selectsACL reports whether an ACL can apply to a selected topic, existing or not, or is about no topic.
func (r *run) selectsACL(one permission) bool {
	switch {
	case one.Kind != kmsg.ACLResourceTypeTopic || one.isWildcard():
		return true
	case strings.HasPrefix(one.Name, "/"): // The ACLs of subjects go with the topic of the schema registry.
		return r.command.selects(registry.Topic)
	case one.Pattern != kmsg.ACLResourcePatternTypePrefixed:
		return r.command.selects(one.Name)
	}
	excepted := slices.ContainsFunc(r.command.Except, func(pattern string) bool {
		return strings.HasSuffix(pattern, "*") && matches(one.Name, pattern)
	})
	return !excepted && (len(r.command.Topics) == 0 || slices.ContainsFunc(r.command.Topics, one.fitsPattern))
}

// fitsPattern reports whether a name with the prefix of this ACL can match a pattern for topics.
func (p permission) fitsPattern(pattern string) bool {
	for i := range len(pattern) {
		if matches(p.Name, pattern[:i+1]) {
			return true
		}
	}
	return false
}

// opensForeignTopic reports whether an ACL allows access by name to a topic that is no copy of the source's.
func (r *run) opensForeignTopic(one permission) bool {
	return one.allows() && one.Kind == kmsg.ACLResourceTypeTopic && r.foreignTopics[one.Name] &&
		one.Pattern == kmsg.ACLResourcePatternTypeLiteral
}

// withdrawn returns the revoked ALLOWs for whose resources no ACL is to be added. The others go after the
// additions, because access.open_unruled lets everybody use a resource while it has no ACL.
func (p *aclPlan) withdrawn() []permission {
	return filter(p.remove, func(one permission) bool {
		return one.allows() && !slices.ContainsFunc(p.add, one.overlaps)
	})
}

// denyReading adds the ACLs that forbid reading and removes withdrawn ones, before there are records to read.
func (r *run) denyReading(ctx context.Context) error {
	denied := filter(r.acls.add, func(one permission) bool {
		return one.denies() && (one.Operation == kmsg.ACLOperationRead || one.Operation == kmsg.ACLOperationAll)
	})
	return errors.Join(r.addACLs(ctx, denied), r.removeACLs(ctx, r.acls.withdrawn()))
}

// syncACLs applies the ACLs that the source has now. DENYs are added first and removed last, and an error
// ends it, so an interruption never allows what both the old and the new ACLs forbid.
func (r *run) syncACLs(ctx context.Context) error {
	if err := r.planACLs(ctx); err != nil {
		return err
	}
	if err := r.save(ctx, r.acls.changes); err != nil {
		return err
	}
	r.ACLsFiltered, r.ACLsForeign = describeACLs(r.acls.filtered), describeACLs(r.acls.foreign)
	for _, problem := range r.acls.problems() {
		r.fail(problem)
	}
	denied, withdrawn := filter(r.acls.add, permission.denies), r.acls.withdrawn()
	if err := errors.Join(r.addACLs(ctx, denied), r.removeACLs(ctx, withdrawn)); err != nil {
		return err
	}
	if err := r.addACLs(ctx, filter(r.acls.add, permission.allows)); err != nil {
		return err
	}
	if err := r.removeACLs(ctx, missing(filter(r.acls.remove, permission.allows), withdrawn)); err != nil {
		return err
	}
	for _, one := range describeACLs(r.acls.revoked) {
		r.fail(fmt.Errorf("the source has revoked the ACL %q, but no import is known to have created it, "+
			"another source has it, or it restricts a revoked ACL that stays: remove it with acl remove, "+
			"or give --without acls", one))
	}
	return r.removeACLs(ctx, filter(r.acls.remove, permission.denies))
}

// addACLs records ACLs before it creates them, so that no interruption leaves one that no import removes.
func (r *run) addACLs(ctx context.Context, all []permission) error {
	changes := state{}
	for _, one := range all {
		changes[r.aclKey(one)] = &stateValue{Created: true}
	}
	if err := r.save(ctx, changes); err != nil {
		return err
	}
	for some := range slices.Chunk(all, aclsPerRequest) {
		if err := r.to.createACLs(ctx, some); err != nil {
			return err
		}
		r.ACLs += len(some)
	}
	return nil
}

func (r *run) removeACLs(ctx context.Context, all []permission) error {
	changes := state{}
	for some := range slices.Chunk(all, aclsPerRequest) {
		if err := r.to.revoke(ctx, some); err != nil {
			return err
		}
		r.ACLsRemoved += len(some)
		for _, one := range some {
			changes[r.aclKey(one)] = nil
		}
	}
	return r.save(ctx, changes)
}

// filter returns the elements for which keep is true.
func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(one T) bool { return !keep(one) })
}
