package pages

import (
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/access"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

func addAccessPage() {
	add(page{
		name: "access", path: "/access", title: "Access", place: 6, show: showAccess,
		does: map[string]action{"create": {change: createUser, direct: true, then: toNewUser}},
	})
}

// person is a user or a role that has a password, an ACL or a membership.
type person struct {
	Name     string // everybody is "*", and a role "Group:NAME"
	Password bool
	Rules    []access.Rule
	Related  []string // the names of a user's roles, or of a role's members
}

// Role reports whether this is a group of users.
func (p *person) Role() bool { return strings.HasPrefix(p.Name, acl.GroupPrefix) }

// Login returns the text of the column Password.
func (p *person) Login() string {
	switch {
	case p.Password:
		return "yes"
	case p.Role():
		return "a role"
	}
	return "none"
}

// Lines are what the person may do and may not, in words.
func (p *person) Lines() []access.Line { return access.Lines(p.Rules) }

// Few returns the first few Lines, for the list of users.
func (p *person) Few() []access.Line { return p.Lines()[:min(len(p.Lines()), fewLines)] }

// More is how many the list leaves out.
func (p *person) More() int { return len(p.Lines()) - len(p.Few()) }

const (
	fewLines  = 3
	everybody = "*"
)

// securityMode says whether the cluster authenticates clients and enforces ACLs.
type securityMode struct {
	NoLogins bool // nobody has to say who they are
	NoRules  bool // everybody may do everything, and there are no ACLs
}

func (v *pageRequest) securityMode() securityMode {
	return securityMode{NoLogins: v.host.IsOpen(), NoRules: !v.host.Env.Access().Enforced}
}

type accessShown struct {
	securityMode
	List list[*person]
}

func showAccess(v *pageRequest) (any, error) {
	people, err := v.everyPerson()
	if err != nil {
		return nil, err
	}
	v.accessTabs()
	name := func(p *person) string { return p.Name }
	columns := []column[*person]{
		textColumn("name", "Principal", name).byDefault(), textColumn("password", "Password", (*person).Login),
	}
	if !v.securityMode().NoRules {
		columns = append(columns, numberColumn("acls", "ACLs", func(p *person) int { return len(p.Rules) }).left())
	}
	return &accessShown{v.securityMode(), listOf(v, people, name, columns...)}, nil
}

func (v *pageRequest) accessTabs() {
	quotas := v.path == "/access/quotas"
	roles := v.path == rolesPath || strings.HasPrefix(v.value("user"), acl.GroupPrefix)
	v.tabs = []entry{
		{"Users and ACLs", "/access", !quotas && !roles}, {"Roles", rolesPath, roles},
		{"Quotas", "/access/quotas", quotas},
	}
}

// everyPerson joins users, ACLs and memberships, by name.
func (v *pageRequest) everyPerson() ([]*person, error) {
	users, err := resultOf(v, (&access.ListUsers{}).Result)
	if err != nil {
		return nil, err
	}
	var rules []access.Rule
	if !v.securityMode().NoRules { // else the cluster refuses to list them
		if rules, err = resultOf(v, (&access.ListACLs{}).Result); err != nil {
			return nil, err
		}
	}
	found := map[string]*person{}
	of := func(name string) *person {
		if found[name] == nil {
			found[name] = &person{Name: name}
		}
		return found[name]
	}
	for _, one := range users {
		of(access.NameOf(acl.UserPrefix + one.Name)).Password = len(one.Credentials) > 0
	}
	for _, one := range rules {
		p := of(access.NameOf(one.Principal))
		p.Rules = append(p.Rules, one)
	}
	// Listing the ACLs has needed the same permission as listing members.
	if !v.securityMode().NoRules {
		for one := range v.host.Env.Image().ACLs().Members() {
			user, role := of(access.NameOf(one.Principal)), of(acl.GroupPrefix+one.Group)
			user.Related, role.Related = append(user.Related, role.Name), append(role.Related, user.Name)
		}
	}
	people := make([]*person, 0, len(found))
	for _, name := range slices.Sorted(maps.Keys(found)) {
		people = append(people, found[name])
	}
	return people, nil
}

// passwordTyped returns a new password and takes it out of the form, so that no page can show it.
func (v *pageRequest) passwordTyped() (string, error) {
	first, second := v.form.Get("password"), v.form.Get("repeated")
	v.form.Del("password")
	v.form.Del("repeated")
	switch {
	case first == "":
		return "", misuse("The password is empty. Nothing was changed.")
	case first != second:
		return "", misuse("These were two different passwords. Nothing was changed.")
	}
	return first, nil
}

func createUser(v *pageRequest) (ops.Change, error) {
	password, err := v.passwordTyped()
	return &access.SetUser{Name: v.form.Get("name"), Password: password, New: true}, err
}

func toNewUser(v *pageRequest, change ops.Change) string {
	if v.securityMode().NoRules {
		v.note("This user may do everything, like everybody.")
	} else {
		v.note("Say below what this user may do.")
	}
	return personPath(access.NameOf(acl.UserPrefix + change.(*access.SetUser).Name))
}
