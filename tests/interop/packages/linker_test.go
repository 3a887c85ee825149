package packages

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// One reachable call that looks a method up by its name, as text/template does, makes the linker keep every
// exported method of every reachable type. That adds a fifth to a program that embeds a node.
func TestTheLinkerCanDropMethodsOfAHostProgram(t *testing.T) {
	build := exec.CommandContext(t.Context(), "go", "build", "-tags", "grpcnotrace", "-ldflags=-dumpdep",
		"-o", filepath.Join(t.TempDir(), "hello"), "../../../examples/hello")
	output, err := build.CombinedOutput()
	if err != nil || !strings.Contains(string(output), "-> main.main") {
		t.Fatalf("got %v and %.2000s, want the linker's list of references", err, output)
	}
	for reference := range strings.Lines(string(output)) {
		if strings.HasSuffix(reference, "<ReflectMethod>\n") {
			t.Errorf("this reference keeps all methods: %s", reference)
		}
	}
}
