package access

import (
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/access"
)

// Tenants is chronik-server tenant.
type Tenants struct {
	session.Flags

	List   ListTenants  `cmd:"" help:"List tenants with their usage and limits. A member sees only its own."`
	Show   ShowTenant   `cmd:"" help:"Show the usage, limits and members of a tenant, and the ACLs that let others in."`
	Set    SetTenant    `cmd:"" help:"Create or change a tenant. What no flag names stays as it is."`
	Delete DeleteTenant `cmd:"" help:"Delete a tenant. Its topics, groups and subjects stay."`
}

// ListTenants is chronik-server tenant list.
type ListTenants struct{}

// Run runs the command.
func (c *ListTenants) Run(s *session.Session) error { return (*access.ListTenants)(c).Run(s.Ops()) }

// ShowTenant is chronik-server tenant show.
type ShowTenant struct {
	Name string `arg:"" name:"tenant" help:"Name of the tenant."`
}

// Run runs the command.
func (c *ShowTenant) Run(s *session.Session) error { return (*access.ShowTenant)(c).Run(s.Ops()) }

// SetTenant is chronik-server tenant set.
type SetTenant struct {
	Name          string   `arg:"" name:"tenant" help:"Name of the tenant."`
	Prefix        *string  `name:"prefix" placeholder:"TEXT" help:"How its topics, groups, transactional ids and subjects begin, such as teama-. A new tenant needs it."`
	Partitions    *string  `name:"partitions" placeholder:"N" help:"Most partitions of all its topics; unlimited removes a limit, here and below."`
	Storage       *string  `name:"storage" placeholder:"SIZE" help:"Most bytes on the nodes' disks, with all replicas, such as 50GiB."`
	ProduceRate   *string  `name:"produce-rate" placeholder:"SIZE" help:"Bytes a second to write, for the whole cluster, such as 10MB."`
	ConsumeRate   *string  `name:"consume-rate" placeholder:"SIZE" help:"Bytes a second to read, for the whole cluster."`
	Bounds        []string `name:"bound" sep:"none" placeholder:"CONFIG=MIN..MAX" help:"Allowed values of a topic config, such as retention.ms=1h..7d. One end may be left out."`
	Members       []string `name:"member" sep:"none" placeholder:"WHO" help:"Add a user or Group:NAME, who may read, write and create."`
	Admins        []string `name:"admin" sep:"none" placeholder:"WHO" help:"Add a user or Group:NAME, who may also delete, change configs and choose the members."`
	RemoveMembers []string `name:"remove-member" sep:"none" placeholder:"WHO" help:"Remove a member."`
	RemoveAdmins  []string `name:"remove-admin" sep:"none" placeholder:"WHO" help:"Remove an admin."`
	Yes           bool     `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *SetTenant) Run(s *session.Session) error { return (*access.SetTenant)(c).Run(s.Ops()) }

// DeleteTenant is chronik-server tenant delete.
type DeleteTenant struct {
	Name string `arg:"" name:"tenant" help:"Name of the tenant."`
	Yes  bool   `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *DeleteTenant) Run(s *session.Session) error { return (*access.DeleteTenant)(c).Run(s.Ops()) }
