package aliases

import (
	"flag"
	"go/ast"
	"go/format"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the definitions into the comments of the aliases")

const (
	root   = "../../.."
	module = "github.com/chronik-go/chronik"
	// marker begins the generated part of a comment.
	marker = "This type is defined as"
)

func TestCommentsOfAliasesShowTheirDefinitions(t *testing.T) {
	for _, dir := range supportedPackages(t) {
		p := load(t, dir)
		for _, f := range p.files {
			want := rewrite(t, p, f)
			switch {
			case want == string(f.text):
			case !*update:
				t.Errorf("%s: the comment of an alias is stale; run go test ./tests/repo/aliases -update", f.path)
			default:
				if err := os.WriteFile(f.path, []byte(want), 0o644); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}

func TestGoDocShowsFieldsCommentsAndMethods(t *testing.T) {
	for name, patterns := range map[string][]string{
		"Send":  {`Topic +string`, `Token +uint64`, `ReplyTo +kit\.Address`, `\s// \w`},
		"Batch": {`Records +\[\]Record\n`, `func \(Batch\) Done\(\w+ \.\.\.Send\) Done`},
	} {
		text, err := exec.Command("go", "doc", "-C", root, "./actors/broker", name).CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, text)
		}
		for _, pattern := range patterns {
			if !regexp.MustCompile(pattern).Match(text) {
				t.Errorf("got nothing like %s in:\n%s", pattern, text)
			}
		}
	}
}

// supportedPackages returns the folders that the manual lists.
func supportedPackages(t *testing.T) (dirs []string) {
	manual, err := os.ReadFile(filepath.Join(root, "docs/use/embedding.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(manual), "\n| package | for | names |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	for _, row := range regexp.MustCompile("(?m)^\\| `([^`]+)` \\|").FindAllStringSubmatch(table, -1) {
		dirs = append(dirs, row[1])
	}
	if !slices.Contains(dirs, "actors/broker") {
		t.Fatalf("got %v as the supported packages of the manual", dirs)
	}
	return dirs
}

// rewrite returns the text of a file with the definitions in the comments of its aliases.
func rewrite(t *testing.T, p *pkg, f *file) string {
	text := string(f.text)
	for _, declaration := range slices.Backward(f.Decls) {
		group, is := declaration.(*ast.GenDecl)
		needsCopy := func(spec ast.Spec) bool { return p.targetOf(t, f.declared(group, spec)) != nil }
		if !is || group.Tok != token.TYPE || !slices.ContainsFunc(group.Specs, needsCopy) {
			continue
		}
		begin := group.Pos()
		if group.Doc != nil {
			begin = group.Doc.Pos()
		}
		text = text[:f.offset(begin)] + separate(t, p, f, group) + text[f.offset(group.End()):]
	}
	formatted, err := format.Source([]byte(text))
	if err != nil {
		t.Fatalf("%s: %v", f.path, err)
	}
	return string(formatted)
}

// separate returns one declaration for each type of a group, since go doc hides the comments inside a group.
func separate(t *testing.T, p *pkg, f *file, group *ast.GenDecl) string {
	var parts []string
	if group.Lparen.IsValid() && group.Doc != nil {
		parts = append(parts, strings.TrimSuffix(commented(group.Doc.Text()), "\n"))
	}
	for _, spec := range group.Specs {
		alias := f.declared(group, spec)
		comment := alias.doc
		if target := p.targetOf(t, alias); target != nil {
			comment = strings.TrimSpace(alias.written() + "\n\n" + describe(t, p, alias, target))
		}
		parts = append(parts, commented(comment)+"type "+string(f.text[f.offset(spec.Pos()):f.offset(spec.End())]))
	}
	return strings.Join(parts, "\n\n")
}

func commented(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if line = strings.TrimRight(line, "\n"); line != "" && line[0] != '\t' {
			line = " " + line
		}
		b.WriteString("//" + line + "\n")
	}
	return b.String()
}
