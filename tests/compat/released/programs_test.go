package released

import (
	"fmt"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"
)

// examples are the files that a new release freezes, by the directory that they get below programs.
var examples = map[string][]string{
	"broker":      {"actors/broker/example_test.go"},
	"chroniktest": {"chroniktest/example_test.go", "chroniktest/tb_test.go"},
	"eventstore":  {"actors/eventstore/example_test.go"},
	"kit":         {"actors/kit/example_test.go"},
	"memnet":      {"actors/memnet/example_test.go"},
}

// launcher is the main package that runs the example that its argument names. The examples have timeouts of a few
// seconds, so they run in virtual time. That time stands still while a real socket is open, so an example with TCP in
// its name runs in real time.
const launcher = `package main

import ("os"; "regexp"; "strings"; "testing"; "testing/synctest")
%s
var examples = map[string]func(){
%s}

func main() {
	run := func(*testing.T) { examples[os.Args[1]](); os.Exit(0) }
	if strings.Contains(os.Args[1], "TCP") {
		run(nil)
	}
	inVirtualTime := testing.InternalTest{Name: "Example", F: func(t *testing.T) { synctest.Test(t, run) }}
	testing.Main(regexp.MatchString, []testing.InternalTest{inVirtualTime}, nil, nil)
}
`

// The examples of every release compile against the working tree, and print what they printed then.
//
// Each directory of examples is an ordinary package, so that one executable holds them all. Each example gets a
// process of its own.
func TestFrozenProgramsRun(t *testing.T) {
	t.Parallel()
	if recording() {
		freezeExamples(t)
	}
	here := strings.TrimSpace(string(goCommand(t, ".", "list")))
	var imports, entries string
	outputs := map[string]string{}
	for number, dir := range glob(t, releaseDir("*"), "programs", "*") {
		imports += fmt.Sprintf("import p%d %q\n", number, here+"/"+dir)
		for _, example := range examplesIn(t, dir) {
			name := strings.TrimPrefix(dir, "testdata/") + "/Example" + example.Name
			entries += fmt.Sprintf("%q: p%d.Example%s,\n", name, number, example.Name)
			if example.Output != "" || example.EmptyOutput { // Like go test, this only compiles the others.
				outputs[name] = example.Output
			}
		}
	}
	program := buildWith(t, ".", "testdata/programs/main.go", fmt.Appendf(nil, launcher, imports, entries))
	for name, want := range outputs {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := string(mustExecute(t, program, nil, name)); strings.TrimSpace(got) != strings.TrimSpace(want) {
				t.Errorf("got:\n%swant:\n%s", got, want)
			}
		})
	}
}

// The main packages that a release has in its directory examples compile against the working tree.
func TestFrozenCommandsCompile(t *testing.T) {
	t.Parallel()
	for _, file := range glob(t, *tree, "examples", "*", "*.go") {
		if recording() && !strings.HasSuffix(file, "_test.go") {
			writeFile(t, filepath.Join(releaseDir(*record), strings.TrimPrefix(file, filepath.Clean(*tree))), readFile(t, file))
		}
	}
	for _, dir := range glob(t, releaseDir("*"), "examples", "*") {
		goCommand(t, dir, "list", "-export") // This compiles the package, and does not link it.
	}
}

// freezeExamples copies the files byte for byte. Only their names lose the ending of tests.
func freezeExamples(t *testing.T) {
	t.Helper()
	for dir, files := range examples {
		for _, file := range files {
			name := strings.TrimSuffix(filepath.Base(file), "_test.go") + ".go"
			writeFile(t, filepath.Join(releaseDir(*record), "programs", dir, name), readFile(t, filepath.Join(*tree, file)))
		}
	}
}

func examplesIn(t *testing.T, dir string) []*doc.Example {
	t.Helper()
	var files []*ast.File
	positions := token.NewFileSet()
	for _, path := range glob(t, dir, "*.go") {
		file, err := parser.ParseFile(positions, path, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	found := doc.Examples(files...)
	if len(found) == 0 {
		t.Fatalf("%s has no examples", dir)
	}
	return found
}
