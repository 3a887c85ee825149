package exporter

import (
	"strings"
	"testing"
)

// TestNamesStayTextInLabels shows groups that are called like the syntax of the page.
func TestNamesStayTextInLabels(t *testing.T) {
	for name, want := range map[string]string{
		"readers": "readers", `a"} 1`: `a\"} 1`, "a\nkafka_brokers 9": `a\nkafka_brokers 9`, `c:\d`: `c:\\d`,
		"Büro 東京": "Büro 東京", "a\xffb\"": `a\\xffb\"`, "\xc3": `\\xc3`, "": "",
	} {
		if got := escaped(name); got != want {
			t.Errorf("%q: got %s, want %s", name, got, want)
		}
	}
}

// TestLinesHaveTheFormOfPrometheus writes a line of each sort.
func TestLinesHaveTheFormOfPrometheus(t *testing.T) {
	var page strings.Builder
	w := newText(&page)
	w.family("a", "What it is.")
	w.series()
	w.is(3)
	w.series()
	w.label("group", `\"`)
	w.number("partition", 2)
	w.seconds(1500)
	if err := w.flush(); err != nil {
		t.Fatal(err)
	}
	want := "# HELP a What it is.\n# TYPE a gauge\na 3\na{group=\"\\\"\",partition=\"2\"} 1.5\n"
	if page.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &page, want)
	}
}
