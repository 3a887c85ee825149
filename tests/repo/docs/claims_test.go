package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// document is a page for people.
type document struct {
	path, text string // the path from the root of the project
}

func documents(t *testing.T) (all []document) {
	t.Helper()
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "tests/*/README.md", "tests/*/*/README.md"} {
		names, err := filepath.Glob(root + pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, document{strings.TrimPrefix(filepath.ToSlash(name), root), string(text)})
		}
	}
	if len(all) < 10 {
		t.Fatalf("got %d documents, want more", len(all))
	}
	return all
}

var (
	link    = regexp.MustCompile(`\]\(([^)#\s]*)(?:#([^)\s]*))?\)`)
	heading = regexp.MustCompile(`(?m)^#+ +(.*)$`)
	dropped = regexp.MustCompile("[^a-z0-9 _-]+")
)

// anchors are the names that GitHub gives the headings of a page.
func anchors(text string) map[string]bool {
	all := map[string]bool{}
	for _, match := range heading.FindAllStringSubmatch(text, -1) {
		name := dropped.ReplaceAllString(strings.ToLower(match[1]), "")
		all[strings.ReplaceAll(name, " ", "-")] = true
	}
	return all
}

// Links between pages lead somewhere.
func TestLinksLeadSomewhere(t *testing.T) {
	for _, d := range documents(t) {
		prose := regexp.MustCompile("(?s)```.*?```").ReplaceAllString(d.text, "")
		for _, match := range link.FindAllStringSubmatch(prose, -1) {
			to, anchor := match[1], match[2]
			if strings.Contains(to, "://") || to == "" && anchor == "" {
				continue
			}
			target := d.path
			if to != "" {
				target = filepath.Join(filepath.Dir(d.path), to)
			}
			text, err := os.ReadFile(root + target)
			if _, missing := os.Stat(root + target); missing != nil {
				t.Errorf("%s links to %s, which does not exist", d.path, to)
			} else if anchor != "" && (err != nil || !anchors(string(text))[anchor]) {
				t.Errorf("%s links to %s#%s, but there is no such heading", d.path, to, anchor)
			}
		}
	}
}

var (
	quoted = regexp.MustCompile("`([^`\n]+)`")
	path   = regexp.MustCompile(`^(?:actors|chroniktest|cmd|commands|docs|internal|packaging|protocol|raftactor|storage|tests)/[A-Za-z0-9_./-]+$`)
	key    = regexp.MustCompile(`^[a-z]+\.[a-z_]+$`)
	series = regexp.MustCompile(`^chronik_[a-z_]+$`)
	route  = regexp.MustCompile(`^(?:(?:GET|POST|DELETE) )?(/(?:admin|debug|metrics|healthz|readyz)[a-z/-]*)$`)
	target = regexp.MustCompile(`^make ([a-z-]+)\b`)
)

// Files, settings, metrics, HTTP paths and make targets that a document names exist.
func TestWhatDocumentsNameExists(t *testing.T) {
	sections, settings := map[string]bool{}, config.Reference()
	for _, match := range regexp.MustCompile("(?m)^\\| `([a-z_]+)\\.").FindAllStringSubmatch(settings, -1) {
		sections[match[1]] = true
	}
	known, routes, makefile := metricsTable(t)+exporterRows(t), sources(t, "actors/ops/admin"), read(t, "Makefile")
	for _, d := range documents(t) {
		for _, match := range quoted.FindAllStringSubmatch(d.text, -1) {
			name := match[1]
			section, _, _ := strings.Cut(name, ".")
			switch {
			case path.MatchString(name):
				if _, err := os.Stat(root + name); err != nil {
					t.Errorf("%s names %s, which does not exist", d.path, name)
				}
			case key.MatchString(name) && sections[section] && kafkaconfig.Broker.Lookup(name) == nil:
				if !strings.Contains(settings, "| `"+name+"` |") && !strings.HasSuffix(name, ".go") {
					t.Errorf("%s names the setting %s, which does not exist", d.path, name)
				}
			case series.MatchString(name):
				if !strings.Contains(known, "| `"+name+"` |") {
					t.Errorf("%s names the metric %s, which does not exist", d.path, name)
				}
			case route.MatchString(name):
				if served := route.FindStringSubmatch(name)[1]; !strings.Contains(routes, served) {
					t.Errorf("%s names the path %s, which is not served", d.path, served)
				}
			case target.MatchString(name):
				if goal := target.FindStringSubmatch(name)[1]; !strings.Contains(makefile, "\n"+goal+":") {
					t.Errorf("%s names make %s, which does not exist", d.path, goal)
				}
			}
		}
	}
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(root + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// sources is the code of a package but for comments on lines of their own and tests.
func sources(t *testing.T, folder string) string {
	t.Helper()
	names, err := filepath.Glob(root + folder + "/*.go")
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		for line := range strings.Lines(read(t, strings.TrimPrefix(name, root))) {
			if !strings.HasPrefix(strings.TrimSpace(line), "//") {
				b.WriteString(line)
			}
		}
	}
	return b.String()
}
