package access

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// ListMembers prints memberships.
type ListMembers struct {
	Role   string
	Member string
}

// Run lists the memberships.
func (l *ListMembers) Run(s *ops.Session) error {
	filter := acl.Member{Group: groupOf(l.Role)}
	if l.Member != "" {
		filter.Principal = principalOf(l.Member)
	}
	client, err := s.Client()
	if err != nil {
		return err
	}
	members, err := findMembers(s, client, filter)
	switch {
	case err != nil:
		return err
	case s.JSON:
		return s.Value(members)
	}
	table := s.Table("ROLE", "MEMBER")
	for _, one := range members {
		table.Row(one.Group, who(one.Principal))
	}
	return table.End()
}

func groupOf(role string) string { return strings.TrimPrefix(role, acl.GroupPrefix) }

// findMembers returns the memberships that a filter picks, by group and user.
func findMembers(s *ops.Session, client *kgo.Client, filter acl.Member) ([]acl.Member, error) {
	var members []acl.Member
	_, err := describeTagged(s, client, acl.MembersTag, filter, &members)
	slices.SortFunc(members, func(a, b acl.Member) int {
		return cmp.Or(strings.Compare(a.Group, b.Group), strings.Compare(a.Principal, b.Principal))
	})
	return members, err
}

// checkNotRole refuses a name without a type that is known as a role and not as a user. A failed lookup is no
// error, since the broker may have no roles.
func checkNotRole(s *ops.Session, client *kgo.Client, name string) error {
	if name == principalOf(name) || name == wildcard ||
		s.Lacks(kmsg.ACLOperationDescribe, acl.Resource{Type: cluster.Type, Name: cluster.Name}) {
		return nil
	}
	members, err := findMembers(s, client, acl.Member{Group: name})
	if err != nil {
		return nil
	}
	role := acl.GroupPrefix + name
	if len(members) == 0 { // A group from LDAP or OAuth tokens shows only in ACLs.
		if rules, err := findOf(s, client, requests.AllACLs(), role); err != nil || len(rules) == 0 {
			return nil
		}
	} else if _, err := usersNamed(s, kadm.NewClient(client), []string{name}); err != nil {
		return ops.Misuse("%s is a role: write %s, or %s for a user of that name",
			quoted(name), quoted(role), quoted(userPrefix+name))
	}
	s.Note("This is about the user %s. For the role of that name, write %s.", quoted(name), quoted(role))
	return nil
}

// Membership names a role and some users on a command line.
type Membership struct {
	Role  string
	Users []string
}

// members returns the memberships, or an error for a name that cannot be meant. Those that are to be added
// lose the blanks around their names.
func (m *Membership) members(isNew bool) (members []acl.Member, err error) {
	if kind, name, found := strings.Cut(m.Role, ":"); found && kind == "group" {
		return nil, ops.Misuse("%s: write %s, or %s for a role of that very name",
			quoted(m.Role), quoted(name), quoted(acl.GroupPrefix+m.Role))
	}
	if len(m.Users) == 0 {
		return nil, ops.Misuse("no user is named")
	}
	for _, user := range m.Users {
		one, err := acl.Member{Group: groupOf(m.Role), Principal: principalOf(user)}, checkType(user)
		if isNew {
			one.Group = strings.TrimSpace(groupOf(strings.TrimSpace(m.Role)))
			one.Principal, err = newPrincipal(user)
			err = cmp.Or(ops.CheckLineEnds(m.Role), err)
		}
		if err != nil {
			return nil, err
		}
		if err := one.Check(); err != nil {
			return nil, ops.Misuse("%s", *protocol.MessageOf(err))
		}
		members = append(members, one)
	}
	return members, nil
}

