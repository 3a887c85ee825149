package setup

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// standIns replace the programs that need another machine. They act on the files of the test's directory: the
// node runs with running.toml, and a file named after a step makes that step fail.
var standIns = map[string]string{
	"ssh":     `shift; cd "$ROOT/home" && exec sh -c "$*"`,
	"install": `shift 5; PATH=${PATH#*:} exec install --compare "$@"`, // The service's group does not exist here.
	"systemctl": `case $* in
		*is-active*) test -e "$ROOT/running.toml" ;;
		*) test ! -e "$ROOT/fail-start" && cp "$CHRONIK_CONFIG" "$ROOT/running.toml" ;;
		esac`,
	"chronik-server": `file=$CHRONIK_CONFIG; [ "${3-}" != --config ] || file=$4
		[ "$1" = config ] || { test ! -e "$ROOT/fail-$2" && cmp -s "$file" "$ROOT/running.toml"; }`,
}

// site is a directory with the files of init, and with those of one node's machine.
type site struct {
	*testing.T
	root string
}

func newSite(t *testing.T) site {
	if runtime.GOOS != "linux" {
		t.Skip("install.sh is for the Linux packages")
	}
	s := site{t, t.TempDir()}
	c := &cluster{Dir: filepath.Join(s.root, "cluster")}
	if err := c.addNew("a.example"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.write(); err != nil {
		t.Fatal(err)
	}
	s.succeeds(`mkdir bin etc tmp home && touch home/mine &&
		sed -i "s|/etc/chronik|$ROOT/etc|; s|/var/lib/|$ROOT/|; s|/usr/share/|$ROOT/|" cluster/node-1/install.sh`)
	for name, script := range standIns {
		if err := os.WriteFile(filepath.Join(s.root, "bin", name), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func (s site) succeeds(script string) {
	s.Helper()
	shell := exec.Command("sh", "-c", script)
	shell.Dir, shell.Env = s.root, []string{
		"ROOT=" + s.root, "TMPDIR=" + s.root + "/tmp", "PATH=" + s.root + "/bin:" + os.Getenv("PATH"),
	}
	if printed, err := shell.CombinedOutput(); err != nil {
		s.Fatalf("%s: %v\n%s", script, err, printed)
	}
}

const (
	deploy    = "sh cluster/deploy.sh"
	isCurrent = "cmp running.toml cluster/node-1/chronik.toml"
	edit      = "echo '# changed' >> cluster/node-1/chronik.toml"
)

func all(commands ...string) string { return strings.Join(commands, " && ") }

func TestDeployRemovesOnlyItsOwnTemporaryDirectory(t *testing.T) {
	s := newSite(t)
	s.succeeds(all("! TMPDIR=$ROOT/missing "+deploy, `test "$(ls home)" = mine`))
	s.succeeds(all("mkdir 'tmp/a b'", `TMPDIR="$ROOT/tmp/a b" `+deploy, isCurrent, "rmdir 'tmp/a b'"))
}

func TestDeployUnpacksWhereOthersCannotRead(t *testing.T) {
	newSite(t).succeeds(all("chmod 755 cluster/node-1",
		`echo 'test "$(stat -c %a .)" = 700' > cluster/node-1/install.sh`, deploy))
}

func TestDeployInstallsNothingOfAnIncompleteFolder(t *testing.T) {
	newSite(t).succeeds(all("rm cluster/certs/a.example.pem", "! "+deploy, `test -z "$(ls etc)"`))
}

func TestDeployTakesItsOwnFolderAndEveryNode(t *testing.T) {
	newSite(t).succeeds(all("mkdir -p other/cluster", "truncate -s -1 cluster/nodes.txt",
		"CDPATH=$ROOT/other "+deploy, isCurrent))
}

func TestDeployNeverRestartsANodeThatTheClusterNeeds(t *testing.T) {
	for name, before := range map[string]string{
		"first run":              "true",
		"after a failed restart": all("touch fail-start", "! "+deploy, "rm fail-start"),
		"after a slow catch-up":  all("touch fail-ready", "! "+deploy, "rm fail-ready", edit),
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.succeeds(all(deploy, edit, before))
			s.succeeds(all("touch fail-can-stop", "! "+deploy, "! "+isCurrent))
			s.succeeds(all("rm fail-can-stop", deploy, isCurrent, deploy+" | grep 'no restart'"))
		})
	}
}

func TestDeployReplacesAFileThatWasMovedAway(t *testing.T) {
	s := newSite(t)
	s.succeeds(all(deploy, "echo '# mine' >> etc/chronik.toml", deploy+" 2>&1 | grep 'move it away'"))
	s.succeeds(all("mv etc/chronik.toml mine.toml", deploy, "cmp etc/chronik.toml cluster/node-1/chronik.toml"))
}

func TestDeployRepairsANodeThatItsLastRunHasBroken(t *testing.T) {
	s := newSite(t)
	s.succeeds(all(deploy, edit, "touch fail-ready", "! "+deploy))
	s.succeeds(all(edit, "touch fail-can-stop", "! "+deploy, isCurrent))
}
