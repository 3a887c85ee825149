package access

import (
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/access"
)

// Users is chronik-server user.
type Users struct {
	session.Flags

	List   ListUsers   `cmd:"" help:"List users who log in with a password."`
	Set    SetUser     `cmd:"" help:"Create a user or change the password, which is asked for."`
	Delete DeleteUsers `cmd:"" help:"Delete users, and close their connections."`
}

// ListUsers is chronik-server user list.
type ListUsers struct {
	Names []string `arg:"" optional:"" name:"user" help:"Only these (default all)."`
}

// Run runs the command.
func (c *ListUsers) Run(s *session.Session) error { return (*access.ListUsers)(c).Run(s.Ops()) }

// SetUser is chronik-server user set.
type SetUser struct {
	Name string `arg:"" name:"name" help:"Name of the user."`
	File string `name:"new-password-file" placeholder:"FILE" help:"File with the new password in its first line (default a question, or standard input)."`
	Only string `name:"only" placeholder:"MECHANISM" help:"Let the user log in with SCRAM-SHA-256 or SCRAM-SHA-512 alone (default both, and PLAIN where a listener has it)."`
}

// Run runs the command.
func (c *SetUser) Run(s *session.Session) error {
	read := func() (string, error) { return newPassword(s, c.File, c.Name) }
	return (&access.SetUser{Name: c.Name, Only: c.Only, ReadPassword: read}).Run(s.Ops())
}

// DeleteUsers is chronik-server user delete.
type DeleteUsers struct {
	Names []string `arg:"" name:"user" help:"Names of the users."`
	Yes   bool     `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *DeleteUsers) Run(s *session.Session) error { return (*access.DeleteUsers)(c).Run(s.Ops()) }
