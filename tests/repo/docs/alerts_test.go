package docs

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/page"
)

const manualURL = "https://github.com/chronik-go/chronik/blob/main/docs/"

var (
	// ruleField matches a field of a rule in alerts.yml, which has each value on one line.
	ruleField = regexp.MustCompile(`(?m)^ +(?:labels: \{)?(\w+): "?(.*?)["}]?$`)
	// placeholder matches a part of an annotation that Prometheus fills in, and captures its name.
	placeholder = regexp.MustCompile(`\{\{ \$(?:labels\.)?(\w+)[^}]*\}\}`)
)

// The page of alerts has every rule with its advice. Each name links to the rule's runbook_url, so
// TestLinksLeadSomewhere checks that its heading exists.
func TestTheTableOfAlertsIsComplete(t *testing.T) {
	var b strings.Builder
	b.WriteString("| alert | severity | after | it says | what to do |\n| --- | --- | --- | --- | --- |\n")
	for _, rule := range strings.Split(read(t, "packaging/monitoring/alerts.yml"), "- alert: ")[1:] {
		name, rest, _ := strings.Cut(rule, "\n")
		fields := map[string]string{}
		for _, match := range ruleField.FindAllStringSubmatch(rest, -1) {
			fields[match[1]] = placeholder.ReplaceAllString(match[2], "*$1*")
		}
		section, inManual := strings.CutPrefix(fields["runbook_url"], manualURL)
		if !inManual || !strings.Contains(section, "#") || fields["summary"] == "" || fields["description"] == "" {
			t.Errorf("%s lacks a summary, a description or a link to a section of the manual", name)
		}
		fmt.Fprintf(&b, "| [%s](../%s) | %s | %s | %s | %s |\n", name, section, fields["severity"],
			cmp.Or(fields["for"], "at once"), fields["summary"], fields["description"])
	}
	page.Compare(t, root+"docs/reference/alerts.md", "alerts", b.String())
}
