package settings

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/fromkafka/convert"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

// Command is chronik-server config.
type Command struct {
	Show  Show  `cmd:"" help:"Show which settings a node starts with, and where each comes from."`
	Get   Get   `cmd:"" help:"Show the settings of the cluster, or one of them, with the origin of each value."`
	Set   Set   `cmd:"" help:"Change a setting on all nodes. A change that deletes data, weakens access or locks somebody out asks first."`
	Unset Unset `cmd:"" help:"Let the files of the nodes decide a setting again, or else its default. It asks as set does."`
	Check Check `cmd:"" help:"Check a configuration without starting a node; the exit status is that of a start."`
}

// sourceOf gathers what a start would read: a file, the environment, and the flags of the command line that
// are settings.
func sourceOf(path string, environ []string, line *kong.Context) (config.Source, error) {
	source := config.Source{
		Path: path, Environ: environ, StoredNode: StoredNode, Flags: map[string]string{},
	}
	for _, known := range config.Settings() {
		for _, flag := range line.Flags() {
			if value := reflect.Indirect(flag.Target); flag.Set && "--"+flag.Name == known.Flag && value.IsValid() {
				source.Flags[known.Key] = value.String()
			}
		}
	}
	if path == "" {
		return source, nil
	}
	text, err := session.ReadSmall(path)
	source.Text = text
	if err != nil {
		err = fmt.Errorf("configuration file: %w", err)
	}
	return source, err
}

// startable loads a configuration as a start does, and returns the problems for which a start refuses it. It
// goes on after a stray variable, so that one check names all steps. settings is nil if it could not go on.
func startable(source config.Source, kafkaEnv bool) (_ *config.Config, notes []string, _ []config.Problem) {
	source.Asking = true // A check may not see the data directory, whose cluster may have users.
	warnings, err := convert.Environment(&source, kafkaEnv)
	if err != nil {
		return nil, nil, problemsOf(err)
	}
	var problems []config.Problem
	if !kafkaEnv {
		problems = convert.Unapplied(source.Environ)
	}
	source.Asking = false
	settings, notes, err := config.Load(source)
	if problems = append(problems, problemsOf(err)...); err != nil {
		source.Asking = true
		if settings, _, err = config.Load(source); err != nil {
			return nil, append(warnings, notes...), problems
		}
	}
	problems = slices.Concat(problems, settings.Exposures(), problemsOf(OverlookedData(&settings)))
	return &settings, append(warnings, notes...), problems
}

// problemsOf returns what is wrong, one by one.
func problemsOf(err error) []config.Problem {
	if several, ok := errors.AsType[*config.Error](err); ok {
		return several.Problems
	}
	if err == nil {
		return nil
	}
	return []config.Problem{{Reason: err.Error()}}
}
