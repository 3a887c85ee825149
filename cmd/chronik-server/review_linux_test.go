package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/actors/config"
)

// atTerminal runs a command whose input is a terminal at which "n" has been typed. Its errors go to that
// terminal too, unless they are redirected. It returns the exit status and what the terminal shows.
func atTerminal(t *testing.T, sh shell, line string, redirected bool) (int, string) {
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skip("no pseudo-terminal:", err)
	}
	defer keyboard.Close()
	number, err := unix.IoctlGetInt(int(keyboard.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(keyboard, "n")
	p := process{args: strings.Fields(line), environ: sh.environ, stdin: terminal, stdout: terminal, stderr: terminal}
	if redirected {
		p.stdout = io.Discard
	}
	status := run(p)
	terminal.Close()
	shown, _ := io.ReadAll(keyboard) // A closed terminal ends with an error.
	return status, string(shown)
}

func TestALossOrAWeakeningAsksAtATerminal(t *testing.T) {
	node := startNode(t, func(c *config.Config) {
		c.Access.ACLs, c.Access.SuperUsers, c.Admin.RequireLogin = true, "User:ANONYMOUS", false
	})
	sh := shell{t: t}.with("CHRONIK_CONFIG=" + node.file)
	sh.run(exitOK, "topic create orders retention.ms=-1")
	sh.run(exitOK, "write orders --json "+configFile(t, oldRecord))
	for line, effect := range map[string]string{
		"topic set orders retention.ms=7":     "at most 1 record",
		"config set access.acls false":        "no ACL applies",
		"config set access.open_unruled true": "without an ACL",
		"acl allow * read orders":             "have not logged in",
		"acl allow ann admin":                 "can change all ACLs",
		"role add payments ANONYMOUS":         "has not logged in",
		"disk give-up 1 /disk --force":        "lost for good",
	} {
		status, shown := atTerminal(t, sh, line, false)
		if expect(t, shown, effect, "[y/N]", "nothing was changed"); status != exitFailed {
			t.Errorf("%s: got the status %d", line, status)
		}
		sh.run(exitUsage, line, effect, "needs --yes")
	}
	expect(t, asFields(sh.run(exitOK, "config get access.acls")), "access.acls true")
	sh.run(exitOK, "topic show orders", "-1 (unlimited)")
	for line, redirected := range map[string]bool{
		"acl allow ann read orders": false, "acl allow bob admin --yes": false, "acl allow eve admin --json": false, "acl allow joe admin": true,
	} {
		refused := redirected || strings.Contains(line, "--json")
		if status, shown := atTerminal(t, sh, line, redirected); (status != exitOK) != refused || strings.Contains(shown, "[y/N]") {
			t.Errorf("%s: got %d and %q", line, status, shown)
		}
	}
}
