package bundle

import (
	"errors"
	"path"
	"reflect"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/redact"
)

// secrets are the values that must not be in the archive, wherever they come from.
type secrets struct{ known redact.Secrets }

// add takes the secrets of a node: its secret settings, and the secret parts of URLs in all others.
func (s *secrets) add(settings *config.Config) { s.walk(reflect.ValueOf(*settings), false) }

func (s *secrets) walk(value reflect.Value, isSecret bool) {
	switch kind := value.Kind(); {
	case kind == reflect.Struct:
		for i := range value.NumField() {
			s.walk(value.Field(i), value.Type().Field(i).Tag.Get("is") == "secret")
		}
	case kind == reflect.Slice:
		for i := range value.Len() {
			s.walk(value.Index(i), isSecret)
		}
	case kind != reflect.String:
	case isSecret:
		s.known.Add(value.String())
	default:
		s.known.AddURL(value.String())
	}
}

// removeFrom cleans the text and the error of a file. It also masks URLs that no given configuration has:
// other nodes have settings of their own, and may run a version that logs them whole.
func (s *secrets) removeFrom(f *file) {
	if f.err != nil {
		f.err = errors.New(redact.Text(s.known.Remove(f.err.Error())))
	}
	switch text := s.known.Remove(string(f.text)); {
	case path.Ext(f.name) == ".pprof": // A profile is compressed, and has only function names and numbers.
	case path.Ext(f.name) == ".json", path.Base(f.name) == "log.txt":
		f.text = redact.JSON([]byte(text))
	default:
		f.text = []byte(redact.Text(text))
	}
}
