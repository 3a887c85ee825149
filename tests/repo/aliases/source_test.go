package aliases

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

// pkg is the parsed source of a package of this module, without its tests.
type pkg struct {
	dir     string
	files   []*file
	types   map[string]*namedType
	methods map[string][]method // the exported ones, by the name of their type
}

type file struct {
	*ast.File
	pkg       *pkg
	path      string
	text      []byte
	positions *token.File
}

type namedType struct {
	*ast.TypeSpec
	file *file
	doc  string
}

type method struct {
	*ast.FuncDecl
	file *file
}

var loaded = map[string]*pkg{}

func load(t *testing.T, dir string) *pkg {
	if loaded[dir] != nil {
		return loaded[dir]
	}
	p := &pkg{dir: dir, types: map[string]*namedType{}, methods: map[string][]method{}}
	names, _ := filepath.Glob(filepath.Join(root, dir, "*.go")) // the pattern is valid
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		set := token.NewFileSet()
		parsed, err := parser.ParseFile(set, name, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		p.add(&file{File: parsed, pkg: p, path: name, text: text, positions: set.File(parsed.Pos())})
	}
	loaded[dir] = p
	return p
}

func (p *pkg) add(f *file) {
	p.files = append(p.files, f)
	for _, declaration := range f.Decls {
		switch d := declaration.(type) {
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				if d.Tok == token.TYPE {
					declared := f.declared(d, spec)
					p.types[declared.Name.Name] = declared
				}
			}
		case *ast.FuncDecl:
			if d.Recv != nil && d.Name.IsExported() {
				receiver := strings.TrimPrefix(f.source(d.Recv.List[0].Type), "*")
				p.methods[receiver] = append(p.methods[receiver], method{d, f})
			}
		}
	}
}

func (f *file) declared(group *ast.GenDecl, spec ast.Spec) *namedType {
	declared := &namedType{TypeSpec: spec.(*ast.TypeSpec), file: f, doc: group.Doc.Text()}
	if group.Lparen.IsValid() {
		declared.doc = cmp.Or(declared.Doc.Text(), declared.Comment.Text())
	}
	return declared
}

func (f *file) offset(at token.Pos) int { return f.positions.Offset(at) }

func (f *file) source(node ast.Node) string {
	return string(f.text[f.offset(node.Pos()):f.offset(node.End())])
}

// resolve returns the type of this module that a name such as Send or producer.Send stands for in the file,
// after all aliases, or nil.
func (f *file) resolve(t *testing.T, name string) *namedType {
	found := f.pkg.types[name]
	if qualifier, base, is := strings.Cut(name, "."); is {
		for _, imported := range f.Imports {
			dir, ours := strings.CutPrefix(strings.Trim(imported.Path.Value, `"`), module+"/")
			if ours && cmp.Or(imported.Name, ast.NewIdent(path.Base(dir))).Name == qualifier {
				found = load(t, dir).types[base]
			}
		}
	}
	if found != nil && found.Assign.IsValid() {
		return found.file.resolve(t, found.file.source(found.Type))
	}
	return found
}

// targetOf returns the type whose definition belongs into the comment of an alias, or nil.
func (p *pkg) targetOf(t *testing.T, alias *namedType) *namedType {
	if !alias.Assign.IsValid() || !alias.Name.IsExported() {
		return nil
	}
	return alias.file.resolve(t, alias.Name.Name)
}

func (n *namedType) qualified() string { return n.file.Name.Name + "." + n.Name.Name }
