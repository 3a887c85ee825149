package released

import (
	"go/types"
	"slices"
	"strings"
	"testing"
)

const exposedFile = "exposed.txt"

// newlyExposed has the types, such as "actors/quota.Limit", that the next release exposes on purpose. Each of them
// keeps its package, its name, its fields and its methods for good, so a type of a supported package is better.
var newlyExposed = []string{
	"actors/console/search.Cell",
	"actors/metadata/image.OpenTransaction", "actors/metadata/image.Truncation",
	"actors/metadata/metadatapb.OpenTransaction", "actors/metadata/metadatapb.Truncation",
}

// Programs can name the types of unsupported packages that the supported API exposes. So each of them keeps its
// import path and its name, and no further one is exposed by accident.
func TestExposedTypesStayTheSame(t *testing.T) {
	t.Parallel()
	present := exposedTypes(t)
	compare(t, exposedFile, present)
	known := baseline{}
	for _, text := range recorded(t, exposedFile, present.String()) {
		for name := range parseBaseline(text) {
			known.add(name)
		}
	}
	for _, name := range newlyExposed {
		_, released := known[name]
		if _, exposed := present[name]; released || !exposed {
			t.Errorf("%s is released or not exposed: remove it from newlyExposed", name)
		}
		known.add(name)
	}
	for name := range present {
		if _, intended := known[name]; !intended {
			t.Errorf("the supported API now exposes %s: hide it, or add it to newlyExposed", name)
		}
	}
}

// exposedTypes has a subject for each exposed type of an unsupported package, with its aliases in that package.
func exposedTypes(t *testing.T) baseline {
	supported, compiled := loadSupported(t)
	exposed := baseline{}
	for _, named := range declareAll(supported).exposed {
		home, err := compiled.Import(named.Obj().Pkg().Path()) // Only a direct import has all names.
		if err != nil {
			t.Fatal(err)
		}
		if slices.Contains(supported, home) {
			continue
		}
		subject := strings.TrimPrefix(home.Path(), module+"/") + "." + named.Obj().Name()
		exposed.add(subject)
		for _, name := range home.Scope().Names() {
			alias, isType := home.Scope().Lookup(name).(*types.TypeName)
			if isType && alias.IsAlias() && alias.Exported() && types.Identical(alias.Type(), named) {
				exposed.add(subject, "alias "+name)
			}
		}
	}
	return exposed
}
