package completion

import (
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/cmd/commands/session"
)

// line is a small program with all that matters.
type line struct {
	Level string `short:"l" enum:"debug,info" default:"info" placeholder:"LEVEL"`
	Group struct {
		session.Flags
		Show struct {
			Group []string `arg:""`
		} `cmd:"" help:"Show groups."`
		Seek struct {
			Group string `arg:""`
			Topic string `placeholder:"TOPIC[:PARTITIONS]"`
			Yes   bool
		} `cmd:""`
	} `cmd:""`
	Secret struct{} `cmd:"" hidden:""`
}

func model(t *testing.T) *kong.Node {
	t.Helper()
	parser, err := kong.New(new(line), kong.ExplicitGroups([]kong.Group{{Key: session.Group}}))
	if err != nil {
		t.Fatal(err)
	}
	return parser.Model.Node
}

// What a word is follows from the words before it.
func TestWhatAWordIs(t *testing.T) {
	root := model(t)
	for typed, want := range map[string]string{
		"":                                    "",
		"group show":                          "GROUP",
		"group show a b":                      "GROUP",
		"group seek":                          "GROUP",
		"group seek a":                        "",
		"group seek --yes":                    "GROUP",
		"group seek a --topic":                "TOPIC",
		"group seek a --topic=x":              "",
		"group -c":                            "FILE",
		"group -c x show":                     "GROUP",
		"group -cx show":                      "GROUP",
		"group show -- --yes":                 "GROUP",
		"-l":                                  "LEVEL",
		"group seek a --strange b --topic":    "TOPIC",
		"group seek --server a:1 -u ann show": "",
	} {
		at := walk(root, strings.Fields(typed))
		if got, _ := at.takes(); got != want {
			t.Errorf("after %q: got %q, want %q", typed, got, want)
		}
	}
	at := walk(root, strings.Fields("group --server a:1 -u ann --tls seek"))
	if want := []string{"--server=a:1", "--user=ann", "--tls=true"}; !slices.Equal(at.where, want) {
		t.Errorf("got %q, want %q", at.where, want)
	}
}

// Commands, flags and fixed values are offered as far as they fit; hidden ones are not.
func TestWhatIsOffered(t *testing.T) {
	root := model(t)
	for typed, want := range map[string]string{
		"":                   "group",
		"g":                  "group",
		"group s":            "show seek",
		"-l ":                "debug info",
		"--level=d":          "--level=debug",
		"group seek --y":     "--yes",
		"group seek a --con": "--config",
		"group --config ":    files,
		"sec":                "",
	} {
		words, _ := split(typed)
		var got []string
		for _, one := range candidates(nil, root, words[:len(words)-1], words[len(words)-1]) {
			got = append(got, one.word)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: got %q, want %q", typed, got, want)
		}
	}
}

// Lines are divided as bash does, and words are written so that it reads them again.
func TestQuotes(t *testing.T) {
	for typed, want := range map[string][]string{
		"": {""}, "a": {"a"}, "a ": {"a", ""}, `a\ b 'c d' "e\"f"`: {"a b", "c d", `e"f`}, `a "b c`: {"a", "b c"},
		"größe 尺": {"größe", "尺"}, `a '' `: {"a", "", ""}, `'a\`: {`a\`},
	} {
		if got, _ := split(typed); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", typed, got, want)
		}
	}
	for _, word := range []string{"a", "a b", `it's "so" $HOME`, "*?[x]", "größe"} {
		if written, _ := plain.write(word); len(written) < len(word) {
			t.Errorf("%q is written %q", word, written)
		} else if got, _ := split(written); !slices.Equal(got, []string{word}) {
			t.Errorf("%q is read as %q", written, got)
		}
	}
}

// Whatever is typed is divided without a panic, and loses no plain text.
func FuzzSplit(f *testing.F) {
	f.Add(`a\ b 'c`)
	f.Add(`"\`)
	f.Fuzz(func(t *testing.T, typed string) {
		words, _ := split(typed)
		if len(words) == 0 {
			t.Error("there is no word at the cursor")
		}
		for _, word := range words {
			if len(word) > 3*len(typed) { // bytes that are no text become marks of three bytes
				t.Errorf("%q grows to %q", typed, word)
			}
		}
	})
}

// Names that would do something to the terminal are not offered.
func TestNamesThatActAreNotOffered(t *testing.T) {
	names := []candidate{{word: "a\x1b[2J"}, {word: "a\u202egpj"}, {word: "a\x9b2J"}, {word: "a größe 👩‍🚀"}}
	if got := matching(names, "a"); len(got) != 1 || got[0].word != "a größe 👩‍🚀" {
		t.Errorf("got %q", got)
	}
}

// Flags and arguments may be mixed: what is meant does not depend on their order.
func TestFlagsGoBeforeArguments(t *testing.T) {
	for line, want := range map[string]string{
		"-v topic set a -p 3 b=1":    "-v topic set -p 3 a b=1",
		"topic set a --yes b":        "topic set --yes a b",
		"topic set a -yp 3 b -p4":    "topic set -yp 3 -p4 a b",
		"topic set a -- -p b":        "topic set -- a -p b",
		"topic set --name=x a":       "topic set --name=x a",
		"topic set a --unknown b":    "topic set --unknown a b",
		"topic":                      "topic",
		"":                           "",
		"topic set a -p topic set b": "topic set -p topic a set b",
	} {
		var model struct {
			Verbose bool `short:"v"`
			Topic   struct {
				Set struct {
					Words      []string `arg:""`
					Partitions string   `short:"p"`
					Yes        bool     `short:"y"`
					Name       string
				} `cmd:""`
			} `cmd:""`
		}
		parser, err := kong.New(&model)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(FlagsFirst(parser.Model.Node, strings.Fields(line)), " "); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}
