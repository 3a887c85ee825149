package schemas

import (
	"cmp"
	"os"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/schemas"
)

// Command is chronik-server schema.
type Command struct {
	session.Flags
	session.RegistryFlags

	List          listCommand          `cmd:"" aliases:"ls" help:"List subjects with their latest versions."`
	Show          showCommand          `cmd:"" aliases:"get" help:"Show a version of a subject, or the schema that has an id."`
	Add           addCommand           `cmd:"" aliases:"create,register" help:"Register a schema: schema add orders-value order.avsc."`
	Check         checkCommand         `cmd:"" help:"Check that a schema is compatible with a subject. If it is not, print the reasons and exit with status 1."`
	Diff          diffCommand          `cmd:"" help:"Compare two versions of a subject (default the last two), or a version with a file."`
	Delete        deleteCommand        `cmd:"" aliases:"rm" help:"Delete a subject or one of its versions. Asks first."`
	Compatibility compatibilityCommand `cmd:"" help:"Show or set the compatibility level of a subject, or the default of the registry."`
}

// Where returns the flags of the session.
func (c *Command) Where() *session.Flags { return c.WithRegistry(c.RegistryFlags) }

type listCommand struct {
	Patterns []string `arg:"" optional:"" name:"subject" help:"Names or patterns such as 'orders-*' (default all)."`
	Deleted  bool     `name:"deleted" help:"List soft-deleted subjects too."`
}

func (c *listCommand) Run(s *session.Session) error { return (*schemas.List)(c).Run(s.Ops()) }

type showCommand struct {
	Subject  string `arg:"" optional:"" name:"subject" help:"Subject to show."`
	Version  string `arg:"" optional:"" name:"version" help:"Version to show (default latest)."`
	ID       *int   `name:"id" placeholder:"N" help:"Show the schema with this id, and the subjects that have it."`
	Deleted  bool   `name:"deleted" help:"Include soft-deleted versions."`
	TextOnly bool   `name:"text" help:"Print only the schema, to save it in a file."`
}

func (c *showCommand) Run(s *session.Session) error { return (*schemas.Show)(c).Run(s.Ops()) }

type addCommand struct {
	Subject string `arg:"" name:"subject" help:"Subject that gets the schema, such as TOPIC-value."`
	File    string `arg:"" name:"file" help:"File with the schema, or - for standard input."`
	fileFlags
	Level string `name:"compatibility" placeholder:"LEVEL" help:"Also set the compatibility level of the subject, if the schema satisfies that level."`
}

func (c *addCommand) Run(s *session.Session) error {
	proposal, err := c.read(s, c.File)
	if err != nil {
		return err
	}
	return (&schemas.Add{Subject: c.Subject, Proposal: *proposal, Compatibility: c.Level}).Run(s.Ops())
}

type checkCommand struct {
	Subject string `arg:"" name:"subject" help:"Subject to check against."`
	File    string `arg:"" name:"file" help:"File with the schema, or - for standard input."`
	fileFlags
	Level    string `name:"compatibility" placeholder:"LEVEL" help:"Check at this level (default that of the subject)."`
	AllowNew bool   `name:"allow-new" help:"Accept a valid schema if the subject does not exist yet."`
}

func (c *checkCommand) Run(s *session.Session) error {
	proposal, err := c.read(s, c.File)
	if err != nil {
		return err
	}
	check := schemas.Check{Subject: c.Subject, Proposal: *proposal, Compatibility: c.Level, AllowNew: c.AllowNew}
	return check.Run(s.Ops())
}

type diffCommand struct {
	Subject string `arg:"" name:"subject" help:"Subject whose versions are compared."`
	Old     string `arg:"" optional:"" name:"old" help:"Old version (default the one before the latest, or with a file the latest)."`
	New     string `arg:"" optional:"" name:"new" help:"New version (default latest), or a file."`
	File    string `short:"f" name:"file" placeholder:"FILE" help:"Compare with the schema in this file, or - for standard input. The file may also be the last argument."`
	fileFlags
}

func (c *diffCommand) Run(s *session.Session) (err error) {
	last := &c.New
	if c.New == "" {
		last = &c.Old
	}
	if _, err := schemas.ParseVersion(*last); err != nil && c.File == "" {
		if _, statErr := os.Stat(*last); statErr != nil && *last != "-" {
			return ops.Misuse("%q is neither a version nor a file", *last)
		}
		c.File, *last = *last, ""
	}
	diff := schemas.Diff{Subject: c.Subject, Old: c.Old, New: c.New, Normalize: c.Normalize}
	switch {
	case c.File != "" && c.New != "":
		return ops.Misuse("a file is compared with one version, and two are named")
	case c.File != "":
		if diff.Proposal, err = c.read(s, c.File); err != nil {
			return err
		}
	case c.Type != "" || len(c.References) > 0:
		return ops.Misuse("--type and --reference describe a file, and none is named")
	}
	return diff.Run(s.Ops())
}

type deleteCommand struct {
	Subject   string  `arg:"" name:"subject" help:"Subject to delete."`
	Version   *string `arg:"" optional:"" name:"version" help:"Delete only this version: a number or latest."`
	Permanent bool    `name:"permanent" help:"Delete for good. Records become unreadable unless another subject has their schema."`
	Yes       bool    `short:"y" name:"yes" help:"Do not ask."`
}

func (c *deleteCommand) Run(s *session.Session) error {
	version := *cmp.Or(c.Version, new(string))
	if c.Version != nil && version == "" { // An unset variable in a script must not select all versions.
		return ops.Misuse("the version is empty; leave it out to delete the whole subject")
	}
	deletion := schemas.Delete{Subject: c.Subject, Version: version, Permanent: c.Permanent, Yes: c.Yes}
	return deletion.Run(s.Ops())
}

type compatibilityCommand struct {
	Subject string  `arg:"" optional:"" name:"subject" help:"Subject whose level is shown or set."`
	Set     *string `name:"set" xor:"change" placeholder:"LEVEL" help:"New level: NONE, BACKWARD, FORWARD or FULL, the last three also with _TRANSITIVE."`
	Reset   bool    `name:"reset" xor:"change" help:"Delete the subject's own configuration, so that the default applies."`
	Global  bool    `name:"global" help:"Change the default of the registry, not a subject."`
}

func (c *compatibilityCommand) Run(s *session.Session) error {
	level := *cmp.Or(c.Set, new(string))
	switch {
	case c.Global && c.Subject != "", (c.Set != nil || c.Reset) && !c.Global && c.Subject == "":
		return ops.Misuse("name either a subject or --global")
	case c.Set != nil && level == "":
		return ops.Misuse("--set is empty")
	}
	return (&schemas.Compatibility{Subject: c.Subject, Set: level, Reset: c.Reset}).Run(s.Ops())
}
