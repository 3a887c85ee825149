package released

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// recordDir returns the directory with the record of the last release.
func recordDir(t *testing.T) string {
	t.Helper()
	numbers := column(t, releasesFile, releaseRow, 1)
	return filepath.Join("testdata", numbers[len(numbers)-1])
}

// recorded returns the text of a file of the record. With -record, it first writes the present text.
func recorded(t *testing.T, file, present string) string {
	t.Helper()
	path := filepath.Join(recordDir(t), file)
	if recording() {
		writeFile(t, path, []byte(present))
	}
	return string(readFile(t, path))
}

// A baseline lists subjects, such as commands or metrics, each with the facts that users rely on. In its file, a
// subject begins a line, and each of its facts follows on a line that begins with a tab.
type baseline map[string][]string

// requirement begins a fact that restricts users, such as a required flag. Unlike other facts, a requirement may be
// dropped, and must not be added.
const requirement = "requires "

func (b baseline) add(subject string, facts ...string) {
	b[subject] = slices.Compact(slices.Sorted(slices.Values(append(b[subject], facts...))))
}

func (b baseline) String() string {
	var text strings.Builder
	for _, subject := range slices.Sorted(maps.Keys(b)) {
		text.WriteString(strings.Join(append([]string{subject}, b[subject]...), "\n\t") + "\n")
	}
	return text.String()
}

func parseBaseline(text string) baseline {
	b, subject := baseline{}, ""
	for line := range strings.Lines(text) {
		if fact, indented := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "\t"); indented {
			b[subject] = append(b[subject], fact)
		} else {
			subject = fact
			b[subject] = nil
		}
	}
	return b
}

var exclusion = regexp.MustCompile(`^requires that (\S+) comes without (\S+)$`)

// excludesNewFlag reports whether a requirement keeps two flags apart of which the release lacks one. No command
// line that worked with the release has both.
func excludesNewFlag(fact string, released, present []string) bool {
	flags := exclusion.FindStringSubmatch(fact)
	return flags != nil && slices.ContainsFunc(flags[1:], func(flag string) bool {
		return !slices.ContainsFunc(released, func(known string) bool {
			words := strings.Fields(known)
			return slices.Contains(words, flag) || slices.Contains(present, flag+" has the alias "+words[0])
		})
	})
}

// breaks returns a sentence for each difference that breaks the users of a release.
func breaks(released, present baseline) (found []string) {
	for _, subject := range slices.Sorted(maps.Keys(released)) {
		facts, exists := present[subject]
		if !exists {
			found = append(found, fmt.Sprintf("%s is gone", subject))
			continue
		}
		for _, fact := range released[subject] {
			if !strings.HasPrefix(fact, requirement) && !slices.Contains(facts, fact) {
				found = append(found, fmt.Sprintf("%s has lost %q", subject, fact))
			}
		}
		for _, fact := range facts {
			if strings.HasPrefix(fact, requirement) && !slices.Contains(released[subject], fact) &&
				!excludesNewFlag(fact, released[subject], facts) {
				found = append(found, fmt.Sprintf("%s now %s", subject, fact))
			}
		}
	}
	return found
}

// compare fails the test for each break between the present baseline and a file of the record.
func compare(t *testing.T, file string, present baseline) {
	t.Helper()
	for _, one := range breaks(parseBaseline(recorded(t, file, present.String())), present) {
		t.Errorf("incompatible with %s: %s", filepath.Join(recordDir(t), file), one)
	}
}

func TestOnlyLossesAndNewRequirementsAreBreaks(t *testing.T) {
	released := parseBaseline("a\n\tfact\n\trequires x\nb\n")
	for present, want := range map[string][]string{
		"a\n\tfact\n\trequires x\nb\n":               nil,
		"a\n\tfact\n\tmore\nb\nc\n\trequires y\n":    nil,
		"a\n\tfact\n\trequires x\n":                  {"b is gone"},
		"a\n\trequires x\nb\n\tfact\n":               {`a has lost "fact"`},
		"a\n\tfact\n\trequires x\nb\n\trequires y\n": {"b now requires y"},
	} {
		if got := breaks(released, parseBaseline(present)); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", present, got, want)
		}
	}
}

func TestOnlyAnExclusionOfTwoReleasedFlagsIsABreak(t *testing.T) {
	const released = "read\n\t--a is text\n\t--b is text\n"
	for added, want := range map[string]int{
		"--a comes without --new": 0, "--new comes without --a": 0, "--a comes without --b": 1, "--a comes with --new": 1,
		"--a comes without --new\n\t--new has the alias --b": 1,
	} {
		if got := breaks(parseBaseline(released), parseBaseline(released+"\trequires that "+added)); len(got) != want {
			t.Errorf("%s: got %q, want %d breaks", added, got, want)
		}
	}
}
