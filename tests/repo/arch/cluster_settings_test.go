package arch

import (
	"cmp"
	"go/ast"
	"go/parser"
	"reflect"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

// The check follows local variables, but not the arguments of calls.
func TestTheBrokerReadsNoInheritableSettingFromItsOwnFile(t *testing.T) {
	fields := map[string]bool{}
	settings, _ := settingfiles.OfClusterScope(t)
	for _, setting := range settings {
		fields[fieldPath(setting.Key)] = true
	}
	const planted = "package p; func f() { s := &r.options.Config; log := s.Log; use(log.RetentionTime, s.Rack) }"
	if tree, err := parser.ParseFile(fileSet, "", planted, 0); err != nil || len(ownReads(tree, fields)) != 1 {
		t.Fatalf("the planted read is not found (%v)", err)
	}
	for _, d := range everything(t) {
		for _, f := range d.files {
			if f.test || !within(d.path, "actors/broker") {
				continue
			}
			for _, read := range ownReads(f.tree, fields) {
				t.Errorf("%s: %s is the node's own value; use policy.View.Config", line(read), read.Sel)
			}
		}
	}
}

// fieldPath returns the selectors of a setting in config.Config, such as ".Log.RetentionTime".
func fieldPath(key string) (path string) {
	table := reflect.TypeFor[config.Config]()
	for name := range strings.SplitSeq(key, ".") {
		for _, field := range reflect.VisibleFields(table) {
			if field.Tag.Get("toml") == name {
				path, table = path+"."+field.Name, field.Type
			}
		}
	}
	return path
}

// ownReads returns the expressions that select one of the fields from options.Config.
func ownReads(tree *ast.File, fields map[string]bool) (reads []*ast.SelectorExpr) {
	variables := map[string]string{}
	ast.Inspect(tree, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			clear(variables)
		case *ast.AssignStmt:
			for i, value := range node.Rhs {
				if name, is := node.Lhs[i].(*ast.Ident); is {
					variables[name.Name] = selectorPath(value, variables)
				}
			}
		case *ast.SelectorExpr:
			if _, field, _ := strings.Cut(selectorPath(node, variables), "options.Config"); fields[field] {
				reads = append(reads, node)
			}
		}
		return true
	})
	return reads
}

func selectorPath(expression ast.Expr, variables map[string]string) string {
	switch e := expression.(type) {
	case *ast.Ident:
		return cmp.Or(variables[e.Name], e.Name)
	case *ast.UnaryExpr:
		return selectorPath(e.X, variables)
	case *ast.SelectorExpr:
		return selectorPath(e.X, variables) + "." + e.Sel.Name
	}
	return ""
}
