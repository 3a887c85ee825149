package access

import (
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/access"
)

// Roles is chronik-server role.
type Roles struct {
	session.Flags

	List   ListMembers   `cmd:"" help:"List the members that the cluster stores. Groups from LDAP and OAuth tokens count in addition."`
	Add    AddMembers    `cmd:"" help:"Add users to a role, such as: role add payments ann bob. ACLs name it as Group:payments."`
	Remove RemoveMembers `cmd:"" help:"Remove users from a role. They lose what it allows, and what it denies."`
}

// ListMembers is chronik-server role list.
type ListMembers struct {
	Role   string `arg:"" optional:"" name:"role" help:"Only the members of this role (default all)."`
	Member string `name:"member" placeholder:"USER" help:"Only the roles of this user."`
}

// Run runs the command.
func (c *ListMembers) Run(s *session.Session) error { return (*access.ListMembers)(c).Run(s.Ops()) }

// Membership holds the arguments that role add and role remove share.
type Membership struct {
	Role  string   `arg:"" name:"role" help:"Name of the role."`
	Users []string `arg:"" name:"user" help:"Names of the users, however they log in."`
}

// AddMembers is chronik-server role add.
type AddMembers struct {
	Membership
	Yes bool `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *AddMembers) Run(s *session.Session) error {
	return (&access.AddMembers{Membership: access.Membership(c.Membership), Yes: c.Yes}).Run(s.Ops())
}

// RemoveMembers is chronik-server role remove.
type RemoveMembers struct {
	Membership
	Yes bool `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *RemoveMembers) Run(s *session.Session) error {
	return (&access.RemoveMembers{Membership: access.Membership(c.Membership), Yes: c.Yes}).Run(s.Ops())
}
