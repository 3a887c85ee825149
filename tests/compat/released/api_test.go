package released

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
)

// apiFile is the API of a release as Go declarations: see flatten.
const apiFile = "api.txt"

// Code that keeps to the promise of the last release still compiles, and its constants have the same values.
func TestTheGoAPIIsCompatible(t *testing.T) {
	t.Parallel()
	names := supportedNames(t)
	compiled := compiledPackages(t, slices.Sorted(maps.Keys(names)))
	promised, err := newPromise(names, compiled)
	if err != nil {
		t.Fatal(err)
	}
	present := flatten(promised)
	for _, one := range apiBreaks(t, recorded(t, apiFile, present), present, compiled) {
		if !variadicReject.MatchString(one) {
			t.Errorf("incompatible with %s: %s", filepath.Join(recordDir(t), apiFile), one)
		}
	}
}

// variadicReject matches a change with which every call still compiles. The page on upgrades has the step for method
// values and interfaces.
var variadicReject = regexp.MustCompile(`Job\.Reject: changed from func\(\) \S+ to func\(\.\.\.error\) `)

var (
	// firstColumn finds the names in a table of the manual.
	firstColumn = regexp.MustCompile("(?m)^\\| `([^`]+)` \\|")
	quoted      = regexp.MustCompile("`([^`]+)`")
)

// supportedNames returns the table of the manual: the names that each supported package promises, by its import
// path. A package without names promises all of its exports. What is dropped from the table counts as removed.
func supportedNames(t *testing.T) map[string][]string {
	t.Helper()
	manual := string(readFile(t, filepath.Join(*tree, "docs/use/embedding.md")))
	_, table, found := strings.Cut(manual, "\n| package | for | names |\n| --- | --- | --- |\n")
	if !found {
		t.Fatal("docs/use/embedding.md has no table of supported packages with the columns package, for and names")
	}
	table, _, _ = strings.Cut(table, "\n\n")
	names := map[string][]string{}
	for row := range strings.Lines(table) {
		cells := strings.Split(row, "|")
		path := module + "/" + strings.Trim(cells[1], " `")
		names[path] = nil
		for _, name := range quoted.FindAllStringSubmatch(cells[3], -1) {
			names[path] = append(names[path], name[1])
		}
	}
	return names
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
