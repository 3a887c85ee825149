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

// examples are the files that a new release records, by the directory that they get below programs.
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

// The Example functions of the last release compile against the working tree, and print what they printed then.
//
// Each directory of examples is an ordinary package, so that one executable holds them all. Each example gets a
// process of its own.
func TestRecordedExamplesRun(t *testing.T) {
	t.Parallel()
	if recording() {
		recordExamples(t)
	}
	here := strings.TrimSpace(string(goCommand(t, ".", "list")))
	var imports, entries string
	outputs := map[string]string{}
	for number, dir := range glob(t, recordDir(t), "programs", "*") {
		imports += fmt.Sprintf("import p%d %q\n", number, here+"/"+dir)
		for _, example := range examplesIn(t, dir) {
			name := filepath.Base(dir) + "/Example" + example.Name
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

// snippets has the Go code of the manual that is not in the directory examples, as tests/repo/docs ensures.
const snippets = "tests/repo/docs/snippets_test.go"

// The programs that the manual of the last release shows compile against the working tree, and pass the tests that
// they had then. Only the search for the planted mistakes is left out, since it is no program of the manual.
func TestTheProgramsOfTheManualRun(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(recordDir(t), "examples")
	if recording() {
		for _, file := range glob(t, *tree, "examples", "*", "*.go") {
			writeFile(t, filepath.Join(dir, filepath.Base(filepath.Dir(file)), filepath.Base(file)), readFile(t, file))
		}
		writeFile(t, filepath.Join(dir, "snippets", filepath.Base(snippets)), readFile(t, filepath.Join(*tree, snippets)))
	}
	arguments := []string{"test", "-vet=off", "-tags=synctests", "-short", "-v", "-skip=TestChaosFindsEachMistake"}
	for _, one := range glob(t, dir, "*") {
		arguments = append(arguments, "./"+one)
	}
	output := string(goCommand(t, ".", arguments...))
	for _, test := range []string{"Example", "TestOrders", "TestOneFaultAfterTheOther", "TestNoOrderIsLost"} {
		if !strings.Contains(output, "--- PASS: "+test+" ") {
			t.Errorf("%s has not run:\n%s", test, output)
		}
	}
}

// recordExamples copies the files byte for byte. Only their names lose the ending of tests.
func recordExamples(t *testing.T) {
	t.Helper()
	for dir, files := range examples {
		for _, file := range files {
			name := strings.TrimSuffix(filepath.Base(file), "_test.go") + ".go"
			writeFile(t, filepath.Join(recordDir(t), "programs", dir, name), readFile(t, filepath.Join(*tree, file)))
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
