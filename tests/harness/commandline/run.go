package commandline

import (
	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/cmd/commands/access"
	"github.com/chronik-go/chronik/cmd/commands/cluster"
	"github.com/chronik-go/chronik/cmd/commands/disk"
	"github.com/chronik-go/chronik/cmd/commands/groups"
	"github.com/chronik-go/chronik/cmd/commands/queues"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/cmd/commands/settings"
	"github.com/chronik-go/chronik/cmd/commands/topics"
	"github.com/chronik-go/chronik/cmd/commands/transactions"
)

// Run parses and runs a command. The world, and not the flags, selects the cluster. The commands set
// and unset stand for config set and config unset.
func Run(world session.World, words []string) error {
	var commands struct {
		Topic       topics.Command       `cmd:""`
		Group       groups.Command       `cmd:""`
		Queue       queues.Command       `cmd:""`
		ACL         access.ACLs          `cmd:""`
		User        access.Users         `cmd:""`
		Role        access.Roles         `cmd:""`
		Tenant      access.Tenants       `cmd:""`
		Quota       access.Quotas        `cmd:""`
		Cluster     cluster.Command      `cmd:""`
		Disk        disk.Command         `cmd:""`
		Transaction transactions.Command `cmd:""`
		Set         settings.Set         `cmd:""`
		Unset       settings.Unset       `cmd:""`
	}
	parsed, err := kong.Must(&commands).Parse(words)
	if err != nil {
		return err
	}
	return session.Run(world, &session.Flags{}, func(s *session.Session) error {
		if command, is := parsed.Selected().Target.Addr().Interface().(cluster.AdminCommand); is {
			return cluster.Run(s, command)
		}
		return parsed.Run(s)
	})
}
