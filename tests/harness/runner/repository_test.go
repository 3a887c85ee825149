package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestMain lets go test start test binaries through this one, as it does through the runner.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == execCommand {
		main()
		return
	}
	os.Exit(m.Run())
}

// repository is a temporary git repository with a Go module.
type repository struct {
	t    *testing.T
	root string
}

func newRepository(t *testing.T) repository {
	for _, program := range []string{"git", "make"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	r := repository{t, t.TempDir()}
	r.git("init")
	r.write("go.mod", "module "+strings.TrimSuffix(module, "/"))
	r.write(".gitignore", "/bin/")
	return r
}

func (r repository) write(name, text string) {
	r.t.Helper()
	file := filepath.Join(r.root, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		r.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		r.t.Fatal(err)
	}
}

func (r repository) git(args ...string) {
	r.t.Helper()
	identity := []string{"-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"}
	if _, err := output(r.root, "git", append(identity, args...)...); err != nil {
		r.t.Fatal(err)
	}
}
