package released

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
)

// apiFile is the API of a release as Go declarations: see flatten.
const apiFile = "api.txt"

// Code that was written against the supported packages of a release still compiles, and their constants have the
// same values.
func TestTheGoAPIIsCompatible(t *testing.T) {
	t.Parallel()
	supported, compiled := loadSupported(t)
	present := flatten(supported)
	for release, text := range recorded(t, apiFile, present) {
		for _, one := range apiBreaks(t, text, present, compiled) {
			t.Errorf("incompatible with %s/%s: %s", release, apiFile, one)
		}
	}
}

// loadSupported returns the supported packages, and an importer for their dependencies.
func loadSupported(t *testing.T) (supported []*types.Package, compiled types.Importer) {
	t.Helper()
	paths := supportedPackages(t)
	compiled = compiledPackages(t, paths)
	for _, path := range paths {
		loaded, err := compiled.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		supported = append(supported, loaded)
	}
	return supported, compiled
}

// firstColumn finds the names in a table of the manual.
var firstColumn = regexp.MustCompile("(?m)^\\| `([^`]+)` \\|")

// supportedPackages returns the import paths that the manual promises to keep. The exports of a package that is
// dropped from the manual count as removed.
func supportedPackages(t *testing.T) (paths []string) {
	t.Helper()
	manual := string(readFile(t, filepath.Join(*tree, "docs/use/embedding.md")))
	_, table, found := strings.Cut(manual, "\n| package | for |\n")
	if !found {
		t.Fatal("docs/use/embedding.md has no table of supported packages with the columns package and for")
	}
	table, _, _ = strings.Cut(table, "\n\n")
	for _, row := range firstColumn.FindAllStringSubmatch(table, -1) {
		paths = append(paths, module+"/"+row[1])
	}
	return paths
}

// compiledPackages returns an importer for packages and their dependencies, which reads what the compiler has left
// in the build cache.
func compiledPackages(t *testing.T, paths []string) types.Importer {
	t.Helper()
	listed := goCommand(t, *tree, append([]string{"list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}"}, paths...)...)
	files := map[string]string{}
	for line := range strings.Lines(string(listed)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[path] = file
	}
	return importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		if files[path] == "" {
			return nil, fmt.Errorf("the supported packages no longer depend on %s", path)
		}
		return os.Open(files[path])
	})
}

// apiBreaks compares two results of flatten.
//
// It accepts additions only. apidiff would also accept a wider number type or a function that became a variable, but
// those change how values overflow, convert and encode.
func apiBreaks(t *testing.T, released, present string, dependencies types.Importer) (found []string) {
	t.Helper()
	after, err := typeCheck("api", present, dependencies)
	if err != nil {
		t.Fatalf("BUG: flatten wrote invalid Go: %v", err)
	}
	before, err := typeCheck("api", released, dependencies)
	if err != nil {
		return []string{fmt.Sprintf("a type of another module that the release exposed is gone: %v", err)}
	}
	for _, change := range apidiff.Changes(before, after).Changes {
		if !change.Compatible || !strings.HasSuffix(change.Message, ": added") {
			found = append(found, unflatten(change.Message))
		}
	}
	return found
}

func typeCheck(path, source string, dependencies types.Importer) (*types.Package, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	config := types.Config{Importer: dependencies, IgnoreFuncBodies: true}
	return config.Check(path, positions, []*ast.File{file}, nil)
}
