package arch

import (
	"go/ast"
	"slices"
	"testing"
)

func TestEverySpecHasAHangPolicy(t *testing.T) {
	isPolicy := func(field ast.Expr) bool { return field.(*ast.KeyValueExpr).Key.(*ast.Ident).Name == "Hang" }
	for _, d := range everything(t) {
		for _, f := range d.files {
			if f.test || isHelper(d.path) {
				continue
			}
			ast.Inspect(f.tree, func(node ast.Node) bool {
				spec, is := node.(*ast.CompositeLit)
				if is && len(spec.Elts) > 0 && f.name(spec.Type) == module+"/actors/kit.Spec" && !slices.ContainsFunc(spec.Elts, isPolicy) {
					t.Errorf("%s does not say how long a turn may take and what follows: set Hang", line(spec))
				}
				return true
			})
		}
	}
}
