package arch

import (
	"go/ast"
	"slices"
	"testing"
)

func TestCallsBetweenNodesAreTyped(t *testing.T) {
	untyped := []string{module + "/raftactor/link.Call", module + "/raftactor/link.Answer"}
	for _, d := range everything(t) {
		for _, f := range d.files {
			if f.test {
				continue
			}
			for node := range ast.Preorder(f.tree) {
				if literal, is := node.(*ast.CompositeLit); is && slices.Contains(untyped, f.name(literal.Type)) {
					t.Errorf("%s builds a %s by hand: declare a link.Method", line(node), written(literal.Type))
				}
			}
		}
	}
}
