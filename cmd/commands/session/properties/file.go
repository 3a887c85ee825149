package properties

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	java "github.com/magiconair/properties"

	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/internal/textfile"
)

// File holds properties by their lower-case names, and tracks which of them were used.
type File struct {
	values map[string]string
	used   map[string]bool
}

var (
	// literalLine matches a property that only librdkafka has. Its files have no escapes.
	literalLine = lazy.Regexp(`(?im)^[ \t]*sasl\.(username|password|oauthbearer\.client\.secret)\b.*`)
	// plausibleName matches what may be printed. After a lost backslash, a part of a secret becomes a name.
	plausibleName = lazy.Regexp(`^([a-z][a-z0-9]*(\.[a-z0-9_-]+)+|acks|retries|port|listeners|debug)$`)
)

// Parse reads text in UTF-8 or ISO 8859-1. As in Kafka, values are trimmed and the last one of a name counts.
func Parse(text []byte) (*File, error) {
	// A file that was put together from several has marks within it.
	clean := strings.NewReplacer("\r\n", "\n", "\r", "\n", textfile.Mark, "").Replace(string(text))
	clean = literalLine().ReplaceAllStringFunc(clean, strings.NewReplacer(`\`, `\\`).Replace)
	loader := java.Loader{Encoding: java.UTF8, DisableExpansion: true}
	if !utf8.ValidString(clean) {
		loader.Encoding = java.ISO_8859_1
	}
	loaded, err := loader.LoadBytes([]byte(clean + "\n\n"))
	if err != nil {
		return nil, fmt.Errorf("cannot be read as NAME=VALUE lines, in which a backslash is doubled: see %s",
			strings.ToLower(cmp.Or(regexp.MustCompile(`Line \d+`).FindString(err.Error()), "its end")))
	}
	f := &File{values: map[string]string{}, used: map[string]bool{}}
	for _, name := range loaded.Keys() {
		f.values[strings.ToLower(name)] = strings.TrimSpace(loaded.GetString(name, ""))
	}
	return f, nil
}

// New returns a File of values whose names are in lower case.
func New(values map[string]string) *File { return &File{values: values, used: map[string]bool{}} }

// IsUsed reports whether the file has a property that was looked up.
func (f *File) IsUsed(name string) bool { return f.used[name] }

// Lookup returns the first of the names that the file has, with its value. All names then count as used.
func (f *File) Lookup(names ...string) (name, value string) {
	for _, one := range slices.Backward(names) {
		if text, found := f.values[one]; found {
			name, value, f.used[one] = one, text, true
		}
	}
	return name, value
}

// Get returns the value that Lookup finds, or "".
func (f *File) Get(names ...string) string {
	_, value := f.Lookup(names...)
	return value
}

// List returns the comma-separated elements of the value that Lookup finds.
func (f *File) List(names ...string) []string {
	return strings.Fields(strings.ReplaceAll(f.Get(names...), ",", " "))
}

// Unused returns the sorted names that were not looked up. A last element counts those that are not printed.
func (f *File) Unused() (names []string) {
	others := 0
	for _, name := range slices.Sorted(maps.Keys(f.values)) {
		switch {
		case f.used[name]:
		case plausibleName().MatchString(name):
			names = append(names, name)
		default:
			others++
		}
	}
	if others > 0 {
		names = append(names, fmt.Sprintf("lines without a property name (%d)", others))
	}
	return names
}
