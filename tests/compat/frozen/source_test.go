package frozen

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A suite is the tests of one package, as a release or the working tree has them.
type suite struct {
	dir          string
	files        map[string][]byte // by base name
	declarations []*declaration
	byName       map[string][]*declaration
	data         string // a digest of testdata
}

// A declaration is an import or a top-level declaration of a test file.
type declaration struct {
	file        string
	first, last int    // lines
	text        []byte // shares its array with the file
	mentions    []string
	test        string // its name, if go test runs it
	imported    string // its path, if it is an import
	removed     bool
}

var (
	testName      = regexp.MustCompile(`^(Test|Fuzz)([^a-z]|$)`)
	exampleOutput = regexp.MustCompile(`(?i)//\s*(unordered )?output:`)
)

// readSuite returns an empty suite if dir does not exist.
func readSuite(t *testing.T, dir string) *suite {
	t.Helper()
	s := &suite{dir: dir, files: map[string][]byte{}, byName: map[string][]*declaration{}}
	s.data = digestOf(t, filepath.Join(dir, "testdata"))
	paths, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	must(t, err)
	for _, path := range paths {
		applies, err := build.Default.MatchFile(dir, filepath.Base(path))
		if must(t, err); !applies {
			continue
		}
		text := readFile(t, path)
		for former, present := range movedPackages {
			text = strings.ReplaceAll(text, `"`+module+former+`"`, `"`+module+present+`"`)
		}
		must(t, s.parse(filepath.Base(path), []byte(text)))
	}
	return s
}

func digestOf(t *testing.T, dir string) string {
	digest := sha256.New()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			fmt.Fprintf(digest, "%q %q", strings.TrimPrefix(path, dir), readFile(t, path))
		}
		return err
	})
	if !os.IsNotExist(err) {
		must(t, err)
	}
	return string(digest.Sum(nil))
}

func (s *suite) parse(file string, text []byte) error {
	positions := token.NewFileSet()
	tree, err := parser.ParseFile(positions, file, text, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	s.files[file] = text
	add := func(node ast.Node) *declaration {
		from, to := positions.Position(node.Pos()), positions.Position(node.End())
		d := &declaration{file: file, first: from.Line, last: to.Line, text: text[from.Offset:to.Offset], mentions: identifiers(node)}
		s.declarations = append(s.declarations, d)
		for _, name := range namesOf(node) {
			s.byName[name] = append(s.byName[name], d)
		}
		return d
	}
	for _, node := range tree.Decls {
		switch node := node.(type) {
		case *ast.FuncDecl:
			d, name := add(node), node.Name.Name
			runs := testName.MatchString(name) || strings.HasPrefix(name, "Example") && exampleOutput.Match(d.text)
			if runs && node.Recv == nil && name != "TestMain" {
				d.test = name
			}
		case *ast.GenDecl:
			if node.Tok != token.IMPORT {
				add(node)
				continue
			}
			for _, spec := range node.Specs {
				var extent ast.Node = spec
				if !node.Lparen.IsValid() {
					extent = node
				}
				add(extent).imported = strings.Trim(spec.(*ast.ImportSpec).Path.Value, `"`)
			}
		}
	}
	return nil
}

func identifiers(root ast.Node) (names []string) {
	for node := range ast.Preorder(root) {
		if identifier, is := node.(*ast.Ident); is && identifier.Name != "_" {
			names = append(names, identifier.Name)
		}
	}
	return names
}

// namesOf returns the names through which a test can depend on a declaration. An exported method goes with
// its type, because other packages call it through interfaces.
func namesOf(node ast.Node) (names []string) {
	switch node := node.(type) {
	case *ast.FuncDecl:
		if node.Recv != nil && node.Name.IsExported() {
			names = identifiers(node.Recv.List[0].Type)
		}
		names = append(names, node.Name.Name)
	case *ast.GenDecl:
		for _, spec := range node.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				names = append(names, spec.Name.Name)
			case *ast.ValueSpec:
				for _, name := range spec.Names {
					names = append(names, name.Name)
				}
			}
		}
	}
	return names
}

// tests returns the names of the tests that have not been removed.
func (s *suite) tests() (names []string) {
	for _, d := range s.declarations {
		if d.test != "" && !d.removed {
			names = append(names, d.test)
		}
	}
	return names
}

// fingerprint covers a test and all of the suite that it may use. Names are not resolved, so it covers too
// much rather than too little.
func (s *suite) fingerprint(test string) [sha256.Size]byte {
	texts := map[string]bool{}
	for names := []string{test, "TestMain", "init"}; len(names) > 0; names = names[1:] {
		for _, d := range s.byName[names[0]] {
			if !texts[string(d.text)] {
				texts[string(d.text)] = true
				names = append(names, d.mentions...)
			}
		}
	}
	all := strings.Join(slices.Sorted(maps.Keys(texts)), "\n")
	if strings.Contains(all, "testdata") || strings.HasPrefix(test, "Fuzz") {
		all += s.data
	}
	return sha256.Sum256([]byte(all))
}

// remove blanks a declaration, so that failures still name the lines of the release.
func (d *declaration) remove() {
	d.removed = true
	for i, c := range d.text {
		if c != '\n' {
			d.text[i] = ' '
		}
	}
}
