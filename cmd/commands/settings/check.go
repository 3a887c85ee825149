package settings

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/fromkafka/convert"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/show"
)

// Check checks a configuration.
type Check struct {
	session.Flags

	File string `arg:"" optional:"" name:"file" help:"The file (default that of --config or $CHRONIK_CONFIG)."`

	KafkaEnv   bool `name:"kafka-env" help:"As with start."`
	Production bool `help:"Also apply the checklist for production to the values in effect, including those that the cluster stores: authentication, TLS, ACLs and auditing."`
}

// checked is the JSON output of config check.
type checked struct {
	File     string    `json:"file"`
	Usable   bool      `json:"usable"`
	Problems []problem `json:"problems"`
	Notes    []string  `json:"notes"` // what a start would log
}

type problem struct {
	Origin string `json:"origin"` // "chronik.toml:12", "environment CHRONIK_BIND"; may be empty
	Key    string `json:"key"`    // may be empty
	Reason string `json:"reason"`
}

// Run validates the configuration and its certificate and key files without starting a node. The exit status
// is that of a start: 2 for invalid settings, and 1 for other problems.
func (c *Check) Run(s *session.Session, line *kong.Context) error {
	path := config.Path(s.Environ)
	if c.Config != nil {
		path = config.FilePath(*c.Config, s.Environ)
	}
	if c.File != "" {
		path = config.FilePath(c.File, s.Environ)
	}
	if path == "" && !c.KafkaEnv && !configures(s.Environ) {
		return ops.Misuse("no file is named")
	}
	source, err := sourceOf(path, s.Environ, line)
	if err != nil {
		return ops.Misuse("%v", err)
	}
	settings, notes, wrong := startable(source, c.KafkaEnv)
	if settings != nil {
		notes = append(notes, closedByDefault(settings)...)
	}
	var later []config.Problem
	title := "a node could not start:"
	if wrong == nil {
		tls := checkTLS(settings)
		later = slices.Concat(startupProblems(settings), tls.fatal, badIssuerFiles(settings), badKerberos(settings))
		if len(later) == 0 {
			title = "a node would start, but some of its connections would fail:"
		}
		later, notes = append(later, tls.problems...), slices.Concat(notes, tls.notes, firstUserNotes(settings))
		if c.Production {
			if len(later) == 0 {
				title = "a node would start, but the configuration is not safe for production:"
			}
			unsafe, unknown := c.checkProduction(s, settings)
			later, notes = append(later, unsafe...), append(notes, unknown...)
		}
	}
	problems := slices.Concat(wrong, later)
	if s.JSON {
		err = s.Value(result(path, problems, notes))
	} else {
		for _, note := range notes {
			s.Note("Note: %s", show.Text(note))
		}
	}
	switch {
	case wrong != nil:
		return unusable(problems)
	case len(later) > 0:
		return errors.New(withProblems(title, later))
	case err != nil || s.JSON:
		return err
	}
	path = cmp.Or(path, "the environment")
	if c.Production {
		return s.Line("%s can be used in production", show.Text(path))
	}
	return s.Line("%s can be used", show.Text(path))
}

// configures reports whether the environment has a setting, as that of a container does.
func configures(environ []string) bool {
	names := []string{convert.Switch}
	for _, setting := range config.Settings() {
		if setting.Key != "admin.api_key" { // Commands take this variable too, so it is no sign of a node.
			names = append(names, setting.Env...)
		}
	}
	return slices.ContainsFunc(names, func(name string) bool { return config.Variable(environ, name) != "" })
}

// firstUserNotes returns a note if a new cluster would admit nobody. That is not a problem, since the check
// cannot know whether the cluster exists and has users.
func firstUserNotes(c *config.Config) []string {
	if c.Access.FirstUser != "" || !c.NeedsPasswords() {
		return nil
	}
	return []string{"every listener needs a password and access.first_user is not set, so no Kafka client " +
		"could log in to a new cluster; set it on all nodes before their first start"}
}

func result(path string, problems []config.Problem, notes []string) checked {
	found := checked{File: path, Usable: len(problems) == 0, Problems: []problem{}, Notes: []string{}}
	for _, note := range notes {
		found.Notes = append(found.Notes, redact.Text(note))
	}
	for _, one := range problems {
		one.Key, one.Reason = redact.Text(one.Key), redact.Text(one.Reason)
		found.Problems = append(found.Problems, problem(one))
	}
	return found
}

// unusable is the error for a wrong configuration, in the words of a start.
func unusable(problems []config.Problem) error {
	return ops.Misuse("%s", withProblems("the configuration cannot be used:", problems))
}

// withProblems writes one problem a line, so that a file can be corrected in one go.
func withProblems(title string, problems []config.Problem) string {
	lines := []string{title}
	for _, one := range problems {
		lines = append(lines, "  "+show.Text(one.String()))
	}
	return strings.Join(lines, "\n")
}
