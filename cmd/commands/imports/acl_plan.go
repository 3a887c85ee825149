package imports

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
)

// aclPlan says what an import does about each ACL that only one of the clusters has.
type aclPlan struct {
	rules.ACLPlan
	changes state // Records the ACLs that both clusters have, and forgets those that neither has.
}

func (r *run) aclKey(one rules.ACL) stateKey { return stateKey{Source: r.sourceID, ACL: one} }

var errUnguarded = errors.New("the source has ACLs turned on, and the new cluster lets everybody do " +
	"everything; set access.acls there, or give --without acls")

// planACLs compares the ACLs of both clusters. A source without an authorizer has revoked nothing.
func (r *run) planACLs(ctx context.Context) error {
	if r.acls, r.ACLsLeftOut = (aclPlan{}), !r.wants(aclsPart); r.ACLsLeftOut {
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
		// An authorizer without ACLs admits only super users, unless it is set to admit everybody.
		if len(there) == 0 && r.from.unruledAccess(ctx) == unruledOpen {
			return nil
		}
		return errUnguarded
	}
	if err == nil {
		r.acls = r.compareACLs(there, here)
		r.warnOfOpenSource(ctx, there)
	}
	return err
}

func (r *run) compareACLs(there, here []rules.ACL) aclPlan {
	elsewhere := r.aclsOfOtherSources()
	origin := func(rule rules.ACL) rules.Origin {
		switch known := r.state[r.aclKey(rule)]; {
		case known == nil:
			return rules.Unrecorded
		case r.forgeable, !known.Created, elsewhere[rule]:
			return rules.Shared
		}
		return rules.Copied
	}
	comparison := rules.ACLComparison{
		There: there, Here: here, Selection: r.command.selection(), Origin: origin,
		IsForeign: func(topic string) bool { return r.foreignTopics[topic] },
	}
	plan := aclPlan{comparison.Plan(), state{}}
	var recorded []rules.ACL
	for key := range r.state {
		if key == r.aclKey(key.ACL) {
			recorded = append(recorded, key.ACL)
		}
	}
	for _, one := range rules.Without(recorded, slices.Concat(here, there)) {
		plan.changes[r.aclKey(one)] = nil
	}
	for _, one := range rules.Without(plan.Both, recorded) {
		plan.changes[r.aclKey(one)] = &stateValue{}
	}
	return plan
}

// aclsOfOtherSources returns the ACLs that imports have found in other source clusters.
func (r *run) aclsOfOtherSources() map[rules.ACL]bool {
	found := map[rules.ACL]bool{}
	for key := range r.state {
		if key.Source != r.sourceID && key.Topic == "" {
			found[key.ACL] = true
		}
	}
	return found
}

// denyReading adds the ACLs that forbid reading and removes withdrawn ones, before there are records to read.
func (r *run) denyReading(ctx context.Context) error {
	denied := rules.Filter(r.acls.Add, func(one rules.ACL) bool {
		return one.Denies() && (one.Operation == kmsg.ACLOperationRead || one.Operation == kmsg.ACLOperationAll)
	})
	return errors.Join(r.addACLs(ctx, denied), r.removeACLs(ctx, r.acls.Withdrawn()))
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
	r.ACLsFiltered, r.ACLsForeign = describeACLs(r.acls.Filtered), describeACLs(r.acls.Foreign)
	for _, problem := range r.acls.Problems() {
		r.fail(problem)
	}
	for _, one := range describeACLs(r.acls.Revoked) {
		r.fail(fmt.Errorf("the source has revoked the ACL %q, but no import is known to have created it, "+
			"another source has it, or it restricts a revoked ACL that stays: remove it with acl remove, "+
			"or give --without acls", one))
	}
	for _, step := range r.acls.Steps() {
		apply := r.addACLs
		if step.Removes {
			apply = r.removeACLs
		}
		if err := apply(ctx, step.ACLs); err != nil {
			return err
		}
	}
	return nil
}

// addACLs records ACLs before it creates them, so that no interruption leaves one that no import removes.
func (r *run) addACLs(ctx context.Context, all []rules.ACL) error {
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

func (r *run) removeACLs(ctx context.Context, all []rules.ACL) error {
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
