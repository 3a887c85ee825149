package chaos

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

func parse(t *testing.T, arguments ...string) *Command {
	t.Helper()
	c := new(Command)
	if _, err := kong.Must(c).Parse(arguments); err != nil {
		t.Fatalf("%q: %v", arguments, err)
	}
	return c
}

func TestWrongFlagsAreRefusedBeforeAnythingStarts(t *testing.T) {
	const valid = "--feed a --expect b "
	for flags, want := range map[string]string{
		valid + "--parallel 2 --reset x":        "the other runs",
		"--expect b":                            "give --feed",
		"--feed a":                              "nothing is checked",
		"--feed a --expect a":                   "prove nothing",
		"--feed a --check x --ordered":          "need --expect or --result",
		valid + "--exactly-once --at-most-once": "either",
		valid + "--instances 17":                "1 to 16",
		valid + "--nodes 0":                     "1 to 9",
		valid + "--seeds 9-1":                   "a range such as",
		valid + "--only 11":                     "from 1 to 10",
		valid + "--without weather":             "the kinds of fault",
		valid + "--id .[":                       "--id",
		valid + "--set data_dir=x":              "chooses data_dir itself",
		valid + "--set colour=x":                "no setting",
		valid + "--feed-file missing":           "no such file",
		valid + "--junit missing/report.xml":    "--junit",
	} {
		err := parse(t, append(strings.Fields(flags), "--", "true")...).Run(t.Context(), io.Discard, io.Discard)
		if !ops.IsMisuse(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", flags, err, want)
		}
	}
}

func TestTheCommandThatRepeatsASeedMeansTheSameToAShell(t *testing.T) {
	const hostile = "it's $HOME; `x` \"y\"\n*"
	first := parse(t, "--feed=a", "--result", hostile, "--fault", hostile, "--fault=a,b", "--without=nodes,actors",
		"--set=topics.partitions=2", "--exactly-once", "--patience=90s", "--", "run", hostile, "", "--flag")
	words := strings.TrimPrefix(first.repeat(7, []int{2, 5}), "chronik-server chaos")
	output, err := exec.Command("/bin/sh", "-c", `printf '%s\0'`+words).Output()
	if err != nil {
		t.Fatal(err)
	}
	first.Seeds, first.Only = "7", "2,5"
	if again := parse(t, strings.Split(strings.TrimSuffix(string(output), "\x00"), "\x00")...); !reflect.DeepEqual(first, again) {
		t.Errorf("got %+v, want %+v", again, first)
	}
}

func TestFeedFilesAsPeopleSaveThem(t *testing.T) {
	for _, text := range []string{
		"a:1\nb:2", "\ufeffa:1\r\n\r\nb:2\r\n", " a:1 \nb:2\t\n", "\xff\xfea\x00:\x001\x00\r\x00\n\x00b\x00:\x002\x00",
	} {
		path := filepath.Join(t.TempDir(), "feed")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		want := []record{{[]byte("a"), []byte("1")}, {[]byte("b"), []byte("2")}}
		if got, err := readFeedFile(path, ":"); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %q and %v", text, got, err)
		}
		if _, err := readFeedFile(path, "="); err == nil || !strings.Contains(err.Error(), "line 1") {
			t.Errorf("%q with another separator: got %v", text, err)
		}
	}
}

func TestFeedFilesThatWouldMisleadAreRefused(t *testing.T) {
	for text, want := range map[string]string{"1\n2": "fewer lines", "1\n2\n{\"id\":1}": `"1" twice`} {
		path := filepath.Join(t.TempDir(), "feed")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := newCampaign(parse(t, "--feed=a", "--expect=b", "--faults=3", "--feed-file", path, "--", "true"), io.Discard)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestALineIsIdentifiedByItsFieldOrItsText(t *testing.T) {
	id, err := newIdentifier("--id", ".id")
	if err != nil {
		t.Fatal(err)
	}
	for _, value := range []string{`{"id":17,"amount":1}`, `{"id":"17"}`, "17", " 17 "} {
		if got := id.of(record{value: []byte(value)}); got != "17" {
			t.Errorf("%s: got %q", value, got)
		}
	}
}

func TestTheHelpNamesEachKindOfFault(t *testing.T) {
	field, _ := reflect.TypeFor[Command]().FieldByName("Without")
	words := strings.FieldsFunc(field.Tag.Get("help"), func(r rune) bool { return strings.ContainsRune(" ,.", r) })
	for _, c := range choices {
		if c.Kind != ownKind && !slices.Contains(words, c.Kind) {
			t.Errorf("the help of --without lacks %s", c.Kind)
		}
	}
}
