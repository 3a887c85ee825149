package syncer

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/protocol"
)

// maxACLProblems bounds the ACLs that the status names one by one.
const maxACLProblems = 5

// Unguarded is the problem of a source with an authorizer whose standby has none. Even without an ACL, such a
// source may admit only super users.
const Unguarded = "the source has ACLs turned on, and this cluster lets everybody do everything; set " +
	"access.acls, or give --without acls"

// syncACLs compares the ACLs of both clusters. A source without an authorizer has revoked nothing.
func (r *round) syncACLs(c *kit.Context, done steps.Done) {
	r.source.ACLs(c, func(c *kit.Context, there []rules.ACL, err error) {
		switch {
		case protocol.CodeOf(err) == protocol.SecurityDisabled:
			done(c, off("the source has no authorizer"))
		case err != nil:
			done(c, err)
		case !r.local.Access().Enforced:
			done(c, errors.New(Unguarded))
		case len(r.promoted) == 0:
			r.applyACLs(c, there, nil, done)
		default:
			groups := site.Groups{}
			r.local.Groups(groups, nil)(c, func(c *kit.Context, err error) {
				if err != nil { // A coordinator without a leader must not hold up a new DENY.
					groups = nil
				}
				r.applyACLs(c, there, groups, done)
			})
		}
	})
}

// applyACLs needs the groups of this cluster if a topic is promoted. They are nil if they are unknown.
func (r *round) applyACLs(c *kit.Context, there []rules.ACL, groups site.Groups, done steps.Done) {
	current := r.local.Image()
	here := aclsOf(current)
	moved := r.movedApplications(here, groups)
	stored, mirrors := image.MirroredAccess(current), image.Mirrors(current)
	comparison := rules.ACLComparison{
		There: there, Here: here, Selection: api.SelectionOf(&r.mirror),
		IsForeign: func(name string) bool {
			topic := current.Topic(name)
			return topic != nil && topic.Copy.Value().Mirror != r.mirror.Name
		},
		Origin: func(rule rules.ACL) rules.Origin {
			origin, topic := r.originOf(rule, stored, mirrors), current.Topic(rule.Name)
			isPromoted := rule.NamesTopic() && topic != nil && topic.Copy.Is(image.Promoted)
			if origin != rules.Unrecorded && (isPromoted || moved.use(rule)) {
				return rules.Moved
			}
			return origin
		},
	}
	plan, changes, inUse := comparison.Plan(), ownership{}, map[string]bool{}
	r.reportACLs(&plan)
	found := sharedACL
	if r.mirror.Reverses { // The source had these ACLs from here, and may revoke them now.
		found = copiedACL
	}
	for _, rule := range slices.Concat(comparison.Here, plan.Add) {
		inUse[recordName(r.mirror.Name, aclKind, rule)] = true
	}
	for _, rule := range plan.Both {
		if name := recordName(r.mirror.Name, aclKind, rule); stored[name] == "" {
			changes[name] = found
		}
	}
	for _, rule := range plan.Add {
		changes[recordName(r.mirror.Name, aclKind, rule)] = copiedACL
	}
	changes.forgetOthers(stored, r.mirror.Name+"/"+aclKind+"/", inUse)
	all := []steps.Step{changes.save(r.local)}
	for _, step := range plan.Steps() {
		for chunk := range slices.Chunk(step.ACLs, perChange) {
			all = append(all, r.local.Submit(aclRequest(step.Removes, chunk)))
		}
	}
	steps.InOrder(all...)(c, done)
}

func aclsOf(i *image.Image) (all []rules.ACL) {
	for binding := range i.ACLs().All() {
		all = append(all, rules.ACLOf(binding))
	}
	return all
}

func (r *round) originOf(rule rules.ACL, stored image.Configs, mirrors []image.Mirror) rules.Origin {
	own := stored[recordName(r.mirror.Name, aclKind, rule)]
	switch {
	case own == "":
		return rules.Unrecorded
	case own == sharedACL, slices.ContainsFunc(mirrors, func(other image.Mirror) bool {
		return other.Name != r.mirror.Name && stored[recordName(other.Name, aclKind, rule)] != ""
	}):
		return rules.Shared
	}
	return rules.Copied
}

func (r *round) reportACLs(plan *rules.ACLPlan) {
	var problems, foreign []string
	for _, problem := range plan.Problems() {
		problems = append(problems, problem.Error())
	}
	for _, rule := range plan.Revoked {
		problems = append(problems, fmt.Sprintf("the source has revoked the ACL %q, but the mirror has not "+
			"created it, or it restricts a revoked ACL that stays; remove it with acl remove", rule))
	}
	r.problems = append(r.problems, problems[:min(len(problems), maxACLProblems)]...)
	for _, rule := range plan.Foreign {
		foreign = append(foreign, fmt.Sprintf("%q", rule))
	}
	r.notes = api.AppendNote(r.notes, "Only this cluster has the ACLs ", foreign)
}

func aclRequest(removes bool, all []rules.ACL) any {
	var create controller.CreateACLs
	var remove controller.DeleteACLs
	for _, rule := range all {
		create.ACLs = append(create.ACLs, rule.Binding())
		remove.Filters = append(remove.Filters, acl.Filter{
			Type: rule.Kind, Name: &rule.Name, Kind: rule.Pattern, Principal: &rule.Principal, Host: &rule.Host,
			Operation: rule.Operation, Permission: rule.Effect,
		})
	}
	if removes {
		return remove
	}
	return create
}

// WithoutLogin returns the users that cannot log in here with a password, among those that the ACLs of this
// cluster or of the source name, and those that the source lists.
func WithoutLogin(local site.Local, there []rules.ACL, listed []string) (names []string) {
	current, named := local.Image(), map[string]bool{}
	for _, name := range listed {
		named[acl.UserPrefix+name] = true
	}
	for _, rule := range slices.Concat(there, aclsOf(current)) {
		named[rule.Principal] = named[rule.Principal] || rule.Allows() && !rule.NamesGroup()
	}
	for principal, allowed := range kit.InOrder(named) {
		name := principal[min(len(acl.UserPrefix), len(principal)):]
		inFile := local.ListenersOf != nil && len(local.ListenersOf(name)) > 0
		if allowed && name != "*" && name != "ANONYMOUS" && !current.Users().Has(name) && !inFile {
			names = append(names, name)
		}
	}
	return names
}

// LoginNote says that some users of the source have no password here.
func LoginNote(names []string) string {
	const most = 50
	if len(names) > most {
		names = append(names[:most:most], fmt.Sprintf("and %d more", len(names)-most))
	}
	return "These users have no password here, so only a certificate or a token lets them in after a switch: " +
		strings.Join(names, ", ") + ". See user set."
}
