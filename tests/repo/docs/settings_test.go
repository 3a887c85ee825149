package docs

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/tests/harness/page"
)

// The page of settings has the keys of every array of tables, such as [[listeners]]. A new array fails the
// test until the page has a place for it.
func TestTheTablesOfArraysAreComplete(t *testing.T) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[config.Config]()) {
		if !field.IsExported() || field.Type.Kind() != reflect.Slice {
			continue
		}
		array := field.Tag.Get("toml")
		var b strings.Builder
		b.WriteString("| key | kind | default | environment | what it does |\n| --- | --- | --- | --- | --- |\n")
		writeKeys(t, &b, array, "", field.Type.Elem())
		page.Compare(t, root+"docs/reference/settings.md", array, b.String())
	}
}

// writeKeys writes a row for each key of an entry, and of the tables within it.
func writeKeys(t *testing.T, b *strings.Builder, array, prefix string, entry reflect.Type) {
	for _, field := range reflect.VisibleFields(entry) {
		key := prefix + field.Tag.Get("toml")
		if field.Type.Kind() == reflect.Struct {
			writeKeys(t, b, array, key+".", field.Type)
			continue
		}
		help, shownDefault := field.Tag.Get("help"), field.Tag.Get("default")
		if help == "" {
			t.Errorf("%s of [[%s]] has no help tag", key, array)
		}
		if entry == reflect.TypeFor[config.OAuth]() {
			help = "as `oauth." + key + "`"
		}
		if shownDefault != "" && !strings.Contains(shownDefault, " ") {
			shownDefault = "`" + shownDefault + "`"
		}
		kind, known := kinds[field.Type.String()]
		if !known {
			t.Errorf("%s of [[%s]] is a %s, for which the page has no word", key, array, field.Type)
		}
		fmt.Fprintf(b, "| `%s` | %s | %s | %s | %s |\n", key, kind, shownDefault, variableOf(t, array, key), help)
	}
}

var kinds = map[string]string{
	"string": "text", "[]string": "list of texts", "int32": "number", "bool": "switch", "time.Duration": "duration",
}

// variableOf returns the environment variable of a key, and checks that a node knows it. Only listeners have
// a variable for each key.
func variableOf(t *testing.T, array, key string) string {
	if array != "listeners" {
		return "none"
	}
	suffix := strings.ToUpper(strings.ReplaceAll(key, ".", "_"))
	environ := []string{"CHRONIK_LISTENERS_A_BIND=:9094", "CHRONIK_LISTENERS_A_" + suffix + "=a"}
	if _, _, err := config.Load(config.Source{Environ: environ}); err != nil &&
		strings.Contains(err.Error(), "names no key") {
		t.Errorf("%s of [[listeners]] has no environment variable: %v", key, err)
	}
	return "`CHRONIK_LISTENERS_<NAME>_" + suffix + "`"
}
