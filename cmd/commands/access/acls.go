package access

import (
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/access"
)

// ACLs is chronik-server acl.
type ACLs struct {
	session.Flags

	List    ListACLs   `cmd:"" help:"List ACLs."`
	Allow   Allow      `cmd:"" help:"Allow something, such as: acl allow ann read orders --group billing."`
	Deny    Deny       `cmd:"" help:"Deny something, whatever else allows it."`
	Remove  RemoveACLs `cmd:"" help:"Remove what was allowed or denied, given in the same words, or all of a user."`
	Explain Explain    `cmd:"" help:"Say whether a user may do something, and which rule decides: acl explain ann read orders."`
}

// ListACLs is chronik-server acl list.
type ListACLs struct {
	Who     string `arg:"" optional:"" name:"who" help:"Only the ACLs of this user or Group:NAME; '*' is everybody (default all)."`
	On      string `name:"on" placeholder:"NAME" help:"Only what counts for this topic, group:NAME, transaction:NAME, token:NAME, user:NAME or cluster."`
	Subject string `name:"subject" placeholder:"NAME" help:"Only the ACLs that apply to this subject of the schema registry."`
}

// Run runs the command.
func (c *ListACLs) Run(s *session.Session) error { return (*access.ListACLs)(c).Run(s.Ops()) }

// Purpose holds the arguments that acl allow and acl deny share.
type Purpose struct {
	Who          string   `arg:"" name:"who" help:"Name of a user, Group:NAME for a role, '*' for everybody."`
	What         string   `arg:"" name:"what" help:"read, write, group, admin, or one of Kafka's operations, such as describe-configs."`
	Names        []string `arg:"" optional:"" name:"on" help:"Names of topics, after group names of groups; 'orders-*' stands for all that begin so. Kafka's operations also take group:NAME, transaction:NAME, token:NAME, user:NAME and cluster."`
	Subjects     []string `name:"subject" sep:"none" placeholder:"NAME" help:"A subject of the schema registry to which the operation applies; 'orders-*' is a prefix, '*' all subjects."`
	Groups       []string `name:"group" sep:"none" placeholder:"NAME" help:"With read: the consumer group to read with."`
	Transactions []string `name:"transaction" sep:"none" placeholder:"ID" help:"With write: the transactional id to write with."`
	Hosts        []string `name:"host" placeholder:"IP" help:"Only for clients from this address or CIDR range (default anywhere)."`
}

// Allow is chronik-server acl allow.
type Allow struct {
	Purpose
	Yes bool `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *Allow) Run(s *session.Session) error {
	return (&access.Allow{Purpose: access.Purpose(c.Purpose), Yes: c.Yes}).Run(s.Ops())
}

// Deny is chronik-server acl deny.
type Deny struct {
	Purpose
	Yes bool `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *Deny) Run(s *session.Session) error {
	return (&access.Deny{Purpose: access.Purpose(c.Purpose), Yes: c.Yes}).Run(s.Ops())
}

// RemoveACLs is chronik-server acl remove.
type RemoveACLs struct {
	Who          string   `arg:"" name:"who" help:"Name of a user, Group:NAME for a role, '*' for the ACLs of everybody."`
	What         string   `arg:"" optional:"" name:"what" help:"As it was allowed or denied (default all)."`
	Names        []string `arg:"" optional:"" name:"on" help:"As they were named."`
	Subjects     []string `name:"subject" sep:"none" placeholder:"NAME" help:"A subject of the schema registry, as it was named."`
	Groups       []string `name:"group" sep:"none" placeholder:"NAME" help:"With read: the consumer group."`
	Transactions []string `name:"transaction" sep:"none" placeholder:"ID" help:"With write: the transactional id."`
	Hosts        []string `name:"host" placeholder:"IP" help:"Only the ACLs for this address (default any)."`
	Yes          bool     `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *RemoveACLs) Run(s *session.Session) error { return (*access.RemoveACLs)(c).Run(s.Ops()) }

// Explain is chronik-server acl explain.
type Explain struct {
	Who     string   `arg:"" name:"user" help:"Name of a user."`
	What    string   `arg:"" name:"operation" help:"One of Kafka's operations, such as read, write or describe-configs."`
	On      string   `arg:"" optional:"" name:"resource" help:"A topic, group:NAME, transaction:NAME, token:NAME, user:NAME or cluster."`
	Subject string   `name:"subject" placeholder:"NAME" help:"A subject of the schema registry, in place of the resource."`
	Host    string   `name:"host" placeholder:"IP" help:"Address of the client (default one that no ACL names)."`
	Claimed []string `name:"role" sep:"none" placeholder:"NAME" help:"A group of the user in LDAP or an OAuth token. Stored memberships always count."`
}

// Run runs the command.
func (c *Explain) Run(s *session.Session) error { return (*access.Explain)(c).Run(s.Ops()) }
