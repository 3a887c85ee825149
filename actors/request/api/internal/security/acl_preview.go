package security

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/liveness"
)

// accessState is all that decides who may do what, before or after a change.
type accessState struct {
	request.Access
	rules     acl.Set
	passwords []string // The names of the users with a password.
}

// previewChange answers a DescribeACLs request with acl.PreviewTag.
func previewChange(
	env *request.Env, client request.Client, data []byte, response *kmsg.DescribeACLsResponse,
) error {
	var proposal acl.Proposal
	if err := acl.DecodeRequest(data, &proposal); err != nil {
		return err
	}
	current := env.Image()
	before := &accessState{Access: *env.Access(), rules: current.ACLs()}
	for key := range current.Users().All() {
		before.passwords = append(before.passwords, key.User)
	}
	after, err := before.with(&proposal)
	if err != nil {
		return err
	}
	if inFile := env.Settings.ListenerUsers; inFile != nil { // They cannot be deleted.
		before.passwords = append(before.passwords, inFile()...)
		after.passwords = append(after.passwords, inFile()...)
	}
	preview := acl.Preview{Enforced: before.Enforced, Principals: map[string]acl.PrincipalPreview{}}
	if before.Enforced || client.Principal != request.Anonymous { // An open cluster locks nobody out.
		caller := acl.Question{Principal: client.Principal, Host: client.Host, Groups: client.Groups}
		preview.LocksOutCaller, preview.LocksOutAll = lockouts(before, after, caller)
		if client.DirectoryUntil != 0 && after.isAdmin(caller) { // The directory has the caller's password.
			preview.LocksOutAll = false
		}
	}
	known := before.principals()
	for _, principal := range proposal.About {
		liveness.Advance()
		preview.Principals[principal] = previewOf(before, after, principal, known[principal])
	}
	acl.PreviewTag.Set(&response.UnknownTags, preview)
	return nil
}

// with returns the state after a change, or the reason why the cluster would refuse that.
func (a *accessState) with(change *acl.Proposal) (*accessState, error) {
	after := &accessState{Access: a.Access, rules: a.rules}
	for _, binding := range change.Remove {
		if after.rules.Has(binding) {
			after.rules = after.rules.Without(binding)
		}
	}
	for _, binding := range change.Add {
		if err := binding.CheckUsable(); err != nil {
			return nil, err
		}
		after.rules = after.rules.With(binding)
	}
	for _, member := range change.Members.Remove {
		if after.rules.HasMember(member) {
			after.rules = after.rules.WithoutMember(member)
		}
	}
	for _, member := range change.Members.Add {
		if err := member.Check(); err != nil {
			return nil, err
		}
		after.rules = after.rules.WithMember(member)
	}
	deleted := slices.Sorted(slices.Values(change.DeleteUsers))
	after.passwords = slices.DeleteFunc(slices.Clone(a.passwords), func(name string) bool {
		_, found := slices.BinarySearch(deleted, name)
		return found
	})
	return after, nil
}

// isAdmin reports whether a client can change access.
func (a *accessState) isAdmin(who acl.Question) bool {
	who.Operation = acl.Alter
	return a.Decide(a.rules, who, acl.Cluster).Allowed
}

// hasAdmin reports whether some user with a password can change access from every host.
func (a *accessState) hasAdmin() bool {
	return slices.ContainsFunc(a.passwords, func(name string) bool {
		return a.isAdmin(acl.Question{Principal: acl.UserPrefix + name})
	})
}

// lockouts reports whether a change locks out its caller, and all users with a password. A user of single
// sign-on has no password, so only ACLs can lock that user out.
func lockouts(before, after *accessState, caller acl.Question) (ofCaller, ofAll bool) {
	name := strings.TrimPrefix(caller.Principal, acl.UserPrefix)
	deleted := slices.Contains(before.passwords, name) && !slices.Contains(after.passwords, name)
	return before.isAdmin(caller) && (deleted || !after.isAdmin(caller)), before.hasAdmin() && !after.hasAdmin()
}

// principals returns all users and groups that something names.
func (a *accessState) principals() map[string]bool {
	named := map[string]bool{request.Anonymous: true}
	for _, name := range a.passwords {
		named[acl.UserPrefix+name] = true
	}
	for _, principal := range a.SuperUsers {
		named[principal] = true
	}
	for binding := range a.rules.All() {
		named[binding.Principal] = true
	}
	for member := range a.rules.Members() {
		named[member.Principal], named[acl.GroupPrefix+member.Group] = true, true
	}
	for _, t := range a.rules.Tenants() {
		for _, principal := range t.Principals() {
			named[principal] = true
		}
	}
	return named
}

func previewOf(before, after *accessState, principal string, known bool) acl.PrincipalPreview {
	who := acl.Question{Principal: principal, Operation: acl.Read}
	if group, is := strings.CutPrefix(principal, acl.GroupPrefix); is {
		who.Principal, who.Groups = acl.UserPrefix, acl.NewGroups(group) // A member that has nothing else.
	}
	groups := acl.Group("").Type
	return acl.PrincipalPreview{
		Known:        known,
		SuperUser:    before.Decide(before.rules, who, acl.Cluster).Reason == acl.SuperUser,
		HasAnonymous: after.rules.Identifies(principal, acl.Question{Principal: request.Anonymous}),
		HasGroup: after.Decide(after.rules, who, acl.Probe(groups)).Allowed ||
			after.rules.AllowsSome(who, groups),
	}
}
