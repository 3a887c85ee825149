package rights

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"strings"
	"testing"
)

// registeredConsoleRoutes reads the pages, their forms and the other handlers from the sources, because the
// console exports no list of them.
func registeredConsoleRoutes(t *testing.T) (routes []string) {
	files, err := filepath.Glob("../../../actors/console/pages/*.go")
	if err != nil {
		t.Fatal(err)
	}
	var declarations []ast.Decl
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		declarations = append(declarations, file.Decls...)
	}
	global := scope{}
	for _, declaration := range declarations {
		if general, is := declaration.(*ast.GenDecl); is {
			for _, spec := range general.Specs {
				global.define(spec)
			}
		}
	}
	for _, declaration := range declarations {
		local := maps.Clone(global)
		for one := range ast.Preorder(declaration) {
			local.define(one)
			routes = append(routes, local.routes(one)...)
		}
	}
	return routes
}

// scope maps a name to the expression that defines it, and a loop variable to the list that it ranges over.
type scope map[string]ast.Expr

func (s scope) define(node ast.Node) {
	switch node := node.(type) {
	case *ast.ValueSpec:
		for i, value := range node.Values {
			s[node.Names[i].Name] = value
		}
	case *ast.AssignStmt:
		for i, value := range node.Rhs {
			s[sourceText(node.Lhs[i])] = value
		}
	case *ast.RangeStmt:
		if node.Value != nil {
			s[sourceText(node.Value)] = node.X
		}
	}
}

// routes returns the routes that a call of Handle or a literal of type page registers.
func (s scope) routes(node ast.Node) (routes []string) {
	switch node := node.(type) {
	case *ast.CallExpr:
		registers := strings.HasSuffix(strings.TrimSuffix(sourceText(node.Fun), "Func"), ".Handle")
		if registers && !strings.HasSuffix(sourceText(node.Args[0]), "one.path") { // That is the loop over the pages.
			return s.values(node.Args[0])
		}
	case *ast.CompositeLit:
		if node.Type == nil || sourceText(node.Type) != "page" || s.fields(node)["path"] == nil {
			return nil
		}
		for _, path := range s.values(s.fields(node)["path"]) {
			routes = append(routes, "GET "+path)
			for form := range s.fields(s.fields(node)["does"]) {
				routes = append(routes, "POST "+path+" "+form)
			}
		}
	}
	return routes
}

// values returns the values of a string expression. One that it cannot evaluate yields its source text,
// which matches no route and so fails the test.
func (s scope) values(e ast.Expr) (values []string) {
	switch e := s.resolve(e).(type) {
	case *ast.CompositeLit:
		for _, one := range e.Elts {
			values = append(values, s.values(one)...)
		}
	case *ast.BinaryExpr:
		for _, left := range s.values(e.X) {
			for _, right := range s.values(e.Y) {
				values = append(values, left+right)
			}
		}
	default:
		values = []string{sourceText(e)}
	}
	return values
}

// fields returns the elements of a struct or map literal by their keys.
func (s scope) fields(e ast.Expr) map[string]ast.Expr {
	found := map[string]ast.Expr{}
	if e != nil {
		for _, one := range s.resolve(e).(*ast.CompositeLit).Elts {
			found[sourceText(one.(*ast.KeyValueExpr).Key)] = one.(*ast.KeyValueExpr).Value
		}
	}
	return found
}

func (s scope) resolve(e ast.Expr) ast.Expr {
	if name, is := e.(*ast.Ident); is && s[name.Name] != nil {
		return s[name.Name]
	}
	return e
}

func sourceText(e ast.Expr) string { return strings.ReplaceAll(types.ExprString(e), `"`, "") }
