package topics

import (
	"math"
	"strings"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/topics"
)

// Command is chronik-server topic.
type Command struct {
	session.Flags

	List   List   `cmd:"" aliases:"ls" help:"List topics with their records, sizes and state."`
	Show   Show   `cmd:"" help:"Show topics in full: partitions, configs that differ from the default, groups that read them."`
	Create Create `cmd:"" help:"Create topics: topic create orders retention.ms=7d --partitions 12."`
	Set    Set    `cmd:"" help:"Change configs of topics or add partitions: topic set 'orders-*' retention.ms=7d. A change that deletes records asks first."`
	Trim   Trim   `cmd:"" aliases:"delete-records,trim-prefix" help:"Delete the oldest records of topics: topic trim orders --before 30d. Shows first what would go."`
	Delete Delete `cmd:"" aliases:"rm" help:"Delete topics with all their records. Shows first what is in them."`
}

// TopicFlag lets a command take its topics as Kafka's tools do.
type TopicFlag struct {
	Named []string `short:"t" name:"topic" placeholder:"NAME" help:"The same as the argument."`
}

// run adds the topics of the flag to names, which is a field of operation, and runs the operation. It refuses
// an empty list, which would select all topics.
func (f *TopicFlag) run(s *session.Session, operation ops.Operation, names *[]string) error {
	if *names = append(*names, f.Named...); len(*names) == 0 {
		return ops.Misuse("no topic is named; topic list shows which there are")
	}
	return operation.Run(s.Ops())
}

// List is chronik-server topic list.
type List struct {
	TopicFlag

	Topics   []string `arg:"" optional:"" name:"topic" help:"Names or patterns such as 'orders-*' (default all)."`
	Internal bool     `name:"internal" help:"List the cluster's own topics too."`
	Rate     bool     `name:"rate" help:"Measure for two seconds how fast topics grow."`
	Configs  bool     `name:"configs" help:"Show which configs are set for a topic."`
	By       string   `name:"by" enum:"name,size,records" default:"name" placeholder:"ORDER" help:"Order: name, size or records, the largest first (default name)."`
}

// Run runs the command.
func (c *List) Run(s *session.Session) error {
	list := topics.List{
		Topics: append(c.Topics, c.Named...), Internal: c.Internal, Rate: c.Rate, Configs: c.Configs, By: c.By,
	}
	return list.Run(s.Ops())
}

// Show is chronik-server topic show.
type Show struct {
	TopicFlag

	Topics []string `arg:"" optional:"" name:"topic" help:"Names or patterns such as 'orders-*'."`
	Rate   bool     `name:"rate" help:"Measure for two seconds how fast topics grow."`
	All    bool     `name:"all" help:"Show configs that have their default too."`
}

// Run runs the command.
func (c *Show) Run(s *session.Session) error {
	op := &topics.Show{Topics: c.Topics, Rate: c.Rate, All: c.All}
	return c.run(s, op, &op.Topics)
}

// Create is chronik-server topic create.
type Create struct {
	TopicFlag

	Words      []string `arg:"" optional:"" name:"topic" help:"Names, and configs as KEY=VALUE; times and sizes may have units, such as 2w and 1GiB."`
	Partitions int32    `name:"partitions" short:"p" default:"-1" placeholder:"N" help:"Number of partitions (default what the cluster is set to)."`
	Replicas   int16    `name:"replication-factor" aliases:"copies,replicas" short:"r" default:"-1" placeholder:"N" help:"Number of replicas of each partition (default what the cluster is set to)."`
	Missing    bool     `name:"if-missing" aliases:"if-not-exists" help:"Leave topics alone that exist already."`
	Yes        bool     `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *Create) Run(s *session.Session) error {
	op := &topics.Create{
		Words: c.Words, Partitions: c.Partitions, Replicas: c.Replicas, Missing: c.Missing, Yes: c.Yes,
	}
	return c.run(s, op, &op.Words)
}

// Set is chronik-server topic set.
type Set struct {
	TopicFlag

	Words      []string `arg:"" optional:"" name:"topic" help:"Names or patterns, and configs as KEY=VALUE; times and sizes may have units, such as 2w and 1GiB."`
	Partitions int32    `name:"partitions" short:"p" placeholder:"N" help:"Add partitions until there are so many; there can never be fewer."`
	Reset      []string `name:"reset" aliases:"delete-config" placeholder:"KEY" help:"Let configs have their default again."`
	Yes        bool     `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *Set) Run(s *session.Session) error {
	op := &topics.Set{Words: c.Words, Partitions: c.Partitions, Reset: c.Reset, Yes: c.Yes}
	return c.run(s, op, &op.Words)
}

// Trim is chronik-server topic trim.
type Trim struct {
	TopicFlag

	Topics     []string `arg:"" optional:"" name:"topic" help:"Names or patterns such as 'orders-*'."`
	Before     string   `name:"before" aliases:"offset" xor:"range" placeholder:"PLACE" help:"Delete the records before this offset, or before a time such as 30d (ago) or 2026-12-24."`
	All        bool     `name:"all" xor:"range" help:"Delete all records. The topic, its configs and its end offsets stay."`
	Partitions []string `sep:"none" name:"partition" aliases:"partitions" short:"p" placeholder:"N" help:"Trim only these partitions, such as 0,2."`
	DryRun     bool     `name:"dry-run" help:"Only show what would be deleted."`
	Yes        bool     `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *Trim) Run(s *session.Session) error {
	op := &topics.Trim{Topics: c.Topics, Before: c.Before, DryRun: c.DryRun, Yes: c.Yes}
	for _, list := range c.Partitions { // Kong would take an empty value for no flag, and so for all partitions.
		for text := range strings.SplitSeq(list, ",") {
			number, err := ops.ParseNumber(text)
			if err != nil || number < 0 || number > math.MaxInt32 {
				return ops.Misuse("--partition: %q is not the number of a partition", text)
			}
			op.Partitions = append(op.Partitions, int32(number))
		}
	}
	if c.All {
		op.Before = "end"
	}
	return c.run(s, op, &op.Topics)
}

// Delete is chronik-server topic delete.
type Delete struct {
	TopicFlag

	Topics []string `arg:"" optional:"" name:"topic" help:"Names or patterns such as 'orders-*'."`
	Yes    bool     `name:"yes" short:"y" help:"Do not ask."`
}

// Run runs the command.
func (c *Delete) Run(s *session.Session) error {
	op := &topics.Delete{Topics: c.Topics, Yes: c.Yes}
	return c.run(s, op, &op.Topics)
}
