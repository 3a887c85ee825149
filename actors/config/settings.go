package config

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// Setting describes one configuration key, with its help text. It is a row of the table that Reference
// returns.
type Setting struct {
	// Key is the dotted TOML key, such as "log.segment_bytes".
	Key string
	// Kind is the type of the value: "text", "number", "switch", "size" or "duration".
	Kind string
	// Default is the default value, or a description of it if it depends on other settings.
	Default string
	// Env lists the environment variables that set the value, the preferred one first.
	Env []string
	// Flag is the command-line flag that sets the value, such as "--bind", or empty.
	Flag string
	Help string
	// Scope is NodeScope or ClusterScope.
	Scope string

	tag      reflect.StructTag
	bounds   []bound // nil without a range; see parseBounds
	path     []int   // of the field, for reflect
	isPath   bool    // the text names a file or a folder
	isPaths  bool    // the text names folders, separated by commas; it takes a TOML array too
	isSwitch bool    // the text is a switch that can also be unset, so it takes a TOML boolean too
	isSecret bool    // the text is kept as it is, quotes included: others have to send the same
}

// settings is filled once from the type; nothing changes it afterwards.
var settings = describe(reflect.TypeFor[Config](), nil, "")

// Settings describes every configuration key outside the lists such as [[peers]], in the order of the fields
// of Config.
func Settings() []Setting { return append([]Setting(nil), settings...) }

var (
	sizeType     = reflect.TypeFor[Size]()
	durationType = reflect.TypeFor[time.Duration]()
)

// describe walks the struct type t, whose fields have keys that begin with prefix.
func describe(t reflect.Type, path []int, prefix string) []Setting {
	var found []Setting
	for i := range t.NumField() {
		field := t.Field(i)
		if !field.IsExported() {
			continue
		}
		key := prefix + field.Tag.Get("toml")
		at := append(append([]int(nil), path...), i)
		switch field.Type.Kind() {
		case reflect.Struct:
			found = append(found, describe(field.Type, at, key+".")...)
		case reflect.Slice: // [[peers]] is a table of its own, see file.go
		default:
			found = append(found, setting(field, key, at))
		}
	}
	return found
}

func setting(field reflect.StructField, key string, path []int) Setting {
	s := Setting{
		Key: key, Kind: kindOf(field.Type), Default: field.Tag.Get("default"),
		Flag: field.Tag.Get("flag"), Help: field.Tag.Get("help"), Scope: field.Tag.Get("scope"), tag: field.Tag,
		path: path, isPath: field.Tag.Get("is") == "path", isSecret: field.Tag.Get("is") == "secret",
	}
	s.bounds = parseBounds(field, s.Kind)
	s.isSwitch, s.isPaths = field.Tag.Get("is") == "switch", field.Tag.Get("is") == "paths"
	s.Env = []string{"CHRONIK_" + strings.ToUpper(strings.ReplaceAll(key, ".", "_"))}
	if names := field.Tag.Get("env"); names != "" {
		s.Env = strings.Split(names, ",")
	}
	return s
}

func kindOf(t reflect.Type) string {
	switch {
	case t == sizeType:
		return "size"
	case t == durationType:
		return "duration"
	case t.Kind() == reflect.Bool:
		return "switch"
	case t.Kind() == reflect.String:
		return "text"
	}
	return "number"
}

// computed reports whether the default is a sentence about how the value is found, not a value.
func (s Setting) computed() bool { return strings.Contains(s.Default, " ") }

// find returns the setting with a key.
func find(key string) (Setting, bool) {
	for i := range settings {
		if settings[i].Key == key {
			return settings[i], true
		}
	}
	return Setting{}, false
}

const (
	dataDirKey   = "data_dir"
	firstUserKey = "access.first_user"
)

func (s Setting) field(c *Config) reflect.Value {
	return reflect.ValueOf(c).Elem().FieldByIndex(s.path)
}

// set parses text into the setting's field.
func (s Setting) set(c *Config, text string) error {
	if s.Key == dataDirKey {
		c.dataDirWritten = text
	}
	field := s.field(c)
	if s.isSecret {
		return setSecret(field, s.Key, text)
	}
	err := setField(field, s.Kind, clean(text))
	if err != nil && s.mayBeUnlimited() {
		return fmt.Errorf("%w, or %s", err, unlimitedWord)
	}
	return err
}

// setSecret accepts any visible text. Its errors do not contain the text, since errors end up in logs.
func setSecret(field reflect.Value, key, text string) error {
	if key == firstUserKey { // Blanks behind it belong to the password, which people type again as it is.
		text = strings.TrimRight(strings.TrimLeftFunc(text, invisible), "\r\n")
	} else {
		text = trim(text)
	}
	if strings.ContainsFunc(text, unicode.IsControl) {
		return errors.New("contains an invisible character; type it again")
	}
	field.SetString(text)
	return nil
}

func setField(field reflect.Value, kind, text string) error {
	switch kind {
	case "text":
		if err := check(text); err != nil {
			return err
		}
		field.SetString(text)
	case "size":
		size, err := ParseSize(text)
		if err != nil {
			return err
		}
		field.SetInt(int64(size))
	case "duration":
		duration, err := ParseDuration(text)
		if err != nil {
			return err
		}
		field.SetInt(int64(duration))
	case "switch":
		on, err := strconv.ParseBool(strings.ToLower(text))
		if err != nil {
			return fmt.Errorf("%q is neither true nor false", text)
		}
		field.SetBool(on)
	case "number":
		number, err := strconv.ParseInt(strings.ReplaceAll(text, "_", ""), 10, field.Type().Bits())
		if err != nil {
			return fmt.Errorf("%q is not a whole number of at most %d bits", text, field.Type().Bits())
		}
		field.SetInt(number)
	}
	return nil
}

// Default returns the default configuration, which is that of a standalone node. Values that depend on other
// settings, such as the replication factor and the addresses, stay zero until Config.Complete.
func Default() Config {
	var c Config
	for _, s := range settings {
		if s.Default == "" || s.computed() {
			continue
		}
		if err := s.set(&c, s.Default); err != nil {
			panic(fmt.Sprintf("BUG: default of %s: %v", s.Key, err))
		}
	}
	return c
}
