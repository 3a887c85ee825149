package settingfiles

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

// File maps the keys of settings to their values. The value of a list such as listeners is TOML. An empty
// value leaves the line out.
type File map[string]string

// With returns a copy of the file with the lines of other files in the place of its own.
func (f File) With(changes ...File) File {
	next := File{}
	maps.Copy(next, f)
	for _, change := range changes {
		maps.Copy(next, change)
	}
	return next
}

// Load returns the configuration that a node reads from the file.
func (f File) Load(t testing.TB) config.Config {
	t.Helper()
	quoted := map[string]bool{}
	for _, setting := range config.Settings() {
		quoted[setting.Key] = setting.Kind != "number" && setting.Kind != "switch"
	}
	var text []byte
	for _, key := range slices.Sorted(maps.Keys(f)) {
		if value := f[key]; value != "" && quoted[key] {
			text = fmt.Appendf(text, "%s = %q\n", key, value)
		} else if value != "" {
			text = fmt.Appendf(text, "%s = %s\n", key, value)
		}
	}
	loaded, _, err := config.Load(config.Source{Path: "chronik.toml", Text: text})
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return loaded
}
