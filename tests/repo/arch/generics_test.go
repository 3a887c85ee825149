package arch

import (
	"reflect"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/actors/request"
)

// Dozens of packages reach these types, and each of them would compile the containers again.
func TestSharedTypesHideGenericContainers(t *testing.T) {
	seen := map[reflect.Type]bool{reflect.TypeFor[image.ClientMetrics](): true} // It is an alias of such a container.
	var check func(path string, of reflect.Type)
	check = func(path string, of reflect.Type) {
		if seen[of] {
			return
		}
		seen[of] = true
		if strings.HasSuffix(of.PkgPath(), "/btree") || strings.HasSuffix(of.PkgPath(), "/immutable") ||
			strings.HasPrefix(of.Name(), "radix[") {
			t.Errorf("%s is a %s; put it behind an interface, as internal/persistent does", path, of)
			return
		}
		switch of.Kind() {
		case reflect.Struct:
			for field := range of.Fields() {
				check(path+"."+field.Name, field.Type)
			}
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map, reflect.Chan:
			check(path, of.Elem())
		}
	}
	check("image.Image", reflect.TypeFor[image.Image]())
	check("catalog.Catalog", reflect.TypeFor[catalog.Catalog]())
	check("request.Env", reflect.TypeFor[request.Env]())
}
