package config

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/spelling"
)

// suggest returns the key or table that was probably meant by an unknown key: the nearest one, or the one
// whose last part is near, for a key written in the wrong table.
func suggest(key string) (string, bool) {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(lists)) {
		names = append(append(names, name), keysOf(reflect.TypeOf(lists[name]), name+".")...)
	}
	var lastParts []string
	for _, s := range settings {
		if names = append(names, s.Key); s.isSecret {
			names = append(names, s.Key+fileKeySuffix)
		}
		lastParts = append(lastParts, lastPart(s.Key))
		if table, _, found := strings.Cut(s.Key, "."); found {
			names = append(names, table)
		}
	}
	if near, found := spelling.Nearest(key, names); found {
		return near, true
	}
	near, found := spelling.Nearest(lastPart(key), lastParts)
	if !found {
		return "", false
	}
	return settings[slices.Index(lastParts, near)].Key, true
}
