//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
)

// resumeRun takes over the complete scenarios of an interrupted run with the same command, and returns the
// others. It fails if that run has measured other versions.
func (b *bench) resumeRun(chosen []*scenario) ([]*scenario, error) {
	var earlier result
	text, err := os.ReadFile(b.jsonFile)
	if err == nil {
		err = json.Unmarshal(text, &earlier)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist), err == nil && (!earlier.Interrupted || earlier.Command != b.command()):
		return chosen, nil
	case err != nil:
		return nil, fmt.Errorf("-resume: %s: %w", b.jsonFile, err)
	case !maps.Equal(earlier.Versions, b.versions):
		return nil, fmt.Errorf("-resume: %s has a run of %v, and this is %v; delete it to begin again",
			b.jsonFile, earlier.Versions, b.versions)
	}
	b.seconds = map[string]float64{}
	maps.Copy(b.seconds, earlier.ScenarioSeconds)
	for _, f := range earlier.Failures {
		delete(b.seconds, f.Scenario)
	}
	isComplete := func(scenario string) bool { return b.seconds[scenario] > 0 }
	b.rows = slices.DeleteFunc(earlier.Rows, func(r row) bool { return !isComplete(r.Scenario) })
	b.warmUps = slices.DeleteFunc(earlier.WarmUps, func(w warmUpRecord) bool { return !isComplete(w.Load) })
	b.kinds = earlier.Actors
	return slices.DeleteFunc(chosen, func(sc *scenario) bool { return isComplete(sc.name) }), nil
}
