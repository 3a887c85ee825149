package groups

import (
	"fmt"
	"io"
	"os"
	"strconv"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/groups"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/internal/textfile"
)

// Command is chronik-server group.
type Command struct {
	session.Flags

	List   List   `cmd:"" help:"List groups with their members, their lag and why they are stuck. --json: name, type, state, members, topics, lag (in offsets), lag_seconds (of the oldest record that is not read), reasons."`
	Show   Show   `cmd:"" help:"Show the members and offsets of groups, and why they do not advance. --json: a list of groups with reasons, members and partitions; what is not known is null."`
	Seek   Seek   `cmd:"" help:"Reset the offsets of a group that has no members: shown first, done with --yes."`
	Config Config `cmd:"" help:"Show the configs of a group, or change them: group config billing consumer.session.timeout.ms=1m."`
	Delete Delete `cmd:"" help:"Delete groups with their offsets: shown first, done with --yes."`

	DeleteOffsets DeleteOffsets `cmd:"" name:"delete-offsets" help:"Delete the offsets of a group in topics that it no longer reads: shown first, done with --yes."`
}

// List is chronik-server group list.
type List struct {
	Group []string `arg:"" optional:"" help:"Only these; * and ? stand for any text."`
}

// Run runs the command.
func (c *List) Run(s *session.Session) error {
	return (&groups.List{Group: c.Group, RequireAll: true}).Run(s.Ops())
}

// Show is chronik-server group show.
type Show struct {
	Group []string `arg:"" help:"Groups to show; * and ? stand for any text."`
}

// Run runs the command.
func (c *Show) Run(s *session.Session) error {
	return (&groups.Show{Group: c.Group}).Run(s.Ops())
}

// Seek is chronik-server group seek.
type Seek struct {
	Group string   `arg:"" help:"Group to move. With --topic or --file it may be a new one."`
	To    Place    `name:"to" xor:"place" required:"" placeholder:"PLACE" help:"start, end, an offset, +100 or -100 offsets from where it is, or the first record from a time on: 2h (ago), 2026-12-24 or 2026-12-24T10:30."`
	Like  string   `name:"like" xor:"place" required:"" placeholder:"GROUP" help:"Copy the offsets of this group."`
	File  string   `name:"file" aliases:"from-file,to-file" xor:"place" placeholder:"FILE" help:"Take the offsets from what group show --json has printed, or from lines of TOPIC,PARTITION,OFFSET; - is standard input."`
	Topic []string `name:"topic" short:"t" sep:"none" placeholder:"TOPIC[:PARTITIONS]" help:"Only in this topic, such as orders or orders:0-3,7; may be repeated (default all topics of the group)."`
	Yes   bool     `name:"yes" short:"y" help:"Move it without a question."`
}

// Run runs the command.
func (c *Seek) Run(s *session.Session) error {
	seek := groups.Seek{Group: c.Group, To: string(c.To), Like: c.Like, Topic: c.Topic, Yes: c.Yes}
	if c.File != "" {
		var err error
		if seek.File, err = readOffsets(s, c.File); err != nil {
			return ops.Misuse("--file: %v", err)
		}
	}
	return seek.Run(s.Ops())
}

// maxFileBytes bounds a file with offsets. A longer one is refused.
const maxFileBytes = 64 << 20

// readOffsets returns the text of a file, or of standard input for "-". The result is not nil.
func readOffsets(s *session.Session, path string) ([]byte, error) {
	in := s.Stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		in = file
	}
	text, err := io.ReadAll(io.LimitReader(textfile.NewReader(in), maxFileBytes+1))
	if len(text) > maxFileBytes {
		return nil, fmt.Errorf("it has more than %s", show.Bytes(maxFileBytes))
	}
	return text, err
}

// Config is chronik-server group config.
type Config struct {
	Group   string   `arg:"" help:"Group; it need not exist yet."`
	Configs []string `arg:"" optional:"" name:"config" help:"Configs as KEY=VALUE; times may have units, such as 30s."`
	Reset   []string `name:"reset" placeholder:"KEY" help:"Let configs have their default again."`
}

// Run runs the command.
func (c *Config) Run(s *session.Session) error { return (*groups.Configure)(c).Run(s.Ops()) }

// Delete is chronik-server group delete.
type Delete struct {
	Group []string `arg:"" help:"Groups to delete; * and ? stand for any text."`
	Yes   bool     `name:"yes" short:"y" help:"Delete them without a question."`
}

// Run runs the command.
func (c *Delete) Run(s *session.Session) error { return (*groups.Delete)(c).Run(s.Ops()) }

// DeleteOffsets is chronik-server group delete-offsets.
type DeleteOffsets struct {
	Group string   `arg:"" help:"Group whose offsets are deleted."`
	Topic []string `name:"topic" short:"t" sep:"none" required:"" placeholder:"TOPIC[:PARTITIONS]" help:"Those in this topic, such as orders, 'orders-*' or orders:0-3,7; may be repeated."`
	Yes   bool     `name:"yes" short:"y" help:"Delete them without a question."`
}

// Run runs the command.
func (c *DeleteOffsets) Run(s *session.Session) error { return (*groups.DeleteOffsets)(c).Run(s.Ops()) }

// Place is the value of --to. It may begin with a minus, which other flags cannot.
type Place string

// Decode implements kong.MapperValue.
func (p *Place) Decode(c *kong.DecodeContext) error {
	token := c.Scan.Pop()
	text := fmt.Sprint(token.Value)
	if token.IsEOL() || !token.IsValue() && !isNumber(text) {
		return fmt.Errorf("expected a place, such as start or -100")
	}
	*p = Place(text)
	return nil
}

func isNumber(text string) bool {
	_, err := strconv.ParseInt(text, 10, 64)
	return err == nil
}
