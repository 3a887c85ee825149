package pages

import (
	"net/url"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/access"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

const rolesPath = "/access/roles"

func addRolesPage() {
	add(page{
		name: "access_roles", path: rolesPath, title: "Access", show: showRoles,
		does: map[string]action{"join": {change: joinRole, then: afterAccessChange}},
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
func (v *pageRequest) typedMembership() access.Membership {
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
	return membership
}

func joinRole(v *pageRequest) (ops.Change, error) {
	return &access.AddMembers{Membership: v.typedMembership()}, nil
}

func leaveRole(v *pageRequest) (ops.Change, error) {
	return &access.RemoveMembers{Membership: v.typedMembership()}, nil
}
