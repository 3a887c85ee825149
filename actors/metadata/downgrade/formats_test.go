package downgrade

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image/features"
)

var source = os.DirFS("../../..")

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := fs.ReadFile(source, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// storing are the folders whose packages define stored formats.
var storing = []string{
	"storage", "raftactor", "actors/metadata", "actors/partition", "actors/coordinator",
	"actors/ops/backup/manifest", "actors/ops/backup/chunks", "cmd/commands/offline", "cmd/commands/imports",
}

var (
	versionConstant = regexp.MustCompile(`(?m)^(?:const |\t)(\w*(?:[vV]ersion|[fF]ormat)\w*) +(?:\w+ +)?= "?(\d+)"?(?: +//.*)?$`)
	protoField      = regexp.MustCompile(`= \d+;`)
)

// formatsOfSource returns entries such as storage/wal.fileVersion=3.
func formatsOfSource(t *testing.T) []string {
	fields := protoField.FindAllString(read(t, "actors/metadata/metadatapb/metadata.proto"), -1)
	found := []string{"metadata.proto.fields=" + strconv.Itoa(len(fields))}
	for _, folder := range storing {
		err := fs.WalkDir(source, folder, func(name string, _ fs.DirEntry, err error) error {
			if strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") {
				for _, match := range versionConstant.FindAllStringSubmatch(read(t, name), -1) {
					found = append(found, path.Dir(name)+"."+match[1]+"="+match[2])
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return found
}

func TestEveryFormatVersionIsAccountedFor(t *testing.T) {
	found, listed := formatsOfSource(t), map[string]bool{}
	for line := range strings.Lines(read(t, "actors/metadata/downgrade/testdata/formats.txt")) {
		words := strings.Fields(line)
		if len(words) < 2 || words[0] == "#" {
			continue
		}
		listed[words[1]] = true
		if !slices.Contains(found, words[1]) {
			t.Errorf("the source no longer has %s", words[1])
		}
		if isExplained := len(words) > 2; !isExplained && !isNeeded(Release(words[0])) {
			t.Errorf("%s needs %s, but no rule does", words[1], words[0])
		}
	}
	for _, format := range found {
		if !listed[format] {
			t.Errorf("%s is new: add a rule to rules.go, and a line to testdata/formats.txt", format)
		}
	}
}

func isNeeded(release Release) bool {
	for format := range formatCauses {
		if firstReader(format) == release {
			return true
		}
	}
	return slices.ContainsFunc(metadataRules, func(r metadataRule) bool { return r.needs == release }) ||
		slices.ContainsFunc(nodeRules, func(r nodeRule) bool { return r.needs == release })
}

func TestTheTableEndsWithThisProgram(t *testing.T) {
	last, format := releases[len(releases)-1], features.Registered()[features.Format].Max
	if last.format != format || formatCauses[format] == "" {
		t.Errorf("metadata format %d is missing in releases or in formatCauses", format)
	}
	released := regexp.MustCompile(`(?m)^([\d.]+) `)
	for _, match := range released.FindAllStringSubmatch(read(t, "tests/compat/released/releases.txt"), -1) {
		if !Release(match[1]).Before(last.release) {
			t.Errorf("releases needs a row for %s, and one for the release after it", match[1])
		}
	}
}
