package events

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the tables of kinds into the manual")

func TestTheManualListsAllKinds(t *testing.T) {
	var occurrences, problems string
	for _, row := range Occurrences {
		occurrences += fmt.Sprintf("| `%s` | %s |\n", row.Kind, row.Means)
	}
	for _, row := range Problems {
		problems += fmt.Sprintf("| `%s` | %s | %s |\n", row.Kind, row.Means, cmp.Or(row.Manual, row.Advice))
	}
	expectTable(t, "events.md", "| kind | it means |\n| --- | --- |\n", occurrences)
	expectTable(t, "status.md", "| kind | it says | what to do |\n| --- | --- | --- |\n", problems)
}

func expectTable(t *testing.T, page, head, rows string) {
	page = "../../docs/reference/" + page
	text, err := os.ReadFile(page)
	before, rest, found := strings.Cut(string(text), head)
	if err != nil || !found {
		t.Fatalf("%s has no table %q: %v", page, head, err)
	}
	_, after, _ := strings.Cut(rest, "\n\n")
	switch want := before + head + rows + "\n" + after; {
	case want == string(text):
	case !*update:
		t.Errorf("%s is outdated; run go test ./internal/events -update", page)
	case os.WriteFile(page, []byte(want), 0o644) != nil:
		t.Errorf("cannot write %s", page)
	}
}
