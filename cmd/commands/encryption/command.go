package encryption

import (
	"context"
	"errors"
	"fmt"
	"slices"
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
func (c *Show) Run(s *session.Session) error { return c.run(s, noChange) }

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
	before, _, err := c.apply(s, noChange)
	if err != nil {
		return err
	} else if !slices.ContainsFunc(before.Keys, func(key agebucket.KeyState) bool { return key.ID == c.Key }) {
		return fmt.Errorf("the keyring has no key %q; encryption show lists its keys", c.Key)
	}
	if err := s.Confirm(c.Yes, "Retire key "+show.Text(c.Key)+" for good?"); err != nil {
		return err
	}
	return c.run(s, func(ctx context.Context, b *agebucket.Bucket, owner uint32) error {
		return b.Retire(ctx, c.Key, owner, c.ForgetNode)
	})
}

// keyringChange changes the keyring of a bucket, whose owner has the number.
type keyringChange func(ctx context.Context, b *agebucket.Bucket, owner uint32) error

func noChange(context.Context, *agebucket.Bucket, uint32) error { return nil }

func (c *Show) run(s *session.Session, change keyringChange) error {
	state, acceptsPlain, err := c.apply(s, change)
	if err != nil {
		return err
	} else if acceptsPlain {
		s.Note("The bucket is encrypted now; remove remote.age_accept_plain from all nodes.")
	}
	return printState(s, state)
}

// apply returns the state after a change, and the value of remote.age_accept_plain.
func (c *Show) apply(s *session.Session, change keyringChange,
) (state agebucket.State, plain bool, err error) {
	settings, err := c.settings(s)
	if err != nil {
		return state, false, err
	}
	prefix, err := offline.OpenPrefix(vfs.OS(), settings)
	if err != nil {
		return state, false, err
	}
	b := prefix.Bucket().(*agebucket.Bucket)
	defer b.Rest()
	ctx, cancel := context.WithTimeout(s.Context, timeout)
	defer cancel()
	ownership, err := prefix.ReadOwnership(ctx) // It fails without a keyring, since a command owns nothing.
	if plain = settings.Remote.AgeAcceptPlain; plain && errors.Is(err, agebucket.ErrPlain) {
		err = fmt.Errorf("%s is still plain: the encryption waits for the other nodes, and begins when all have "+
			"been restarted with remote.age_key_file and remote.age_accept_plain", b)
	}
	if err == nil {
		err = change(ctx, b, ownership.Owner)
	}
	if err == nil {
		state, err = b.State(ctx, ownership.Owner)
	}
	return state, plain, err
}

// settings returns the configuration of a node that has a key file.
func (c *Show) settings(s *session.Session) (*config.Config, error) {
	path := config.Path(s.Environ)
	if c.Config != nil {
		path = config.FilePath(*c.Config, s.Environ)
	}
	settings, _, err := session.ReadSettings(path, s.Environ)
	switch {
	case err != nil || settings.Remote.AgeKeyFile != "":
		return settings, err
	case path != "":
		return nil, ops.Misuse("remote.age_key_file is not set in %s, so that node has no key", show.Text(path))
	}
	return nil, ops.Misuse("remote.age_key_file is not set; name the configuration of a node with --config")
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
