package records

import (
	"context"
	"path"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/records"
)

// Copy is chronik-server copy.
type Copy struct {
	session.Flags
	session.RegistryFlags

	Source string `arg:"" name:"source" placeholder:"TOPIC" help:"Topic to read, or a pattern such as 'orders-*'."`
	Target string `arg:"" name:"target" placeholder:"TOPIC" help:"Topic to write to."`

	Selection
	Placement
}

// Where returns the flags of the session.
func (c *Copy) Where() *session.Flags { return c.WithRegistry(c.RegistryFlags) }

// Help is printed by copy --help.
func (*Copy) Help() string {
	return `The copies have the same keys, values, headers and times, and new offsets. They keep their partitions, unless
a key would then be in two. A missing target gets the partitions and the retention of the first source.

With --group, offsets are committed once the copies are stored, so a repeated command goes on where the last
one has stopped. For another cluster, use read --json | write --json.`
}

// Run reads the source and writes its records to the target.
func (c *Copy) Run(s *session.Session) error {
	if matches, _ := path.Match(c.Source, c.Target); matches { // The read refuses a malformed pattern.
		return ops.Misuse("topic %q would be copied into itself", c.Target)
	}
	writing := s.Ops() // Its context is not the one that ends the read below.
	ctx, stopReading := context.WithCancel(s.Context)
	defer stopReading()
	s.Context = ctx
	read := Read{Topics: []string{c.Source}, Selection: c.Selection}
	plan, err := read.plan(s)
	if err != nil {
		return err
	}
	write := c.operation(s, c.Target)
	write.CreateLike, write.StopFeed = plan.parts[0].topic, stopReading
	write.Feed = func(sink *records.Sink) error {
		plan.out.redirect(&read, sink)
		return read.perform(s, plan)
	}
	return write.Run(writing)
}
