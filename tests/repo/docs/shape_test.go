package docs

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

const upgrading = "docs/operate/upgrading.md"

// generatedPart matches a part of a page that a test writes from the code. Such parts do not nest.
var generatedPart = regexp.MustCompile(`(?s)<!-- [a-z-]+ -->.*?<!-- /[a-z-]+ -->`)

// The guides and the first page stay short enough to be read to their end. In the reference, only the written
// part counts, because the generated tables grow with the product.
func TestTheManualIsShort(t *testing.T) {
	for _, limit := range []struct {
		paths string
		words int
	}{
		{`^docs/(start|use|operate)/`, 25_000}, {`^docs/internals/performance\.md$`, 1500},
		{`^README\.md$`, 700}, {`^CHANGELOG\.md$`, 1000}, {`^docs/reference/`, 35_500},
	} {
		words, paths := 0, regexp.MustCompile(limit.paths)
		for _, d := range documents(t) {
			if strings.HasPrefix(d.path, "docs/reference/") {
				d.text = generatedPart.ReplaceAllString(d.text, "")
			}
			if paths.MatchString(d.path) {
				words += len(strings.Fields(d.text))
			}
		}
		if words == 0 || words > limit.words {
			t.Errorf("%s has %d words, want %d at most: cut repetition, and move what is for look-up to "+
				"docs/reference and reasons to the code", limit.paths, words, limit.words)
		}
	}
}

func TestTheIndexListsEveryPage(t *testing.T) {
	index := read(t, "docs/README.md")
	for _, d := range documents(t) {
		page, inManual := strings.CutPrefix(d.path, "docs/")
		if inManual && page != "README.md" && !strings.Contains(index, "]("+page+")") {
			t.Errorf("docs/README.md has no link to %s", page)
		}
	}
}

var (
	olderVersion = regexp.MustCompile(`(?i)(^|[^\w.@/-])v?0\.[1-9]\.0\b|` +
		`\b(older|earlier|previous|mixed) (versions?|releases?|builds?|nodes?)\b|\bupgraded (nodes?|cluster)\b`)
	goalOfBenchmark = regexp.MustCompile(`(?i)\bgoals?\b|, missed\b`)
)

// The manual describes today's product. A schema's earlier versions are no history, so its pages are exempt.
func TestOnlyOnePageSpeaksOfOlderVersions(t *testing.T) {
	for _, d := range documents(t) {
		if d.path != "README.md" && !strings.HasPrefix(d.path, "docs/") || d.path == upgrading {
			continue
		}
		for line := range strings.Lines(d.text) {
			found := olderVersion.FindString(line)
			ofSchema := strings.Contains(found, "version") && strings.Contains(strings.ToLower(d.path+line), "schema")
			if found != "" && !ofSchema {
				t.Errorf("%s has %q, which belongs in %s: %s", d.path, found, upgrading, line)
			}
			if goalOfBenchmark.MatchString(line) {
				t.Errorf("%s names a goal, which belongs in tests/bench: %s", d.path, line)
			}
		}
	}
}

// Messages, alerts, comments and packaged files name pages and headings that exist.
func TestPagesThatTheCodeNamesExist(t *testing.T) {
	search := exec.CommandContext(t.Context(), "git", "grep", "-oIE", `docs/[a-z/-]+\.md(#[a-z0-9_-]+)?`,
		"--", ":!*/testdata/*", ":!*_test.go")
	search.Dir = root
	listed, err := search.Output()
	if err != nil {
		t.Skipf("this is no git checkout: %v", err)
	}
	pages := map[string]map[string]bool{}
	for _, d := range documents(t) {
		pages[d.path] = anchors(d.text)
	}
	for line := range strings.Lines(string(listed)) {
		file, named, _ := strings.Cut(strings.TrimSpace(line), ":")
		page, anchor, _ := strings.Cut(named, "#")
		if headings, found := pages[page]; !found || anchor != "" && !headings[anchor] {
			t.Errorf("%s names %s, which does not exist", file, named)
		}
	}
}

// Alert rules and configuration files stay installed after an upgrade, and link to the newest manual.
func TestLinksInFilesOfTheLastReleaseLeadSomewhere(t *testing.T) {
	commits := regexp.MustCompile(`[0-9a-f]{40}`).FindAllString(read(t, "tests/compat/released/releases.txt"), -1)
	search := exec.CommandContext(t.Context(), "git", "grep", "-hoIE", `blob/main/docs/[a-z/-]+\.md(#[a-z0-9_-]+)?`)
	search.Dir, search.Args = root, append(search.Args, commits[len(commits)-1], "--", "packaging")
	listed, err := search.Output()
	if err != nil {
		t.Skipf("this checkout lacks the history: %v", err)
	}
	for address := range strings.FieldsSeq(string(listed)) {
		page, anchor, _ := strings.Cut(strings.TrimPrefix(address, "blob/main/"), "#")
		if text := read(t, page); anchor != "" && !anchors(text)[anchor] {
			t.Errorf("a release links to %s#%s, but there is no such heading", page, anchor)
		}
	}
}
