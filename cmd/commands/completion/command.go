package completion

import (
	"embed"
	"fmt"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/cmd/commands/session"
)

//go:embed scripts
var scripts embed.FS

// Command is chronik-server completion.
type Command struct {
	Shell string   `arg:"" enum:"bash,zsh,fish" help:"bash, zsh or fish."`
	Words []string `arg:"" optional:"" hidden:"" help:"What was typed so far; the script passes it."`
}

// Where returns empty connection flags. The real flags are on the command line that is being completed.
func (c *Command) Where() *session.Flags { return new(session.Flags) }

// Run prints the script of a shell, or what may come next on a command line.
func (c *Command) Run(s *session.Session, parsed *kong.Context) error {
	if len(c.Words) == 0 {
		script, err := scripts.ReadFile("scripts/completion." + c.Shell)
		if err != nil {
			return err
		}
		_, err = s.Write(script)
		return err
	}
	line, quoting := c.Words, plain
	replaced := ""
	if c.Shell == "bash" {
		line, quoting = split(c.Words[0])
		if len(c.Words) > 1 { // what bash takes for the word: it also ends words at colons and equals signs
			replaced = c.Words[1]
		}
	}
	if len(line) < 2 {
		return nil
	}
	before, current := line[1:len(line)-1], line[len(line)-1]
	for _, one := range candidates(s, parsed.Model.Node, before, current) {
		text, ok := one.forShell(c.Shell, quoting, current, replaced)
		if !ok {
			continue
		}
		if err := s.Line("%s", text); err != nil {
			return err
		}
	}
	return nil
}

// candidate is a word that may stand where the cursor is.
type candidate struct{ word, help string }

// files asks the shell for names of files.
const files = ":file"

// forShell writes a candidate as a shell wants it. One that cannot be typed there is no candidate.
func (c candidate) forShell(shell string, quoting quote, current, replaced string) (string, bool) {
	if c.word == files {
		return files, true
	}
	help, _, _ := strings.Cut(c.help, "\n")
	switch shell {
	case "zsh":
		return strings.NewReplacer(`\`, `\\`, ":", `\:`).Replace(c.word) + ":" + help, true
	case "fish":
		return fmt.Sprintf("%s\t%s", c.word, help), true
	}
	text, ok := quoting.write(c.word)
	typed, _ := quoting.write(current)
	return strings.TrimPrefix(text, strings.TrimSuffix(typed, replaced)), ok
}
