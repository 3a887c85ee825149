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
			"password": {do: changePassword},
			"delete":   {plan: planUserDeletion, do: deleteUser},
			"rule":     {plan: planRule, do: addRule},
			"remove":   {plan: planRuleRemoval, do: removeRules},
			"join":     {plan: planJoin, do: joinRole},
			"leave":    {plan: planLeave, do: leaveRole},
		},
	})
}

func personPath(name string) string { return "/access/users/" + url.PathEscape(name) }

type personShown struct {
	securityMode
	person
	Everybody, Self bool
	List            list[access.Line]
	Memberships     list[string]
	Quotas          []access.Quota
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
	name := v.value("user")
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
	if p.Role() {
		return shown, nil
	}
	if !v.host.May(v.who, acl.DescribeConfigs, acl.Cluster) {
		v.note("Quotas are not shown: that takes the permission DESCRIBE_CONFIGS on the cluster.")
		return shown, nil
	}
	quotas := &access.ListQuotas{Of: []string{"user=" + v.userName()}}
	if shown.Quotas, err = resultOf(v, quotas.Result); err != nil {
		v.note(sentence(err))
	}
	return shown, nil
}

// userName returns the name with which the user of this page logs in: see access.NameOf.
func (v *pageRequest) userName() string {
	if rest, typed := strings.CutPrefix(v.value("user"), acl.UserPrefix+acl.GroupPrefix); typed {
		return acl.GroupPrefix + rest
	}
	return v.value("user")
}

func (v *pageRequest) hasPassword(name string) bool {
	return v.host.Env.Image().Users().Has(name)
}

func changePassword(v *pageRequest) (flash, to string, err error) {
	password, err := v.passwordTyped()
	if err != nil {
		return "", "", err
	}
	if strings.HasPrefix(v.value("user"), acl.GroupPrefix) {
		return "", "", misuse("A role is no user who logs in.")
	}
	name := v.userName()
	if name == everybody {
		return "", "", misuse("Everybody is no user who logs in.")
	}
	if err := v.run(&access.SetUser{Name: name, Password: password}); err != nil {
		return "", "", err
	}
	return "User " + name + " has the new password.", "", nil
}

func planUserDeletion(v *pageRequest) (*plan, error) {
	name := v.userName()
	if err := v.requireAlter(); err != nil {
		return nil, err
	}
	if err := v.run(&access.ListUsers{Names: []string{name}}); err != nil {
		return nil, err
	}
	p := &plan{
		Title: "Delete user " + name + "?", Button: "Delete",
		Sentences: []string{
			"The password is gone, so this user cannot log in any more. Its connections are closed, unless " +
				"access.disconnect_revoked is off.",
			"Permissions and quotas stay, and count for a new user of the same name.",
			"Roles stay until such a user is created.",
		},
	}
	p.warn(v.checkLockout(v.host.Env.Image().ACLs(), name))
	return p, nil
}

func deleteUser(v *pageRequest) (flash, to string, err error) {
	name := v.userName()
	if err := v.run(&access.DeleteUsers{Names: []string{name}, Yes: true}); err != nil {
		return "", "", err
	}
	v.awaitMetadata(func() bool { return !v.hasPassword(name) })
	return "User " + name + " was deleted.", "/access", nil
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

// rule is what the form says, and whether it is denied.
func (v *pageRequest) rule() (one access.Purpose, deny bool) {
	lines := func(field string) []string { return linesIn(v.form.Get(field)) }
	one = access.Purpose{
		Who: v.value("user"), What: v.form.Get("what"), Names: lines("on"), Groups: lines("group"),
		Transactions: lines("transaction"), Hosts: strings.Fields(v.form.Get("host")),
	}
	if what, found := strings.CutSuffix(one.What, onSubjects); found {
		one.What, one.Names, one.Subjects = what, nil, one.Names
	}
	return one, v.form.Get("may") == "not"
}

func planRule(v *pageRequest) (*plan, error) {
	if err := v.requireAlter(); err != nil {
		return nil, err
	}
	one, deny := v.rule()
	says, rules, err := one.Plan(deny)
	if err != nil {
		return nil, typedRule(err)
	}
	p := &plan{Title: "Allow this?", Button: "Allow", Sentences: []string{says + "."}}
	if deny {
		p.Title, p.Button = "Deny this?", "Deny"
		p.Sentences = append(p.Sentences, "That counts whatever else allows it.")
	}
	p.listRules(rules)
	after := v.host.Env.Image().ACLs()
	for _, rule := range rules {
		after = after.With(rule.Binding())
	}
	p.warn(v.checkLockout(after, ""))
	return p, nil
}

// typedRule words an error of a command line for the form.
func typedRule(err error) error {
	text := strings.NewReplacer(
		": see acl allow --help", "", "--host: ", "", "--group goes", "A group goes",
		"--transaction goes", "A transactional id goes",
	).Replace(err.Error())
	return misuse("%s", text)
}

func addRule(v *pageRequest) (flash, to string, err error) {
	one, deny := v.rule()
	says, rules, err := one.Plan(deny)
	if err != nil {
		return "", "", typedRule(err)
	}
	var change ops.Operation = &access.Allow{Purpose: one}
	if deny {
		change = &access.Deny{Purpose: one}
	}
	if err := v.run(change); err != nil {
		return "", "", err
	}
	v.awaitMetadata(func() bool { return v.haveRules(rules, true) })
	return says + ".", v.onward(), nil
}

// onward returns the redirect after an ACL change: the overview if the user has lost ALTER on the cluster,
// and otherwise "" for the same page.
func (v *pageRequest) onward() string {
	if v.requireAlter() != nil {
		return "/"
	}
	return ""
}

// chosen returns the ACLs of the line whose button was clicked, as far as there are such still.
func (v *pageRequest) chosen() ([]access.Rule, error) {
	var wanted []access.Rule
	text, err := url.QueryUnescape(v.form.Get("rules"))
	if err == nil {
		err = json.Unmarshal([]byte(text), &wanted)
	}
	if err != nil {
		return nil, misuse("The form is broken; load the page again.")
	}
	p, err := v.person()
	if err != nil {
		return nil, err
	}
	found := slices.DeleteFunc(p.Rules, func(one access.Rule) bool { return !slices.Contains(wanted, one) })
	if len(found) == 0 {
		return nil, notFound("That was removed already.")
	}
	return found, nil
}

func planRuleRemoval(v *pageRequest) (*plan, error) {
	if err := v.requireAlter(); err != nil {
		return nil, err
	}
	rules, err := v.chosen()
	if err != nil {
		return nil, err
	}
	p := &plan{Title: "Remove this permission?", Button: "Remove"}
	p.Sentences = []string{"What other lines allow stays allowed."}
	if access.Lines(rules)[0].Denied {
		p.Title = "Remove this prohibition?"
		p.Sentences = []string{"What other lines allow is allowed then."}
	}
	p.listRules(rules)
	after := v.host.Env.Image().ACLs()
	for _, rule := range rules {
		after = after.Without(rule.Binding())
	}
	p.warn(v.checkLockout(after, ""))
	return p, nil
}

func removeRules(v *pageRequest) (flash, to string, err error) {
	rules, err := v.chosen()
	if err != nil {
		return "", "", err
	}
	if err := v.run(&access.RemoveRules{Rules: rules}); err != nil {
		return "", "", err
	}
	v.awaitMetadata(func() bool { return v.haveRules(rules, false) })
	return "It was removed.", v.onward(), nil
}
