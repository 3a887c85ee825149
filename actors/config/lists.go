package config

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
)

// lists maps the name of each TOML array of tables to the initial value of a new entry.
var lists = map[string]any{
	peersKey:     Peer{ID: noID},
	listenersKey: Listener{},
	issuersKey:   Default().OAuth,
}

// listOf splits a key into the list that it belongs to and the key within an entry; "" if it belongs to none.
func listOf(key string) (name, rest string) {
	name, rest, _ = strings.Cut(key, ".")
	if lists[name] == nil {
		return "", ""
	}
	return name, rest
}

// entries returns the field of a list.
func (f *tomlFile) entries(name string) reflect.Value {
	field, _ := fieldOf(reflect.ValueOf(f.config).Elem(), name)
	return field
}

// begin adds an entry to a list. The node is where it begins.
func (f *tomlFile) begin(node *unstable.Node, name string) {
	entries := f.entries(name)
	f.origins.add(entryKey(name, entries.Len()), f.origin(node))
	entries.Set(reflect.Append(entries, reflect.ValueOf(lists[name])))
}

// enterList handles the header of a list, or of a table within its newest entry, such as [listeners.tls].
func (f *tomlFile) enterList(node *unstable.Node, name, rest string) (known bool) {
	switch {
	case rest == "" && node.Kind == unstable.ArrayTable:
		f.begin(node, name)
		return true
	case rest == "" || f.entries(name).Len() == 0:
		f.noList(node, name)
		return false
	}
	if field, found := fieldOf(reflect.ValueOf(lists[name]), rest); found && field.Kind() == reflect.Struct {
		return true
	}
	f.unknown(node, name+"."+rest)
	return false
}

// listValue handles a key of a list, of its newest entry, or NAME = [{...}, {...}].
func (f *tomlFile) listValue(node *unstable.Node, name, rest string) {
	value := node.Value()
	switch entries := f.entries(name); {
	case rest != "" && entries.Len() > 0:
		f.entryValue(entries.Index(entries.Len()-1), node, name, rest)
	case rest == "" && value.Kind == unstable.Array:
		for entry := value.Children(); entry.Next(); {
			f.begin(node, name)
			newest := f.entries(name)
			for inner := entry.Node().Children(); inner.Next(); {
				if inner.Node().Kind == unstable.KeyValue {
					f.entryValue(newest.Index(newest.Len()-1), inner.Node(), name, keyOf(inner.Node()))
				}
			}
		}
	default:
		f.noList(node, name)
	}
}

func (f *tomlFile) noList(node *unstable.Node, name string) {
	f.problems.add(f.origin(node), name, "is a list; begin each entry with [["+name+"]]")
}

// entryValue sets one key of an entry, or the keys of an inline table within it.
func (f *tomlFile) entryValue(entry reflect.Value, node *unstable.Node, name, rest string) {
	key, value := name+"."+rest, node.Value()
	field, found := fieldOf(entry, rest)
	if name == issuersKey { // SharesNames tells an empty value from none.
		f.config.named = append(f.config.named, entryKey(name, f.entries(name).Len()-1)+"."+rest)
	}
	switch {
	case f.secret(node, name, rest):
	case !found:
		f.unknown(node, key)
	case field.Kind() == reflect.Struct && value.Kind == unstable.InlineTable:
		for inner := value.Children(); inner.Next(); {
			f.entryValue(entry, inner.Node(), name, rest+"."+keyOf(inner.Node()))
		}
	case field.Kind() == reflect.Struct:
		f.problems.add(f.origin(node), key, "is a table; write "+rest+" = { ... }")
	case field.Kind() == reflect.Slice:
		f.texts(field, node, key)
	default:
		kind := kindOf(field.Type())
		if !fits(kind, value.Kind) {
			f.problems.add(f.origin(node), key, "takes a "+kind)
			return
		}
		if err := setField(field, kind, clean(string(value.Data))); err != nil {
			f.problems.add(f.origin(node), key, err.Error())
		}
	}
}

// texts sets a list of texts. One text with commas means the same.
func (f *tomlFile) texts(field reflect.Value, node *unstable.Node, key string) {
	var texts []string
	switch value := node.Value(); value.Kind {
	case unstable.String:
		texts = strings.Split(string(value.Data), ",")
	case unstable.Array:
		for one := value.Children(); one.Next(); {
			if one.Node().Kind != unstable.String {
				reason := fmt.Sprintf("takes texts, such as %s = [\"a\", \"b\"]", lastPart(key))
				f.problems.add(f.origin(node), key, reason)
				return
			}
			texts = append(texts, string(one.Node().Data))
		}
	default:
		f.problems.add(f.origin(node), key, fmt.Sprintf("takes a list, such as %s = [\"a\", \"b\"]", lastPart(key)))
		return
	}
	field.SetZero()
	for _, text := range texts {
		if text = clean(text); text != "" {
			field.Set(reflect.Append(field, reflect.ValueOf(text)))
		}
	}
}

// fieldOf returns the field of a struct that a key names, through tables within it.
func fieldOf(in reflect.Value, key string) (reflect.Value, bool) {
	name, rest, deeper := strings.Cut(key, ".")
	for i := range in.NumField() {
		if in.Type().Field(i).Tag.Get("toml") != name {
			continue
		}
		field := in.Field(i)
		switch {
		case !deeper:
			return field, true
		case field.Kind() == reflect.Struct:
			return fieldOf(field, rest)
		}
	}
	return reflect.Value{}, false
}

// keysOf returns the keys of the entries of all lists, to suggest them.
func keysOf(t reflect.Type, prefix string) []string {
	var keys []string
	for i := range t.NumField() {
		key := prefix + t.Field(i).Tag.Get("toml")
		if keys = append(keys, key); t.Field(i).Tag.Get("is") == "secret" {
			keys = append(keys, key+fileKeySuffix)
		}
		if t.Field(i).Type.Kind() == reflect.Struct {
			keys = append(keys, keysOf(t.Field(i).Type, key+".")...)
		}
	}
	return keys
}
