package topics

import (
	"github.com/chronik-go/chronik/actors/admin/client/topics"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

// Command is chronik-server topic.
type Command struct {
	session.Flags

	List   List   `cmd:"" help:"List topics with their records, sizes and state."`
	Show   Show   `cmd:"" help:"Show topics in full: partitions, configs that differ from the default, groups that read them."`
	Create Create `cmd:"" help:"Create topics: topic create orders retention.ms=7d --partitions 12."`
	Set    Set    `cmd:"" help:"Change configs of topics or add partitions: topic set 'orders-*' retention.ms=7d."`
	Delete Delete `cmd:"" help:"Delete topics with all their records. Shows first what is in them."`
}

// List is chronik-server topic list.
type List struct {
	Topics   []string `arg:"" optional:"" name:"topic" help:"Names or patterns such as 'orders-*' (default all)."`
	Internal bool     `name:"internal" help:"List the cluster's own topics too."`
	Rate     bool     `name:"rate" help:"Measure for two seconds how fast topics grow."`
	Configs  bool     `name:"configs" help:"Show which configs are set for a topic."`
	By       string   `name:"by" enum:"name,size,records" default:"name" placeholder:"ORDER" help:"Order: name, size or records, the largest first (default name)."`
}

// Run runs the command.
func (c *List) Run(s *session.Session) error { return (*topics.List)(c).Run(s.Ops()) }

// Show is chronik-server topic show.
type Show struct {
	Topics []string `arg:"" name:"topic" help:"Names or patterns such as 'orders-*'."`
	Rate   bool     `name:"rate" help:"Measure for two seconds how fast topics grow."`
	All    bool     `name:"all" help:"Show configs that have their default too."`
}

// Run runs the command.
func (c *Show) Run(s *session.Session) error { return (*topics.Show)(c).Run(s.Ops()) }

// Create is chronik-server topic create.
type Create struct {
	Words      []string `arg:"" name:"topic" help:"Names, and configs as KEY=VALUE; 7d and 1GiB are understood."`
	Partitions int32    `name:"partitions" short:"p" default:"-1" placeholder:"N" help:"Number of partitions (default what the cluster is set to)."`
	Replicas   int16    `name:"replication-factor" aliases:"copies" short:"r" default:"-1" placeholder:"N" help:"Number of replicas of each partition (default what the cluster is set to)."`
	Missing    bool     `name:"if-missing" help:"Leave topics alone that exist already."`
}

// Run runs the command.
func (c *Create) Run(s *session.Session) error { return (*topics.Create)(c).Run(s.Ops()) }

// Set is chronik-server topic set.
type Set struct {
	Words      []string `arg:"" name:"topic" help:"Names or patterns, and configs as KEY=VALUE; 7d and 1GiB are understood."`
	Partitions int32    `name:"partitions" short:"p" placeholder:"N" help:"Add partitions until there are so many; there can never be fewer."`
	Reset      []string `name:"reset" placeholder:"KEY" help:"Let configs have their default again."`
}

// Run runs the command.
func (c *Set) Run(s *session.Session) error { return (*topics.Set)(c).Run(s.Ops()) }

// Delete is chronik-server topic delete.
type Delete struct {
	Topics []string `arg:"" name:"topic" help:"Names or patterns such as 'orders-*'."`
	Yes    bool     `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *Delete) Run(s *session.Session) error { return (*topics.Delete)(c).Run(s.Ops()) }
