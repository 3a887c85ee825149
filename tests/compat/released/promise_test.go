package released

import (
	"fmt"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// A promise is the part of the module that programs may rely on.
type promise struct {
	exports []types.Object
	whole   map[*types.Package]bool      // the packages that promise all of their exports
	types   map[*types.TypeName]bool     // the exported types, and the targets of exported aliases
	members map[*types.TypeName][]string // of the types that promise only some fields and methods
}

// newPromise looks up the result of supportedNames. The name of a type includes its constants. A name such as
// System.Shutdown promises the type with only the named members.
func newPromise(names map[string][]string, from types.Importer) (*promise, error) {
	p := &promise{
		whole: map[*types.Package]bool{}, types: map[*types.TypeName]bool{}, members: map[*types.TypeName][]string{},
	}
	for _, path := range slices.Sorted(maps.Keys(names)) {
		supported, err := from.Import(path)
		if err != nil {
			return nil, err
		}
		if err := p.addPackage(supported, names[path]); err != nil {
			return nil, err
		}
	}
	return p, nil
}

func (p *promise) addPackage(supported *types.Package, names []string) error {
	scope, listed := supported.Scope(), map[types.Object]bool{}
	p.whole[supported] = len(names) == 0
	for _, name := range names {
		outer, member, isMember := strings.Cut(name, ".")
		object := scope.Lookup(outer)
		if object == nil {
			return fmt.Errorf("the manual promises %s.%s, which does not exist", supported.Name(), outer)
		}
		listed[object] = true
		if typeName, isType := object.(*types.TypeName); isType && isMember {
			p.members[typeName] = append(p.members[typeName], member)
		}
	}
	for _, name := range scope.Names() {
		object := scope.Lookup(name)
		named, isNamed := types.Unalias(object.Type()).(*types.Named)
		_, isConstant := object.(*types.Const)
		if !object.Exported() || !p.whole[supported] && !listed[object] && !(isConstant && isNamed && listed[named.Obj()]) {
			continue
		}
		p.exports = append(p.exports, object)
		if _, isType := object.(*types.TypeName); isType && isNamed {
			p.types[named.Obj()] = true
		}
	}
	return nil
}

func (p *promise) hasType(named *types.Named) bool {
	return p.types[named.Obj()] || p.whole[named.Obj().Pkg()]
}

func (p *promise) hasMember(of *types.Named, name string) bool {
	members, isPartial := p.members[of.Obj()]
	return !isPartial || slices.Contains(members, name)
}
