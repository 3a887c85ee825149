package formats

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
	"github.com/chronik-go/chronik/raftactor/link/wire"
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
	"cmd/extensions/agebucket",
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

// releases returns the numbers of all releases.
func releases(t *testing.T) (numbers []string) {
	for _, row := range regexp.MustCompile(`(?m)^([\d.]+) `).FindAllStringSubmatch(read(t, "tests/compat/released/releases.txt"), -1) {
		numbers = append(numbers, row[1])
	}
	return numbers
}

func TestEveryFormatVersionIsAccountedFor(t *testing.T) {
	found, listed := formatsOfSource(t), map[string]bool{}
	for line := range strings.Lines(read(t, "tests/repo/formats/testdata/formats.txt")) {
		words := strings.Fields(line)
		if len(words) < 2 || words[0] == "#" {
			continue
		}
		listed[words[1]] = true
		if !slices.Contains(found, words[1]) {
			t.Errorf("the source no longer has %s", words[1])
		}
		isReleased := slices.Contains(releases(t), words[0])
		if !isReleased && len(words) == 2 {
			t.Errorf("%s is not released: end its line with the feature that first writes it", words[1])
		}
		format, is := strings.CutPrefix(words[1], "actors/metadata/image/features.formatRead=")
		if is && isReleased != (format == strconv.Itoa(features.OldestFormat)) {
			t.Errorf("features.OldestFormat is %d, and has to be the formatRead of the latest release", features.OldestFormat)
		}
	}
	for _, format := range found {
		if !listed[format] {
			t.Errorf("%s is new: write it only when a feature needs it, and add it to testdata/formats.txt", format)
		}
	}
}

func TestTheHandshakeCountsTheReleases(t *testing.T) {
	if want := len(releases(t)) + 1; wire.Release != want {
		t.Errorf("got wire.Release = %d, want %d", wire.Release, want)
	}
}
