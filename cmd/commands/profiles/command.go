package profiles

import (
	"cmp"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strings"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Command is chronik-server profile.
type Command struct {
	Add    addCommand    `cmd:"" help:"Save the connection flags of this command under a name: profile add production -s a.example:9094 -u ann."`
	Use    useCommand    `cmd:"" help:"Make a profile the default of all commands."`
	List   listCommand   `cmd:"" help:"List the profiles, without their passwords."`
	Remove removeCommand `cmd:"" help:"Remove a profile."`
}

// output is the flag of the commands that take no connection flags.
type output struct {
	JSON bool `name:"json" help:"Print the profiles as JSON, for programs."`
}

// Where returns the flags of a session that does not connect.
func (o *output) Where() *session.Flags { return &session.Flags{JSON: o.JSON} }

type addCommand struct {
	session.Flags
	session.RegistryFlags

	Name    string `arg:"" name:"name" help:"Name of the profile."`
	Use     bool   `name:"use" help:"Also make it the default."`
	Replace bool   `name:"replace" help:"Replace a profile of this name."`
}

type useCommand struct {
	output

	Name string `arg:"" optional:"" name:"profile" help:"Name of the profile."`
	None bool   `name:"none" help:"Have no default profile, so that commands ask the node on this machine."`
}

type removeCommand struct {
	output

	Name string `arg:"" name:"profile" help:"Name of the profile."`
}

// isValidName compiles its expression on each call. That allocates 4 MB, which other commands need not pay.
func isValidName(name string) bool {
	return regexp.MustCompile(`^[\pL\pN][\pL\pN ._-]{0,99}$`).MatchString(name)
}

func (a *addCommand) Run(s *session.Session) error {
	name := strings.TrimSpace(a.Name)
	if !isValidName(name) {
		return ops.Misuse("the name of a profile has 1 to 100 letters, digits, spaces, dots, _ and -, " +
			"and begins with a letter or digit")
	}
	profile, err := a.profile(s.Environ)
	if err != nil {
		return err
	}
	return change(s, func(d *document) (string, error) {
		if known, err := d.Find(name); err == nil {
			if name = known; !a.Replace && !reflect.DeepEqual(d.Profile[name], profile) {
				return "", ops.Misuse("%s has another profile named %s; --replace replaces it", d.Path, name)
			}
			d.remove(name)
		}
		if d.add(name, profile); a.Use {
			d.use(name)
			return fmt.Sprintf("saved %s in %s as the default profile", name, d.Path), nil
		}
		return fmt.Sprintf("saved %s in %s", name, d.Path), nil
	})
}

// profile returns the checked flags, with absolute paths.
func (a *addCommand) profile(environ []string) (p session.Profile, err error) {
	if a.Config != nil || a.Profile != nil {
		return p, ops.Misuse("a profile cannot refer to --config or another --profile; give --server")
	}
	text := func(flag *string) string { return strings.TrimSpace(*cmp.Or(flag, new(string))) }
	p = session.Profile{
		AdminURL: text(a.AdminURL), User: text(a.User), PasswordFile: text(a.PasswordFile),
		Mechanism: strings.ToUpper(text(a.Mechanism)), TLS: a.TLS, CA: text(a.CA), Cert: text(a.Cert),
		Key: text(a.Key), CommandConfig: text(a.CommandConfig), RegistryFlags: a.RegistryFlags,
	}
	p.Server = append(p.Server, a.Server...)
	here, err := os.Getwd()
	if err != nil {
		return p, err
	}
	p.ResolvePaths(here, environ)
	return p, p.Check()
}

func (u *useCommand) Run(s *session.Session) error {
	if u.None == (u.Name != "") {
		return ops.Misuse("name a profile or give --none; profile list shows the profiles")
	}
	return change(s, func(d *document) (string, error) {
		if u.None {
			d.use("")
			return "there is no default profile", nil
		}
		name, err := d.Find(u.Name)
		d.use(name)
		return name + " is the default profile", err
	})
}

func (r *removeCommand) Run(s *session.Session) error {
	return change(s, func(d *document) (string, error) {
		name, err := d.Find(r.Name)
		if err != nil {
			return "", err
		}
		message := "removed " + name
		if isDefault(d.Profiles, name) {
			d.use("")
			message += "; there is no default profile now"
		}
		d.remove(name)
		return message, nil
	})
}

// change edits the file, and prints the message of the edit, or with --json all profiles.
func change(s *session.Session, edit func(*document) (message string, err error)) error {
	var message string
	saved, err := update(s.Environ, func(d *document) (err error) {
		message, err = edit(d)
		return err
	})
	if err != nil {
		return err
	}
	if noteDefault(s, saved); s.JSON {
		return s.Value(rowsOf(saved))
	}
	return s.Line("%s", show.Text(message))
}