// planMembers returns the plan of a change of one role, which lists the ACLs of that role.
func planMembers(s *ops.Session, client *kgo.Client, change acl.MemberChange) (*ops.Plan, error) {
	members, verb, preposition, done := change.Add, "Add", "to", "added"
	if len(change.Remove) > 0 {
		members, verb, preposition, done = change.Remove, "Remove", "from", "removed"
	}
	group := members[0].Group
	about, names := []string{acl.GroupPrefix + group}, []string(nil)
	for _, one := range members {
		about, names = append(about, one.Principal), append(names, NameOf(one.Principal))
	}
	named := listed(names)
	if len(names) > maxNamedMembers {
		named = show.Counted(len(names), "user", "users")
	}
	plan := &ops.Plan{
		Question: fmt.Sprintf("%s %s %s role %s?", verb, named, preposition, group), Verb: verb,
		Done: fmt.Sprintf("%s %s %s role %s.", done, named, preposition, group),
	}
	plan.Send = func() error {
		switch err := alterMembers(s, client, change); {
		case err != nil:
			return err
		case s.JSON:
			return s.Value(members)
		}
		return s.Line("%s %s %s role %s", show.Text(listed(names)), done, preposition, show.Text(group))
	}
	after, err := preview(s, client, plan, acl.Proposal{Members: change, About: about})
	if err != nil {
		return nil, err
	}
	rules, err := findOf(s, client, requests.AllACLs(), about[0])
	if len(after.Principals) == 0 &&
		(errors.Is(err, kerr.SecurityDisabled) || errors.Is(err, kerr.ClusterAuthorizationFailed)) {
		return plan, nil // Send finds out whether this broker has roles, and lets the user change them.
	} else if err != nil {
		return nil, err
	}
	if plan.Table, plan.State = rulesTable(rules), show.Digest(rules); len(rules) == 0 {
		plan.Facts = append(plan.Facts, "No ACL names this role.")
	}
	isSuper := after.Principals[about[0]].SuperUser
	if isSuper {
		plan.Facts = append(plan.Facts, "The members of this role are super users, who may do everything.")
	}
	if len(change.Add) > 0 && (isSuper || slices.ContainsFunc(rules, makesAdmin)) {
		plan.Harms = []string{"Then " + named + " can change all ACLs, users and settings."}
	}
	for _, one := range change.Add {
		noteUnknown(s, after, one.Principal)
	}
	if len(change.Add) > 0 && after.Principals[about[0]].Known {
		noteNewRole(s, client, group)
	}
	return plan, nil
}

// noteNewRole is for a role that an ACL, a tenant or a setting names. Without stored members it may be a
// group of a directory. The note does not ask, since a Kafka listener does not tell whether there is one.
func noteNewRole(s *ops.Session, client *kgo.Client, role string) {
	if stored, err := findMembers(s, client, acl.Member{Group: role}); err == nil && len(stored) == 0 {
		s.Note("The role %s has no stored members yet. If it is a group in LDAP, storing one locks out the "+
			"users of that group, unless ldap.share_roles is on.", quoted(role))
	}
}

const maxNamedMembers = 5

// AddMembers adds users to a role.
type AddMembers struct {
	Membership
	Yes bool // Do not ask before the anonymous user is added, or a user becomes an administrator.
}

// Run adds all of the users or none.
func (a *AddMembers) Run(s *ops.Session) error { return s.Perform(a, a.Yes) }

// Plan implements ops.Change.
func (a *AddMembers) Plan(s *ops.Session) (*ops.Plan, error) {
	members, err := a.members(true)
	if err != nil {
		return nil, err
	}
	client, err := clientFor(s, acl.Alter)
	if err != nil {
		return nil, err
	}
	plan, err := planMembers(s, client, acl.MemberChange{Add: members})
	if err != nil {
		return nil, err
	}
	plan.Facts = append(plan.Facts, "What the role allows and denies counts for its members at once.")
	for _, one := range members {
		switch name := quoted(NameOf(one.Principal)); {
		case one.Principal == anonymous:
			plan.Harms = append(plan.Harms,
				"Every client that has not logged in then has the permissions of role "+quoted(one.Group)+".")
		case looksLikeList(name):
			s.Note("%s was taken for one user; separate several users with spaces.", name)
		}
	}
	return plan, nil
}

// RemoveMembers removes users from a role.
type RemoveMembers struct {
	Membership
	Yes bool // Skip the confirmation.
}

// Run removes all of the users or none.
func (r *RemoveMembers) Run(s *ops.Session) error { return s.Perform(r, r.Yes) }

// Plan refuses a user who is no member, since the name may be misspelt.
func (r *RemoveMembers) Plan(s *ops.Session) (*ops.Plan, error) {
	members, err := r.members(false)
	normal, invalid := r.members(true)
	if err != nil && invalid != nil {
		return nil, err
	} else if err != nil {
		members = normal
	}
	client, err := clientFor(s, acl.Alter)
	if err != nil {
		return nil, err
	}
	// The very names come first, since other tools can store any.
	if err = checkStored(s, client, members); err != nil && invalid == nil && !slices.Equal(members, normal) {
		members, err = normal, checkStored(s, client, normal)
	}
	if err != nil {
		return nil, err
	}
	plan, err := planMembers(s, client, acl.MemberChange{Remove: members})
	if err != nil {
		return nil, err
	}
	plan.Final = true
	plan.Facts = append(plan.Facts,
		"What the role allows and denies stops counting, unless LDAP or a token gives the user the role.")
	return plan, nil
}

// checkStored returns an error unless the cluster has all of the memberships, which are of one role.
func checkStored(s *ops.Session, client *kgo.Client, members []acl.Member) error {
	stored, err := findMembers(s, client, acl.Member{Group: members[0].Group})
	if err != nil {
		return err
	}
	for _, one := range members {
		if !slices.Contains(stored, one) {
			return fmt.Errorf("%s is no stored member of role %s, so nothing was removed; role list shows who is",
				quoted(who(one.Principal)), quoted(one.Group))
		}
	}
	return nil
}
