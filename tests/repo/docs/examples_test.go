package docs

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var goBlock = regexp.MustCompile("(?s)```go\n(.*?)```")

// Each Go block of the manual is a quotation from snippets_test.go, so the compiler has checked it. The
// programs of the page on clients are the exception: tests/interop/manual runs them.
func TestGoExamplesOfTheManualAreCompiled(t *testing.T) {
	withoutTabs := strings.NewReplacer("\t", "")
	compiled, blocks := "", 0
	for _, file := range []string{
		"tests/repo/docs/snippets_test.go", "examples/shop/main.go", "examples/shop/actors.go",
		"examples/bank/account.go", "examples/hello/main.go", "examples/billing/main.go",
		"examples/mistakes/billing.go", "examples/mistakes/billing_test.go",
	} {
		compiled += withoutTabs.Replace(read(t, file))
	}
	for _, d := range documents(t) {
		if d.path == "docs/start/clients.md" {
			continue
		}
		for _, match := range goBlock.FindAllStringSubmatch(d.text, -1) {
			if blocks++; !strings.Contains(compiled, withoutTabs.Replace(match[1])) {
				t.Errorf("%s has an example that is not in tests/repo/docs/snippets_test.go:\n%s", d.path, match[1])
			}
		}
	}
	if blocks == 0 {
		t.Error("found no Go example")
	}
}

var goStatement = regexp.MustCompile(`(?m)^\t+(func [\w(].*\{|defer .*\)|[\w, ]+ := .*|\w+(\.\w+)+\(.*\))$`)

// The compiler does not check comments, so the examples of a package have to be Example functions.
func TestPackageCommentsContainNoGoStatements(t *testing.T) {
	err := filepath.WalkDir(root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() != "doc.go" {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.PackageClauseOnly|parser.ParseComments)
		if err != nil {
			return err
		}
		if statement := goStatement.FindString(file.Doc.Text()); statement != "" {
			t.Errorf("%s has code that is not compiled; move it to an Example function: %s", name, statement)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
