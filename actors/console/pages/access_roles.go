package pages

import (
	"net/url"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/access"
	"github.com/chronik-go/chronik/internal/show"
)

const rolesPath = "/access/roles"

func addRolesPage() {
	add(page{
		name: "access_roles", path: rolesPath, title: "Access", show: showRoles,
		does: map[string]action{"join": {plan: planJoin, do: joinRole}},
	})
}

// RoleName returns the name of a role without its type.
func (p *person) RoleName() string { return strings.TrimPrefix(p.Name, acl.GroupPrefix) }

// FewRelated returns the first members of a role, for the list of roles.
func (p *person) FewRelated() []string { return p.Related[:min(len(p.Related), fewMembers)] }

// MoreRelated is how many members the list leaves out.
func (p *person) MoreRelated() int { return len(p.Related) - len(p.FewRelated()) }

const fewMembers = 5

func showRoles(v *pageRequest) (any, error) {
	people, err := v.everyPerson()
	if err != nil {
		return nil, err
	}
	v.accessTabs()
	roles := slices.DeleteFunc(people, func(p *person) bool { return !p.Role() })
	return &accessShown{v.securityMode(), listOf(v, roles, (*person).RoleName,
		textColumn("name", "Role", (*person).RoleName).byDefault(),
		numberColumn("members", "Members", func(p *person) int { return len(p.Related) }).left(),
		numberColumn("acls", "ACLs", func(p *person) int { return len(p.Rules) }).left())}, nil
}

// membershipOf returns the membership of two names, of which either is the role.
func membershipOf(name, related string) access.Membership {
	if !strings.HasPrefix(name, acl.GroupPrefix) {
		name, related = related, name
	}
	return access.Membership{Role: name, Users: []string{related}}
}

// typedMembership returns the role and the users that the form names. A button beside a listed name sends it
// in "related", percent-encoded so that it comes back exactly.
func (v *pageRequest) typedMembership() (access.Membership, []acl.Member, error) {
	membership := access.Membership{
		Role: strings.TrimSpace(v.form.Get("role")), Users: linesIn(v.form.Get("users")),
	}
	switch name := v.value("user"); { // The page of a role or a user stands for one of the two fields.
	case strings.HasPrefix(name, acl.GroupPrefix):
		membership.Role = name
	case name != "":
		membership.Users = []string{name}
	}
	if related, err := url.QueryUnescape(v.form.Get("related")); err == nil && related != "" {
		membership = membershipOf(v.value("user"), related)
	}
	if len(membership.Users) == 0 {
		return membership, nil, misuse("No user is named.")
	}
	members, err := membership.Members()
	return membership, members, err
}

// planMembership returns a plan that lists the ACLs of the role, and warns if the change locks somebody out.
func (v *pageRequest) planMembership(change func(acl.Set, acl.Member) acl.Set) (*plan, []acl.Member, error) {
	if err := v.requireAlter(); err != nil {
		return nil, nil, err
	}
	_, members, err := v.typedMembership()
	if err != nil {
		return nil, nil, err
	}
	role := acl.GroupPrefix + members[0].Group
	rules, err := resultOf(v, (&access.ListACLs{Who: role}).Result)
	if err != nil {
		return nil, nil, err
	}
	p := &plan{}
	if p.listRules(rules); len(rules) == 0 {
		p.Sentences = append(p.Sentences, "No ACL names this role.")
	}
	if slices.Contains(v.host.Env.Access().SuperUsers, role) {
		p.Sentences = append(p.Sentences, "The members of this role are super users, who may do everything.")
	}
	after := v.host.Env.Image().ACLs()
	for _, member := range members {
		after = change(after, member)
	}
	p.warn(v.checkLockout(after, ""))
	return p, members, nil
}

// namesOf names the users of memberships in a sentence, or counts them if they are many.
func namesOf(members []acl.Member) string {
	if len(members) > fewMembers {
		return show.Counted(len(members), "user", "users")
	}
	var names []string
	for _, member := range members {
		names = append(names, access.NameOf(member.Principal))
	}
	return strings.Join(names, ", ")
}

func planJoin(v *pageRequest) (*plan, error) {
	p, members, err := v.planMembership(acl.Set.WithMember)
	if err != nil {
		return nil, err
	}
	p.Title, p.Button = "Add "+namesOf(members)+" to role "+members[0].Group+"?", "Add"
	p.Sentences = append(p.Sentences, "What the role allows and denies counts for its members at once.")
	unknown := slices.DeleteFunc(members, func(member acl.Member) bool {
		name := strings.TrimPrefix(member.Principal, acl.UserPrefix)
		return v.hasPassword(name) || slices.Contains(v.host.ListenerUsers, name)
	})
	if len(unknown) > 0 {
		p.Sentences = append(p.Sentences, "There is no password for "+namesOf(unknown)+
			". Check the spelling, unless the login is by certificate or token.")
	}
	return p, nil
}

func planLeave(v *pageRequest) (*plan, error) {
	p, members, err := v.planMembership(acl.Set.WithoutMember)
	if err != nil {
		return nil, err
	}
	if !v.haveMembers(members, true) {
		return nil, notFound("That was removed already.")
	}
	p.Title, p.Button = "Remove "+namesOf(members)+" from role "+members[0].Group+"?", "Remove"
	p.Sentences = append(p.Sentences,
		"What the role allows and denies stops counting, unless the OAuth token of the user names the role.")
	return p, nil
}

func joinRole(v *pageRequest) (flash, to string, err error) {
	membership, members, err := v.typedMembership()
	if err == nil {
		err = v.run(&access.AddMembers{Membership: membership})
	}
	if err != nil {
		return "", "", err
	}
	v.awaitMetadata(func() bool { return v.haveMembers(members, true) })
	if to = v.onward(); to == "" && v.path == rolesPath {
		to = personPath(acl.GroupPrefix + members[0].Group)
	}
	return "Added " + namesOf(members) + " to role " + members[0].Group + ".", to, nil
}

func leaveRole(v *pageRequest) (flash, to string, err error) {
	membership, members, err := v.typedMembership()
	if err == nil {
		err = v.run(&access.RemoveMembers{Membership: membership, Yes: true})
	}
	if err != nil {
		return "", "", err
	}
	v.awaitMetadata(func() bool { return v.haveMembers(members, false) })
	return "Removed " + namesOf(members) + " from role " + members[0].Group + ".", v.onward(), nil
}

// haveMembers reports whether this node's metadata has all of members (want is true) or none of them (want is
// false).
func (v *pageRequest) haveMembers(members []acl.Member, want bool) bool {
	known := v.host.Env.Image().ACLs()
	return !slices.ContainsFunc(members, func(member acl.Member) bool { return known.HasMember(member) != want })
}
