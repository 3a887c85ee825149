package arch

import (
	"cmp"
	"go/ast"
	"maps"
	"slices"
	"testing"
)

// typeSize is what a reader has to hold in mind to understand a type. An embedded type counts as one field.
type typeSize struct {
	fields, booleans, methods int
	files                     map[string]bool // those with its declaration or one of its methods
}

func (s *typeSize) isLarge() bool { return s.fields > maxFields || s.methods > maxMethods }

// TestTypesAreSmall prints the sizes of the largest types with -v. The limit on the size of a file does not
// bound them, since methods may stand in any file of a package.
func TestTypesAreSmall(t *testing.T) {
	sizes := typeSizes(t)
	names := slices.SortedFunc(maps.Keys(sizes), func(a, b string) int {
		return cmp.Or(sizes[b].methods-sizes[a].methods, cmp.Compare(a, b))
	})
	for _, name := range names {
		size := sizes[name]
		if size.methods > maxMethods*3/4 || size.fields > maxFields*3/4 {
			t.Logf("%-58s %3d fields %2d booleans %3d methods %2d files", name, size.fields, size.booleans,
				size.methods, len(size.files))
		}
		if size.isLarge() && largeTypes[name] == "" && !isHelper(name) {
			t.Errorf("%s has %d fields and %d methods, more than %d or %d: split it by what its parts own", name,
				size.fields, size.methods, maxFields, maxMethods)
		}
	}
	for name := range largeTypes {
		if sizes[name] == nil || !sizes[name].isLarge() {
			t.Errorf("%s is no large type: remove it from largeTypes in table_test.go", name)
		}
	}
}

func typeSizes(t *testing.T) map[string]*typeSize {
	sizes := map[string]*typeSize{}
	for _, d := range everything(t) {
		for _, f := range d.files {
			if f.test || f.generated {
				continue
			}
			sizeOf := func(typeName string) *typeSize {
				name := d.path + "." + typeName
				sizes[name] = cmp.Or(sizes[name], &typeSize{files: map[string]bool{}})
				sizes[name].files[f.path] = true
				return sizes[name]
			}
			ast.Inspect(f.tree, func(node ast.Node) bool {
				switch node := node.(type) {
				case *ast.FuncDecl:
					if node.Recv != nil {
						sizeOf(baseName(node.Recv.List[0].Type)).methods++
					}
					return false
				case *ast.TypeSpec:
					if structure, ok := node.Type.(*ast.StructType); ok {
						sizeOf(node.Name.Name).countFields(structure)
					}
				}
				return true
			})
		}
	}
	return sizes
}

func (s *typeSize) countFields(structure *ast.StructType) {
	for _, field := range structure.Fields.List {
		count := max(len(field.Names), 1)
		s.fields += count
		if name, ok := field.Type.(*ast.Ident); ok && name.Name == "bool" {
			s.booleans += count
		}
	}
}

// baseName returns the name of the type of a receiver, without its star and its type parameters.
func baseName(receiver ast.Expr) (name string) {
	ast.Inspect(receiver, func(node ast.Node) bool {
		if identifier, ok := node.(*ast.Ident); ok && name == "" {
			name = identifier.Name
		}
		return name == ""
	})
	return name
}
