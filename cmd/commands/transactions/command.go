package transactions

import (
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
)

// Command is chronik-server transaction.
type Command struct {
	session.Flags

	List  List  `cmd:"" help:"List open and hanging transactions, the oldest first. --json: transactional_id, state, producer_id (a string), started, age_seconds, timeout_ms, partitions; what is not known is null."`
	Show  Show  `cmd:"" help:"Show the transaction of a producer, and the offsets that it holds back in each partition. --json: as for list."`
	Abort Abort `cmd:"" help:"Abort an open transaction and fence its producer: shown first, done with --yes."`
}

// List is chronik-server transaction list.
type List struct {
	IDs       []string `arg:"" optional:"" name:"id" help:"Only these transactional ids; * and ? stand for any text."`
	Topic     string   `name:"topic" short:"t" placeholder:"TOPIC" help:"Only transactions in this topic."`
	OlderThan string   `name:"older-than" placeholder:"DURATION" help:"Only transactions that have been open this long, such as 5m, and hanging ones."`
	All       bool     `name:"all" short:"a" help:"Also list the transactional ids that have no open transaction."`
}

// Run runs the command.
func (c *List) Run(s *session.Session) error {
	age, err := parseAge(c.OlderThan)
	if err != nil {
		return err
	}
	return (&transactions.List{IDs: c.IDs, Topic: c.Topic, OlderThan: age, All: c.All}).Run(s.Ops())
}

// Show is chronik-server transaction show.
type Show struct {
	ID       string `arg:"" optional:"" name:"id" help:"The transactional id."`
	Producer *int64 `name:"producer" placeholder:"N" help:"The producer id, in place of the transactional id."`
}

// Run runs the command.
func (c *Show) Run(s *session.Session) error { return (*transactions.Show)(c).Run(s.Ops()) }

// Abort is chronik-server transaction abort.
type Abort struct {
	ID        string `arg:"" optional:"" name:"id" help:"The transactional id."`
	Producer  *int64 `name:"producer" placeholder:"N" help:"The producer id, in place of the transactional id."`
	OlderThan string `name:"older-than" placeholder:"DURATION" help:"Refuse if the transaction is younger than this, as the next one of a working producer is."`
	Hanging   bool   `name:"hanging" help:"Abort the producer's hanging transaction, which only its partitions know."`
	Force     bool   `name:"force" help:"Also on a cluster that cannot ensure that only this transaction is hit, such as Apache Kafka. Stop the producer first."`
	Yes       bool   `name:"yes" short:"y" help:"Abort it without a question."`
}

// Run runs the command.
func (c *Abort) Run(s *session.Session) error {
	age, err := parseAge(c.OlderThan)
	if err != nil {
		return err
	}
	abort := transactions.Abort{
		Show:    transactions.Show{ID: c.ID, Producer: c.Producer},
		Hanging: c.Hanging, Force: c.Force, OlderThan: age, Yes: c.Yes,
	}
	return abort.Run(s.Ops())
}

// parseAge parses the value of --older-than, which may be empty.
func parseAge(text string) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	age, err := config.ParseDuration(text)
	if err != nil || age < 0 {
		return 0, ops.Misuse("--older-than: %q is no length of time, such as 90s or 5m", text)
	}
	return age, nil
}
