package queues

import (
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/queues"
)

// Command is chronik-server queue.
type Command struct {
	session.Flags

	Create Create `cmd:"" help:"Create a queue with its group and its dead-letter topic, or change one."`
	Show   Show   `cmd:"" aliases:"list,ls" help:"Count the jobs that are ready, running, waiting and dead."`
	Replay Replay `cmd:"" help:"Move the dead letters of a queue back into it."`
}

// Create is chronik-server queue create.
type Create struct {
	Topic       string `arg:"" help:"The queue's topic, which may exist."`
	Group       string `short:"g" required:"" placeholder:"NAME" help:"The share group of the workers."`
	Ordered     *bool  `negatable:"" help:"Deliver the jobs of a key one at a time, in order."`
	Backoff     string `placeholder:"DURATION" help:"Wait before a job's second delivery (default 1s); it doubles."`
	DeadLetters string `name:"dead-letters" placeholder:"TOPIC" help:"The dead-letter topic (default: dlq.TOPIC)."`
	Partitions  int32  `default:"-1" placeholder:"N" help:"Partitions of a new topic."`
}

// Run runs the command.
func (c *Create) Run(s *session.Session) error {
	create := queues.Create{
		Topic: c.Topic, Group: c.Group, Ordered: c.Ordered, DeadLetters: c.DeadLetters, Partitions: c.Partitions,
	}
	if c.Backoff != "" {
		wait, err := config.ParseDuration(c.Backoff)
		if err != nil || wait != 0 && wait < time.Millisecond {
			return ops.Misuse("--backoff: %q is no length of time, such as 500ms or 10s", c.Backoff)
		}
		create.Backoff = &wait
	}
	return create.Run(s.Ops())
}

// Show is chronik-server queue show.
type Show struct {
	Topics []string `arg:"" optional:"" name:"topic" help:"Only these queues."`
}

// Run runs the command.
func (c *Show) Run(s *session.Session) error { return (&queues.Show{Topics: c.Topics}).Run(s.Ops()) }

// Replay is chronik-server queue replay.
type Replay struct {
	Topic string `arg:"" help:"The queue."`
	Group string `short:"g" placeholder:"NAME" help:"Whose dead letters, if the queue has several groups."`
}

// Run runs the command.
func (c *Replay) Run(s *session.Session) error { return (*queues.Replay)(c).Run(s.Ops()) }
