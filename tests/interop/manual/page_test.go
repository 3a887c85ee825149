package manual

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// recipe holds the files and commands of a section of a page.
type recipe struct {
	files    map[string]string // The key is the file's name.
	commands []command
}

// command is a line that the reader types, with the output that the page shows for it.
type command struct {
	line        string
	output      []string
	interrupted bool // The reader ends the command with Ctrl-C.
}

var (
	codeBlock   = regexp.MustCompile("(?ms)(?:`([\\w.-]+)`:\n\n)?^```(\\w+)\n(.*?)^```$")
	nameComment = regexp.MustCompile(`^(?://|#|<!--) (\w+\.\w+)(?: -->)?\n`)
)

// readRecipe parses the section of a page in docs/start, or the whole page if heading is empty. The replacer
// is applied to the text first.
func readRecipe(t *testing.T, page, heading string, addresses *strings.Replacer) recipe {
	t.Helper()
	content, err := os.ReadFile("../../../docs/start/" + page)
	if err != nil {
		t.Fatal(err)
	}
	text := addresses.Replace(string(content))
	if heading != "" {
		_, text, _ = strings.Cut(text, "\n## "+heading+"\n")
		text, _, _ = strings.Cut(text, "\n## ")
	}
	parsed := recipe{files: map[string]string{}}
	for _, block := range codeBlock.FindAllStringSubmatch(text, -1) {
		nameBefore, language, body := block[1], block[2], block[3]
		switch name := nameComment.FindStringSubmatch(body); {
		case language == "console":
			parsed.commands = append(parsed.commands, parseCommands(body)...)
		case name != nil:
			parsed.files[name[1]] = body
		case nameBefore != "":
			parsed.files[nameBefore] = body
		default:
			t.Fatalf("%s has a block that is neither a file nor commands, so no test runs it:\n%s", page, body)
		}
	}
	if len(parsed.files)+len(parsed.commands) == 0 {
		t.Fatalf("%s has no recipe under the heading %q", page, heading)
	}
	return parsed
}

func parseCommands(block string) (commands []command) {
	for line := range strings.SplitSeq(strings.TrimSuffix(block, "\n"), "\n") {
		typed, isCommand := strings.CutPrefix(line, "$ ")
		switch last := len(commands) - 1; {
		case isCommand:
			commands = append(commands, command{line: typed})
		case line == "^C":
			commands[last].interrupted = true
		default:
			commands[last].output = append(commands[last].output, line)
		}
	}
	return commands
}

// duration matches a time such as the column BEHIND, which depends on the speed of the machine.
var duration = regexp.MustCompile(`\b([0-9.]+(ms|s|m))+\b`)

// matches reports whether a command has printed what the page shows, if the page shows anything. The order
// of lines is free, because that of partitions is. Lines of KafkaJS's log are ignored.
func (c command) matches(printed string) bool {
	normalize := func(line string) string {
		return strings.Join(strings.Fields(duration.ReplaceAllString(line, "0s")), " ")
	}
	var rest []string
	for line := range strings.Lines(printed) {
		if !strings.HasPrefix(line, `{"level":`) {
			rest = append(rest, normalize(line))
		}
	}
	for _, line := range c.output {
		if at := slices.Index(rest, normalize(line)); at >= 0 {
			rest = slices.Delete(rest, at, at+1)
		} else if line != "..." {
			return false
		}
	}
	return len(rest) == 0 || len(c.output) == 0 || slices.Contains(c.output, "...")
}

func TestOutputIsComparedWithThePage(t *testing.T) {
	for _, test := range []struct {
		page, printed string
		want          bool
	}{
		{"tea\ncake\n", "cake\ntea\n", true},
		{"tea\ncake\n", "tea\n", false},
		{"tea\n", "tea\ntea\n", false},
		{"...\nhealthy\n", "node 1\nhealthy\n", true},
		{"...\nhealthy\n", "node 1\nunhealthy\n", false},
		{"lag 1  0s\n", "lag 1 1m2.5s\n", true},
		{"lag 1  0s\n", "lag 2 0s\n", false},
	} {
		if got := parseCommands("$ run\n" + test.page)[0].matches(test.printed); got != test.want {
			t.Errorf("page %q, printed %q: got %t, want %t", test.page, test.printed, got, test.want)
		}
	}
}
