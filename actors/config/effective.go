package config

import (
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/redact"
)

// Value is the effective value of the setting Key. Each entry of a list such as [[peers]] is one Value,
// whose Key is the name of the list.
type Value struct {
	Key string
	// Text is the value as a file would have it, without quotes. For a secret it is "(set)" or empty.
	Text string
	// Origin is the source of the value, such as "chronik.toml:12", "environment CHRONIK_BIND" or "--bind".
	// It is empty for a default.
	Origin string
}

// secretSet stands for the text of a secret.
const secretSet = "(set)"

// InForce loads a configuration like Load, and returns the effective value and the origin of each setting,
// for display. The values are in the order of Settings, followed by the entries of the lists.
func InForce(source Source) (values []Value, notes []string, err error) {
	source.origins = origins{}
	c, notes, err := Load(source)
	if err != nil {
		return nil, notes, err
	}
	values = c.values(source.origins)
	for i, one := range values {
		if c.Join != "" && c.GrowsWithCluster(one.Key) {
			values[i].Text = "0" // The default depends on the cluster.
		}
	}
	return values, notes, nil
}

// Values returns the values of c for display, in the order of InForce. They have no origins and no secrets.
func (c *Config) Values() []Value { return c.values(nil) }

func (c *Config) values(from origins) (values []Value) {
	whole := reflect.ValueOf(c).Elem()
	for _, s := range settings {
		values = append(values, Value{s.Key, s.text(whole.FieldByIndex(s.path)), from[s.Key]})
	}
	for _, name := range []string{peersKey, listenersKey, issuersKey} {
		entries, _ := fieldOf(whole, name)
		for i := range entries.Len() {
			values = append(values, Value{name, inline(entries.Index(i)), from[entryKey(name, i)]})
		}
	}
	return values
}

// origins maps a key to the source that set it last. A nil map records nothing.
type origins map[string]string

func (o origins) add(key, origin string) {
	if o != nil {
		o[key] = origin
	}
}

// entryKey is the key of one entry of a list.
func entryKey(list string, index int) string { return fmt.Sprintf("%s.%d", list, index) }

// text formats a value for display, with secrets redacted.
func (s Setting) text(value reflect.Value) string {
	switch {
	case s.isSecret && value.String() != "":
		return secretSet
	case s.Kind == "size":
		return Size(value.Int()).String()
	case s.Kind == "duration":
		return durationText(time.Duration(value.Int()))
	case s.Kind == "text":
		return redact.URL(value.String())
	}
	return fmt.Sprint(value.Interface())
}

// durationText writes what ParseDuration reads: 7d, 1h30m, 500ms, unlimited.
func durationText(length time.Duration) string {
	switch {
	case length == Unlimited:
		return unlimitedWord
	case length >= day && length%day == 0:
		return fmt.Sprintf("%dd", length/day)
	}
	text := length.String()
	for _, rest := range []struct{ end, kept string }{{"m0s", "m"}, {"h0m", "h"}} {
		if strings.HasSuffix(text, rest.end) {
			text = strings.TrimSuffix(text, rest.end) + rest.kept
		}
	}
	return text
}

// inline writes an entry of a list as an inline table of TOML, without what is not given.
func inline(entry reflect.Value) string {
	var parts []string
	for i := range entry.NumField() {
		field, key := entry.Field(i), entry.Type().Field(i).Tag.Get("toml")
		switch {
		case field.IsZero() && field.Kind() != reflect.Int32: // 0 is the id of a node
		case entry.Type().Field(i).Tag.Get("is") == "secret":
			parts = append(parts, fmt.Sprintf("%s = %q", key, secretSet))
		case field.Kind() == reflect.Struct:
			parts = append(parts, key+" = "+inline(field))
		case field.Kind() == reflect.String:
			parts = append(parts, fmt.Sprintf("%s = %q", key, redact.URL(field.String())))
		case field.Kind() == reflect.Slice:
			texts := make([]string, field.Len())
			for j := range texts {
				texts[j] = fmt.Sprintf("%q", redact.URL(field.Index(j).String()))
			}
			parts = append(parts, key+" = ["+strings.Join(texts, ", ")+"]")
		case field.Type() == durationType:
			parts = append(parts, fmt.Sprintf("%s = %q", key, durationText(time.Duration(field.Int()))))
		default:
			parts = append(parts, fmt.Sprintf("%s = %v", key, field.Interface()))
		}
	}
	return "{ " + strings.Join(parts, ", ") + " }"
}
