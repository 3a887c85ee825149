package released

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const optionalKeysFile = "optional_keys.txt"

var (
	// transientKeys appear only when something is slow or under way. TestOptionalJSONKeysKeepTheirNames guards them.
	transientKeys = []string{
		"carried_groups", "carried_partitions", "done", "error", "groups_at_least", "lag_seconds_at_least", "problem",
		"total", "voteless", "out_of_sync", "repair_in_seconds", "restarting", "rebalancing", "percent",
	}
	// numberOrNullKeys hold numbers that a command prints as null when a node is slow to answer.
	numberOrNullKeys = []string{
		"age_seconds", "bytes", "bytes_per_second", "disk_bytes", "lag_seconds", "records_per_second",
	}
)

// jsonKeys returns a fact for the path and the type of each value in a sequence of JSON documents, such as
// ".nodes[].id is number". It returns nothing for other text.
func jsonKeys(text []byte) (facts []string) {
	for documents := json.NewDecoder(bytes.NewReader(text)); documents.More(); {
		var document any
		if documents.Decode(&document) != nil {
			return nil
		}
		facts = appendKeys(facts, "", document)
	}
	return facts
}

func appendKeys(facts []string, path string, value any) []string {
	kind := "null"
	switch value := value.(type) {
	case map[string]any:
		kind = "object"
		for key, inner := range value {
			if inner == nil && slices.Contains(numberOrNullKeys, key) {
				inner = 0.0
			}
			if _, isGroup := value["members"]; isGroup && key == "reasons" && inner != nil {
				inner = []any{} // A group has reasons only once it has stood still for a while.
			}
			// All levels of a tree share one path, because its depth varies.
			if !slices.Contains(transientKeys, key) {
				facts = appendKeys(facts, strings.TrimSuffix(path, "."+key+"[]")+"."+key, inner)
			}
		}
	case []any:
		kind = "array"
		for _, inner := range value {
			facts = appendKeys(facts, path+"[]", inner)
		}
	case string:
		kind = "string"
	case float64:
		kind = "number"
	case bool:
		kind = "boolean"
	}
	return append(facts, "."+strings.TrimPrefix(path, ".")+" is "+kind)
}

var (
	optionalTag = regexp.MustCompile(`json:"(\w+),omit`)
	anyTag      = regexp.MustCompile(`json:"(\w+)`)
	// optionalKeyDirs hold the types that routes and commands print. Only -record reads them.
	optionalKeyDirs = []string{
		"internal/adminclient", "actors/ops/admin", "actors/ops/backup/jobs", "actors/ops/mirror/api", "cmd/commands",
	}
)

// Some keys appear only in states that no scenario can hold, such as a backup during which a node does not answer. So
// the name of every optional key must also remain in a struct tag somewhere in the sources.
func TestOptionalJSONKeysKeepTheirNames(t *testing.T) {
	t.Parallel()
	if recording() {
		compare(t, optionalKeysFile, inSources(t, optionalTag, optionalKeyDirs...))
	} else {
		compare(t, optionalKeysFile, inSources(t, anyTag, "."))
	}
}

// inSources returns as subjects what the first group of an expression matches in the hand-written product code below
// some directories.
func inSources(t *testing.T, expression *regexp.Regexp, dirs ...string) baseline {
	t.Helper()
	found := baseline{}
	for _, dir := range dirs {
		err := filepath.WalkDir(filepath.Join(*tree, dir), func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() && (entry.Name() == "tests" || entry.Name() == ".git"):
				return filepath.SkipDir
			case strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") && !strings.HasSuffix(path, ".pb.go"):
				for _, match := range expression.FindAllSubmatch(readFile(t, path), -1) {
					found.add(string(match[1]))
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return found
}
