package commands

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// shells are those that can be tested where they are installed, with what a person puts into their settings.
var shells = map[string]struct {
	arguments []string
	load      string
}{
	"bash": {[]string{"--norc", "--noprofile", "-i"}, "source <(chronik-server completion bash)"},
	"zsh": {[]string{"-f", "-i"}, "autoload -Uz compinit; compinit -u -D; " +
		"source <(chronik-server completion zsh)"},
	"fish": {[]string{"--no-config", "-i"}, "chronik-server completion fish | source"},
}

// begin starts a shell at a terminal, with the program in its path and the completion loaded.
func begin(t *testing.T, name string) *terminal {
	t.Helper()
	shell, err := exec.LookPath(name)
	if err != nil {
		t.Skip(err)
	}
	c := chronik(t)
	if err := os.Symlink(program, filepath.Join(c.home, "chronik-server")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(c.home, "a-file.toml"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	command := exec.CommandContext(bounded(t), shell, shells[name].arguments...)
	command.Env = append(c.command.Env, "PATH="+c.home+":"+os.Getenv("PATH"), "LC_ALL=C.UTF-8")
	command.Dir = c.home
	s := (&call{command: command, home: c.home}).atTerminal(t, 200)
	// It is killed by then, which is no error. Until it has ended it may write its history into the home.
	t.Cleanup(func() { _ = command.Wait() })
	s.enters(shells[name].load)
	return s
}

// completes types a line with tabs, and waits until the shell makes a text of it that contains each of some words. The
// program gives up on a cluster that takes a second to tell names, so on a stalled machine the line is typed again.
func (s *terminal) completes(keys string, words ...string) {
	s.t.Helper()
	eventually(s.t, fmt.Sprintf("%q to be completed to %q", keys, words), func() bool {
		// Ctrl-A goes to the start of the line and Ctrl-E to its end. The quotes tell output from what was typed.
		line := s.enters(keys + "\x01echo line'': \x05")
		_, line, _ = strings.Cut(line, "line:")
		return !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(line, word) })
	})
}

// enters types a command line and returns all that the shell shows until the command has ended.
func (s *terminal) enters(keys string) string {
	s.t.Helper()
	before := len(s.sees(""))
	s.types(fmt.Sprintf("%s; echo ended''-%d.\r", keys, before))
	return s.sees(fmt.Sprintf("ended-%d.", before))[before:]
}

// Real shells complete commands, flags, files, and the names that the cluster has.
func TestShellsComplete(t *testing.T) {
	t.Parallel()
	makeTopic(t, "completed-here", 1, 1, time.Now())
	makeTopic(t, "completing", 1, 1, time.Now())
	commit(t, "completed größe", "completed-here", 1)
	for name := range shells {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := begin(t, name)
			s.completes("chronik-server gro\tsho\tcompl\t", "group show completed größe")
			eventually(t, "the completed name to be quoted as the shell wants it", func() bool {
				return strings.Contains(s.enters("chronik-server group show compl\t"), "classic group, Empty, 0 members")
			})
			s.completes("chronik-server group seek x --top\tcompleti\t --conf\ta-f\t", "--topic completing", "--config a-file.toml")
			s.completes("chronik-server acl list adm\t", "list admin")
			if shown := s.enters("chronik-server group show -s " + nowhere + " comp\t\x15true"); strings.Contains(shown, "nothing listens") {
				t.Errorf("a cluster that is not there disturbs the line: %q", shown)
			}
			s.types("exit\r")
		})
	}
}
