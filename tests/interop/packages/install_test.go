package packages

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
)

// "go install github.com/chronik-go/chronik/cmd/chronik-server@VERSION" refuses a module that replaces or excludes
// others, and one with names of files that some system does not know.
func TestTheModuleCanBeInstalledByItsAddress(t *testing.T) {
	const root = "../../../"
	text, err := os.ReadFile(root + "go.mod")
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := modfile.Parse("go.mod", text, nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(parsed.Replace) > 0 || len(parsed.Exclude) > 0 {
		t.Error("go.mod replaces or excludes modules: go install by address does not work then")
	}
	list := exec.Command("git", "ls-files", "-z")
	list.Dir = root
	names, err := list.Output()
	if err != nil {
		t.Skip("this is no git checkout:", err)
	}
	for name := range strings.SplitSeq(strings.TrimRight(string(names), "\x00"), "\x00") {
		if err := module.CheckFilePath(name); err != nil {
			t.Error(err)
		}
	}
}
