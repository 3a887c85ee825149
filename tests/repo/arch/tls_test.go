package arch

import (
	"go/ast"
	"slices"
	"testing"
)

// A tls.Config or an HTTP client that is made from nothing has Go's default cipher suites.
func TestAllTLSFollowsThePolicy(t *testing.T) {
	plainHTTP := []string{"internal/chaos", "cmd/commands/chaos"} // They only call nodes that they have started.
	for _, d := range everything(t) {
		exempt := slices.ContainsFunc(append(plainHTTP, "internal/tlspolicy", "examples"),
			func(folder string) bool { return within(d.path, folder) })
		for _, f := range d.files {
			if f.test || exempt || isHelper(d.path) {
				continue
			}
			ast.Inspect(f.tree, func(node ast.Node) bool {
				if f.avoidsTLSPolicy(node) {
					t.Errorf("%s: take the TLS configuration or the transport from internal/tlspolicy", line(node))
				}
				return true
			})
		}
	}
}

func (f *source) avoidsTLSPolicy(node ast.Node) bool {
	switch node := node.(type) {
	case *ast.CallExpr:
		name, is := node.Fun.(*ast.Ident)
		return is && name.Name == "new" && f.name(node.Args[0]) == "crypto/tls.Config"
	case *ast.SelectorExpr:
		return slices.Contains([]string{"net/http.DefaultClient", "net/http.DefaultTransport", "net/http.Get", "net/http.Post"},
			f.name(node))
	case *ast.CompositeLit:
		needed, matters := map[string]string{
			"crypto/tls.Config": "", "net/http.Client": "Transport", "net/http.Transport": "TLSClientConfig",
		}[f.name(node.Type)]
		return matters && !slices.ContainsFunc(node.Elts, func(element ast.Expr) bool {
			pair, is := element.(*ast.KeyValueExpr)
			return is && pair.Key.(*ast.Ident).Name == needed
		})
	}
	return false
}
