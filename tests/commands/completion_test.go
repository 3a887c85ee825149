package commands

import (
	"os"
	"os/exec"
	"path/filepath"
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
	command := exec.CommandContext(t.Context(), shell, shells[name].arguments...)
	command.Env = append(c.command.Env, "PATH="+c.home+":"+os.Getenv("PATH"), "LC_ALL=C.UTF-8")
	command.Dir = c.home
	s := (&call{command: command, home: c.home}).atTerminal(t, 200)
	// It is killed by then, which is no error. Until it has ended it may write its history into the home.
	t.Cleanup(func() { _ = command.Wait() })
	s.types(shells[name].load + "; echo load''ed\r")
	s.sees("loaded")
	return s
}

// Real shells complete commands, flags, files, and the names that the cluster has.
func TestShellsComplete(t *testing.T) {
	makeTopic(t, "completed-here", 1, 1, time.Now())
	makeTopic(t, "completing", 1, 1, time.Now())
	commit(t, "completed größe", "completed-here", 1)
	for name := range shells {
		t.Run(name, func(t *testing.T) {
			s := begin(t, name)
			s.types("chronik-server gro\t")
			s.sees("server group")
			s.types("sho\tcompl\t")
			s.sees(`größe`)
			s.types("\r")
			s.sees("classic group, Empty, 0 members") // the name was quoted as the shell wants it
			s.types("chronik-server group seek x --top\tcompleti\t")
			s.sees("completing")
			s.types(" --conf\ta-f\t")
			s.sees("a-file.toml")
			s.types("\x15chronik-server acl list adm\t")
			s.sees("list admin")
			s.types("\x15chronik-server group show -s 127.0.0.1:1 comp\t\x15echo cal''m\r")
			if shown := s.sees("calm"); strings.Contains(shown, "nothing listens") {
				t.Errorf("a cluster that is not there disturbs the line: %q", shown)
			}
			s.types("exit\r")
		})
	}
}
