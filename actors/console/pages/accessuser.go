package pages

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/access"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

func addUserPage() {
	add(page{
		name: "accessuser", path: "/access/users/{user}", show: showPerson,
		does: map[string]action{
			"password": {change: changePassword, direct: true},
			"delete":   {change: deleteUser, then: goTo("/access")},
			"rule":     {change: addRule, then: afterAccessChange},
			"remove":   {change: removeRules, then: afterAccessChange},
			"join":     {change: joinRole, then: afterAccessChange},
			"leave":    {change: leaveRole, then: afterAccessChange},
		},
	})
}

func personPath(name string) string { return "/access/users/" + url.PathEscape(name) }

type personShown struct {
	securityMode
	person
	Everybody, Self bool
	About           acl.PrincipalPreview
	List            list[access.Line]
	Memberships     list[string]
	Quotas          []access.Quota
	Tenants         []string // They have the user or the role as a member or an admin, also through a role.
}

// purposes are what the form offers: words of the command acl, and what they mean.
var purposes = []struct{ Word, Text string }{
	{"read", "read topics"}, {"write", "write to topics"}, {"group", "read with groups"},
	{"admin", "everything, as an administrator"},
	{"describe", "see that topics are there"}, {"create", "create topics of these names"},
	{"delete", "delete topics"}, {"alter", "add partitions to topics"},
	{"describe-configs", "see configs of topics"}, {"alter-configs", "change configs of topics"},
	{"everything", "everything with topics"},
	{"read" + onSubjects, "read schemas of subjects"}, {"write" + onSubjects, "register schemas in subjects"},
	{"describe" + onSubjects, "see that subjects are there"}, {"delete" + onSubjects, "delete subjects"},
	{"describe-configs" + onSubjects, "see compatibility and mode of subjects"},
	{"alter-configs" + onSubjects, "change compatibility and mode of subjects"},
	{"everything" + onSubjects, "everything with subjects"},
}

// onSubjects ends the word of a purpose whose resources are subjects of the schema registry.
const onSubjects = "-subjects"

// Purposes are for the template.
func (p *personShown) Purposes() any { return purposes }

// Key stands for a line in a form. It has no character that a page would write in another way.
func (p *personShown) Key(line access.Line) (string, error) {
	text, err := json.Marshal(line.Rules)
	return url.QueryEscape(string(text)), err
}

// person returns what is known of the one whose page this is. Nothing is known of a new one.
func (v *pageRequest) person() (*person, error) {
	name := access.NameOf(v.value("user"))
	all, err := v.everyPerson()
	if err != nil {
		return nil, err
	}
	if at := slices.IndexFunc(all, func(p *person) bool { return p.Name == name }); at >= 0 {
		return all[at], nil
	}
	return &person{Name: name}, nil
}

func showPerson(v *pageRequest) (any, error) {
	p, err := v.person()
	if err != nil {
		return nil, err
	}
	shown := &personShown{securityMode: v.securityMode(), person: *p, Everybody: p.Name == everybody}
	v.accessTabs()
	resource := func(line access.Line) string { return line.On }
	shown.List = listOf(v, p.Lines(), resource,
		textColumn("operations", "Operations", func(line access.Line) string { return line.May }),
		textColumn("resource", "Resource", resource),
		textColumn("host", "Host", func(line access.Line) string { return line.From }),
		plainColumn[access.Line]("Actions"))
	shown.Memberships = tableOf(v, "roles", p.Related,
		textColumn("name", "Name", func(name string) string { return name }).byDefault(),
		plainColumn[string]("Actions"))
	shown.Self = !v.host.IsOpen() && access.NameOf(v.who.Principal) == p.Name
	v.title = p.Name
	if shown.Everybody {
		v.title = "Everybody"
		return shown, nil
	}
	describe := func(s *ops.Session) (acl.PrincipalPreview, error) { return access.Describe(s, p.Name) }
	if shown.About, err = resultOf(v, describe); err != nil {
		return nil, err
	}
	shown.Tenants = v.tenantsOf(p)
	if p.Role() {
		return shown, nil
	}
	if !v.host.May(v.who, acl.DescribeConfigs, acl.Cluster) {
		v.note("Quotas are not shown: that takes the permission DESCRIBE_CONFIGS on the cluster.")
		return shown, nil
	}
	quotas := &access.ListQuotas{Of: []string{"user=" + p.Name}}
	if shown.Quotas, err = resultOf(v, quotas.Result); err != nil {
		v.note(sentence(err))
	}
	return shown, nil
}

func changePassword(v *pageRequest) (ops.Change, error) {
	password, err := v.passwordTyped()
	return &access.SetUser{Name: v.value("user"), Password: password}, err
}

func deleteUser(v *pageRequest) (ops.Change, error) {
	return &access.DeleteUsers{Names: []string{v.value("user")}}, nil
}

// linesIn returns the lines of a text area that are not blank, without the spaces around them.
func linesIn(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

func addRule(v *pageRequest) (ops.Change, error) {
	lines := func(field string) []string { return linesIn(v.form.Get(field)) }
	one := access.Purpose{
		Who: v.value("user"), What: v.form.Get("what"), Names: lines("on"), Groups: lines("group"),
		Transactions: lines("transaction"),
		Hosts:        strings.Fields(strings.ReplaceAll(v.form.Get("host"), ",", " ")),
	}
	if what, found := strings.CutSuffix(one.What, onSubjects); found {
		one.What, one.Names, one.Subjects = what, nil, one.Names
	}
	if v.form.Get("may") == "not" {
		return &access.Deny{Purpose: one}, nil
	}
	return &access.Allow{Purpose: one}, nil
}

// afterAccessChange leads to the overview if the user has lost ALTER on the cluster.
func afterAccessChange(v *pageRequest, _ ops.Change) string {
	switch {
	case !v.host.May(v.who, acl.Alter, acl.Cluster):
		return "/"
	case v.path == rolesPath:
		return personPath(acl.GroupPrefix + strings.TrimPrefix(v.typedMembership().Role, acl.GroupPrefix))
	}
	return ""
}

// removeRules removes the ACLs of the line whose button was clicked.
func removeRules(v *pageRequest) (ops.Change, error) {
	change := &access.RemoveRules{Who: v.value("user")}
	text, err := url.QueryUnescape(v.form.Get("rules"))
	if err != nil || json.Unmarshal([]byte(text), &change.Rules) != nil {
		return nil, misuse("The form is broken; load the page again.")
	}
	return change, nil
}
