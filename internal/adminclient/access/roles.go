package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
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
	if len(members) == 0 { // A group from OAuth tokens shows only in ACLs.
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

// Members returns the memberships, or an error for a name that cannot be meant.
func (m *Membership) Members() (members []acl.Member, err error) {
	if kind, name, found := strings.Cut(m.Role, ":"); found && kind == "group" {
		return nil, ops.Misuse("%s: write %s, or %s for a role of that very name",
			quoted(m.Role), quoted(name), quoted(acl.GroupPrefix+m.Role))
	}
	for _, user := range m.Users {
		if err := checkType(user); err != nil {
			return nil, err
		}
		one := acl.Member{Group: groupOf(m.Role), Principal: principalOf(user)}
		if err := one.Check(); err != nil {
			return nil, ops.Misuse("%s", *protocol.MessageOf(err))
		}
		members = append(members, one)
	}
	return members, nil
}

func (m *Membership) report(s *ops.Session, members []acl.Member, verb string) error {
	if s.JSON {
		return s.Value(members)
	}
	return s.Line("%s %s role %s", show.Text(listed(m.Users)), verb, show.Text(groupOf(m.Role)))
}

// AddMembers adds users to a role.
type AddMembers struct {
	Membership
	Yes bool // Do not ask before the anonymous user is added.
}

// Run adds all of the users or none.
func (a *AddMembers) Run(s *ops.Session) error {
	if err := cmp.Or(ops.CheckLineEnds(a.Role), ops.CheckLineEnds(a.Users...)); err != nil {
		return err
	}
	members, err := a.Members()
	if err != nil {
		return err
	}
	client, err := s.Client()
	if err != nil {
		return err
	}
	if err := s.Review(ops.Review{Effects: a.effects(), Question: "Add it?", Yes: a.Yes}); err != nil {
		return err
	}
	if err := alterMembers(s, client, acl.MemberChange{Add: members}); err != nil {
		return err
	}
	for _, user := range a.Users {
		if strings.Contains(user, ",") && !strings.Contains(user, "=") { // A distinguished name has both.
			s.Note("%s was taken for one user; separate several users with spaces.", quoted(user))
		}
	}
	return a.report(s, members, "added to")
}

// RemoveMembers removes users from a role.
type RemoveMembers struct {
	Membership
	Yes bool // Skip the confirmation.
}

// Run removes all of the users or none. A user who is no member is an error: the name may be misspelt.
func (r *RemoveMembers) Run(s *ops.Session) error {
	members, err := r.Members()
	if err != nil {
		return err
	}
	client, err := s.Client()
	if err != nil {
		return err
	}
	group := groupOf(r.Role)
	stored, err := findMembers(s, client, acl.Member{Group: group})
	if err != nil {
		return err
	}
	for _, one := range members {
		if !slices.Contains(stored, one) {
			return fmt.Errorf("%s is no stored member of role %s, so nothing was removed; role list shows who is",
				quoted(who(one.Principal)), quoted(group))
		}
	}
	question := fmt.Sprintf("Remove %s from role %s?",
		show.Counted(len(members), "user", "users"), quoted(group))
	if err := s.Confirm(r.Yes, question); err != nil {
		return err
	}
	if err := alterMembers(s, client, acl.MemberChange{Remove: members}); err != nil {
		return err
	}
	return r.report(s, members, "removed from")
}
