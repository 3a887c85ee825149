package fromkafka

import (
	"strings"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/fromkafka/convert"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/cmd/commands/session/properties"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/internal/textfile"
)

// Command is chronik-server config from-kafka.
type Command struct {
	File string `arg:"" name:"file" help:"The server.properties of one broker."`
	JAAS string `name:"jaas" placeholder:"FILE" help:"The JAAS file of that broker, for its Kerberos keytab and principal."`
	JSON bool   `name:"json" help:"Print JSON, for programs: configuration, to_do and no_counterpart."`
}

// Where returns the flags of a session that does not connect.
func (c *Command) Where() *session.Flags { return &session.Flags{JSON: c.JSON} }

// Run prints the configuration. If that goes to a file or a pipe, the tasks go to standard error too.
func (c *Command) Run(s *session.Session) error {
	file, err := session.ReadProperties(config.FilePath(c.File, s.Environ))
	if err != nil {
		return err
	}
	jaas, err := c.readJAAS(s)
	if err != nil {
		return ops.Misuse("--jaas: %v", err)
	}
	result, err := convert.File(file, jaas, broker.Problems)
	if err != nil {
		return ops.Misuse("%s: %v", c.File, err)
	}
	if s.JSON {
		return s.Value(result)
	}
	tasks := comment("To do:", result.ToDo)
	if !s.Terminal() {
		s.Note("%s# Properties without a counterpart, listed at the end: %d", tasks, len(result.NoCounterpart))
	}
	rest := comment("Without a counterpart:", result.NoCounterpart)
	return s.Line("%s", strings.TrimSpace(tasks+"\n"+result.Configuration+"\n"+rest))
}

func (c *Command) readJAAS(s *session.Session) (map[string][]properties.LoginModule, error) {
	if c.JAAS == "" {
		return nil, nil
	}
	text, err := session.ReadSmall(config.FilePath(c.JAAS, s.Environ))
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err != nil {
		return nil, err
	}
	return properties.ParseJAASFile(string(text))
}

func comment(title string, findings []convert.Finding) string {
	if len(findings) == 0 {
		return ""
	}
	lines := []string{"# " + title}
	for _, one := range findings {
		lines = append(lines, "#   "+show.Text(one.Property+": "+one.Text))
	}
	return strings.Join(lines, "\n") + "\n"
}
