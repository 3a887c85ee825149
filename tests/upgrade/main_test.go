package upgrade

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/chronik-go/chronik/tests/node"
)

// current is the path of the server of the working tree.
var current string

func TestMain(m *testing.M) { os.Exit(node.Main(&current, m.Run)) }

var buildRelease = sync.OnceValues(func() (string, error) { return build() })

// released returns the path of the server of the latest release, which build.sh names.
func released(t *testing.T) string {
	t.Helper()
	path, err := buildRelease()
	must(t, err)
	return path
}

// build runs build.sh with the arguments and returns the path of the server.
func build(arguments ...string) (string, error) {
	var messages bytes.Buffer
	command := exec.Command("bash", append([]string{"build.sh"}, arguments...)...)
	command.Stderr = &messages
	path, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("build the older server: %w\n%s", err, &messages)
	}
	return strings.TrimSpace(string(path)), nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
