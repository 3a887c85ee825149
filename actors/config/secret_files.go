package config

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/textfile"
)

// Each setting that is tagged as a secret can come from a file, whose name is the value of KEY_file or of
// VARIABLE_FILE. The files are read after all sources are applied, so one that is overridden need not exist.
const (
	fileKeySuffix      = "_file"
	fileVariableSuffix = "_FILE"
)

// secretPlace is where a secret goes: into the entry with an index of a list, or without a list into Config.
type secretPlace struct {
	list  string
	index int
	key   string // within the entry
}

func (p secretPlace) String() string { return strings.TrimPrefix(p.list+"."+p.key, ".") }

func (p secretPlace) field(c *Config) reflect.Value {
	table := reflect.ValueOf(c).Elem()
	if p.list != "" {
		entries, _ := fieldOf(table, p.list)
		table = entries.Index(p.index)
	}
	field, _ := fieldOf(table, p.key)
	return field
}

// settingsOf returns the settings of the entries of a list, or without a list those of Config.
func settingsOf(list string) []Setting {
	if list == "" {
		return settings
	}
	return describe(reflect.TypeOf(lists[list]), nil, "")
}

func (p secretPlace) exists() bool {
	return slices.ContainsFunc(settingsOf(p.list), func(s Setting) bool { return s.isSecret && s.Key == p.key })
}

// secretFile is a file that a source has named for a secret.
type secretFile struct {
	place        secretPlace
	path, origin string
	optional     bool // A command that only reaches a node may do without the secret.
}

// nameSecretFile replaces what earlier sources have said of a secret.
func (c *Config) nameSecretFile(file secretFile) {
	file.place.field(c).SetZero()
	c.secretFiles = slices.DeleteFunc(c.secretFiles, func(f secretFile) bool { return f.place == file.place })
	c.secretFiles = append(c.secretFiles, file)
}

// secret handles a key of the file if it is that of a secret or of its file, and reports whether it is. The
// key belongs to the newest entry of the list, if there is a list.
func (f *tomlFile) secret(node *unstable.Node, list, key string) bool {
	bare, inFile := strings.CutSuffix(key, fileKeySuffix)
	place, origin := secretPlace{list: list, key: bare}, f.origin(node)
	if !place.exists() {
		return false
	}
	if list == "" {
		f.origins.add(bare, origin)
	} else {
		place.index = f.entries(list).Len() - 1
	}
	var err error
	switch text := string(node.Value().Data); {
	case node.Value().Kind != unstable.String:
		err = fmt.Errorf("takes a text, not a TOML %s", strings.ToLower(node.Value().Kind.String()))
	case slices.Contains(f.secrets, place):
		err = fmt.Errorf("is given together with %s%s; keep one of them", place, fileKeySuffix)
	case inFile:
		f.config.nameSecretFile(secretFile{place: place, path: clean(text), origin: origin, optional: true})
	default:
		err = setSecret(place.field(f.config), place.String(), text)
	}
	if f.secrets = append(f.secrets, place); err != nil {
		f.problems.add(origin, place.String(), err.Error())
	}
	return true
}

// applyFileVariable takes the file that the variable name_FILE has for a secret, and reports whether it has
// one.
func (c *Config) applyFileVariable(
	place secretPlace, name string, values map[string]string, found *problems,
) bool {
	path, origin := values[name+fileVariableSuffix], "environment "+name+fileVariableSuffix
	switch {
	case path == "":
		return false
	case values[name] != "":
		found.add(origin, place.String(), "is given together with "+name+"; keep one of them")
	default:
		c.nameSecretFile(secretFile{place: place, path: clean(path), origin: origin})
	}
	return true
}

// readSecretFiles sets the secrets that no later source has set. For Source.Asking it returns the problems of
// optional files instead of adding them, since the user of a command often may not read the node's secrets.
func (c *Config) readSecretFiles(source *Source, found *problems) (skipped problems) {
	for _, file := range c.secretFiles {
		field, to := file.place.field(c), found
		if field.String() != "" {
			continue
		}
		if source.Asking && file.optional {
			to = &skipped
		}
		if err := file.readInto(field, variable(source.Environ, "HOME")); err != nil {
			to.add(file.origin, file.place.String()+fileKeySuffix, err.Error())
		}
	}
	c.secretFiles = nil
	return skipped
}

func (f secretFile) readInto(field reflect.Value, home string) error {
	if f.path == "" {
		return errors.New("is empty; name the file that has the secret")
	}
	path, err := expandPath(f.path, home)
	if err != nil {
		return err
	}
	file, err := pemfile.ReadRegular(path) // A pipe would be empty for a program that loads twice.
	if err != nil {
		return err
	}
	text, err := textfile.Decode(file.Text)
	switch secret := trim(string(text)); {
	case err != nil:
		return fmt.Errorf("%s: %w", path, err)
	case secret == "":
		return fmt.Errorf("%s is empty", path)
	case strings.ContainsAny(secret, "\r\n"):
		return fmt.Errorf("%s has several lines; it takes only the value, on one line", path)
	}
	firstLine, _, _ := strings.Cut(strings.TrimLeftFunc(string(text), invisible), "\n")
	return setSecret(field, f.place.String(), firstLine)
}
