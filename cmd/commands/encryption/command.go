package encryption

import (
	"context"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/cmd/extensions/agebucket"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/storage/vfs"
)

// timeout bounds the requests of one command.
const timeout = 5 * time.Minute

// Command is chronik-server encryption.
type Command struct {
	NewKey    NewKey    `cmd:"" name:"new-key" help:"Write a new secret key to a file, for remote.age_key_file."`
	Show      Show      `cmd:"" help:"Show the keys of the bucket, and which nodes have them."`
	AddKey    AddKey    `cmd:"" name:"add-key" help:"Let the keys of a file open the bucket too. Nodes add those of their own files by themselves."`
	RetireKey RetireKey `cmd:"" name:"retire-key" help:"Take a key out of the bucket for good, and encrypt new objects so that it cannot read them."`
}

type output struct {
	JSON bool `name:"json" help:"Print JSON, for programs."`
}

// Where returns the flags of a session that does not connect.
func (o *output) Where() *session.Flags { return &session.Flags{JSON: o.JSON} }

// NewKey is chronik-server encryption new-key.
type NewKey struct {
	output
	File string `arg:"" help:"The file, which must not exist."`
}

// Run writes the file.
func (c *NewKey) Run(s *session.Session) error {
	id, err := agebucket.NewKeyFile(c.File)
	if err != nil {
		return err
	} else if s.JSON {
		return s.Value(map[string]string{"id": id, "file": c.File})
	}
	return s.Line("key %s is in %s; keep a copy elsewhere, since no backup can be restored without it",
		id, show.Text(c.File))
}

// Show is chronik-server encryption show. The other commands print the same after their change.
type Show struct {
	output
	Config *string `short:"c" name:"config" placeholder:"FILE" help:"Configuration of a node ($CHRONIK_CONFIG)."`
}

// Run prints the state.
func (c *Show) Run(s *session.Session) error {
	return c.run(s, func(context.Context, *agebucket.Bucket, uint32) error { return nil })
}

// AddKey is chronik-server encryption add-key.
type AddKey struct {
	Show
	File string `arg:"" help:"A file with secret keys."`
}

// Run adds the keys.
func (c *AddKey) Run(s *session.Session) error {
	return c.run(s, func(ctx context.Context, b *agebucket.Bucket, _ uint32) error {
		return b.AddKeys(ctx, c.File)
	})
}

// RetireKey is chronik-server encryption retire-key.
type RetireKey struct {
	Show
	Key        string  `arg:"" help:"The id of the key, as encryption show prints it."`
	ForgetNode []int32 `name:"forget-node" placeholder:"ID" help:"Go on although these nodes have no other key, because they are gone."`
	Yes        bool    `name:"yes" short:"y" help:"Do not ask."`
}

// Run retires the key.
func (c *RetireKey) Run(s *session.Session) error {
	if err := s.Confirm(c.Yes, "Retire key "+show.Text(c.Key)+" for good?"); err != nil {
		return err
	}
	return c.run(s, func(ctx context.Context, b *agebucket.Bucket, owner uint32) error {
		return b.Retire(ctx, c.Key, owner, c.ForgetNode)
	})
}

func (c *Show) run(s *session.Session, change func(context.Context, *agebucket.Bucket, uint32) error) error {
	path := config.Path(s.Environ)
	if c.Config != nil {
		path = config.FilePath(*c.Config, s.Environ)
	}
	settings, _, err := session.ReadSettings(path, s.Environ)
	if err != nil {
		return err
	} else if settings.Remote.AgeKeyFile == "" {
		return ops.Misuse("remote.age_key_file is not set; name the configuration of a node with --config")
	}
	prefix, err := offline.OpenPrefix(vfs.OS(), settings)
	if err != nil {
		return err
	}
	b := prefix.Bucket().(*agebucket.Bucket)
	defer b.Rest()
	ctx, cancel := context.WithTimeout(s.Context, timeout)
	defer cancel()
	ownership, err := prefix.ReadOwnership(ctx) // It fails without a keyring, since a command owns nothing.
	if err != nil {
		return err
	}
	if err := change(ctx, b, ownership.Owner); err != nil {
		return err
	}
	state, err := b.State(ctx, ownership.Owner)
	if err != nil {
		return err
	}
	if settings.Remote.AgeAcceptPlain {
		s.Note("The bucket is encrypted now; remove remote.age_accept_plain from all nodes.")
	}
	return printState(s, state)
}

func printState(s *session.Session, state agebucket.State) error {
	if s.JSON {
		return s.Value(state)
	}
	table := s.Table("KEY", "STATE", "NODES")
	for _, key := range state.Keys {
		word := "active"
		if key.Retired {
			word = "retired"
		}
		table.Row(key.ID, word, show.IDs(key.Nodes, ","))
	}
	if err := table.End(); err != nil {
		return err
	}
	return s.Line("%s is encrypted: keyring %d has %s and %s; %s plain when the encryption began",
		show.Text(state.Bucket), state.Generation, show.Counted(state.Identities, "identity", "identities"),
		show.Counted(state.Copies, "intact copy", "intact copies"),
		show.Counted(state.PlainObjects, "object was", "objects were"))
}
