package frozen

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// compilerError also matches the second position of a redeclaration, which is indented.
var compilerError = regexp.MustCompile(`(?m)^\t?(?:.*?/)??(\w+_test\.go):(\d+):\d+: .*`)

// compile builds the suite in place of the tests of present, and returns the executable. It removes the
// declarations that the compiler refuses, and so in the next round those that use them.
func (s *suite) compile(t *testing.T, present *suite) string {
	t.Helper()
	for _, d := range s.declarations {
		if dir, isOurs := strings.CutPrefix(d.imported, module); isOurs {
			files, err := filepath.Glob(filepath.Join(workingTree, dir, "*.go"))
			if must(t, err); len(files) == 0 {
				t.Logf("%s is gone; if it has moved, add it to movedPackages", dir)
				d.remove()
			}
		}
	}
	scratch := t.TempDir()
	program := filepath.Join(scratch, "frozen.test")
	for {
		// With -e the compiler reports all errors. The other flags are those of make test.
		command := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-trimpath", "-ldflags=-s -w",
			"-gcflags=-e -dwarf=false", "-tags=synctests", "-overlay", s.writeOverlay(t, scratch, present), "-o", program)
		command.Dir = present.dir
		command.Env = append(command.Environ(), "CGO_ENABLED=0")
		output, err := command.CombinedOutput()
		if err == nil {
			return program
		}
		if !s.removeRefused(t, string(output)) {
			t.Fatalf("%v: %v\n%s", command.Args, err, output)
		}
	}
}

func (s *suite) writeOverlay(t *testing.T, scratch string, present *suite) string {
	replacements := map[string]string{} // The keys are relative to the directory of the go command.
	for file := range present.files {
		replacements[file] = ""
	}
	for file, text := range s.files {
		replacements[file] = filepath.Join(scratch, file)
		must(t, os.WriteFile(replacements[file], text, 0o644))
	}
	text, err := json.Marshal(map[string]any{"Replace": replacements})
	must(t, err)
	overlay := filepath.Join(scratch, "overlay.json")
	must(t, os.WriteFile(overlay, text, 0o644))
	return overlay
}

// removeRefused reports whether the output of the compiler has named any declaration.
func (s *suite) removeRefused(t *testing.T, output string) (found bool) {
	for _, match := range compilerError.FindAllStringSubmatch(output, -1) {
		line, err := strconv.Atoi(match[2])
		must(t, err)
		for _, d := range s.declarations {
			if d.file == match[1] && d.first <= line && line <= d.last && !d.removed {
				if d.imported == "" {
					t.Logf("does not compile: %s", match[0][strings.Index(match[0], d.file):])
				}
				d.remove()
				found = true
			}
		}
	}
	return found
}
