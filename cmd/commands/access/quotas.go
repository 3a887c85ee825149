package access

import (
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/access"
)

// Quotas is chronik-server quota.
type Quotas struct {
	session.Flags

	List   ListQuotas  `cmd:"" help:"List quotas. Each holds on every node by itself."`
	Set    SetQuota    `cmd:"" help:"Set a quota: quota set user=ann --write 10MB."`
	Delete DeleteQuota `cmd:"" help:"Delete all quotas of a user, client or address."`
}

// ListQuotas is chronik-server quota list.
type ListQuotas struct {
	Of []string `arg:"" optional:"" name:"of" help:"Only those that name user=NAME, client=ID or ip=ADDRESS (default all)."`
}

// Run runs the command.
func (c *ListQuotas) Run(s *session.Session) error { return (*access.ListQuotas)(c).Run(s.Ops()) }

// SetQuota is chronik-server quota set.
type SetQuota struct {
	Of          []string `arg:"" name:"of" help:"user=NAME, client=ID, both, or ip=ADDRESS; user, client or ip alone stands for all that have no quota of their own."`
	Write       string   `name:"write" placeholder:"SIZE" help:"Bytes a second to write, such as 10MB; unlimited removes a limit, here and below."`
	Read        string   `name:"read" placeholder:"SIZE" help:"Bytes a second to read."`
	CPU         string   `name:"cpu" placeholder:"PERCENT" help:"CPU time for requests, in percent of one CPU."`
	Changes     string   `name:"changes" placeholder:"N" help:"Partitions a second to create or delete."`
	Connections string   `name:"connections" placeholder:"N" help:"New connections a second, for addresses."`
}

// Run runs the command.
func (c *SetQuota) Run(s *session.Session) error { return (*access.SetQuota)(c).Run(s.Ops()) }

// DeleteQuota is chronik-server quota delete.
type DeleteQuota struct {
	Of  []string `arg:"" name:"of" help:"As it was set: user=NAME, client=ID, both, or ip=ADDRESS."`
	Yes bool     `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *DeleteQuota) Run(s *session.Session) error { return (*access.DeleteQuota)(c).Run(s.Ops()) }
