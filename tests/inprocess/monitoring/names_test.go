package monitoring

import (
	"context"
	"encoding/json"
	"os"
	"regexp"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// folder has what users of Prometheus and Grafana take.
const folder = "../../../packaging/monitoring/"

// panel is a panel of a dashboard, or a row of them.
type panel struct {
	ID         int
	Type       string
	Title      string
	Datasource struct{ Type, UID string }
	Targets    []struct {
		Expr       string
		Datasource struct{ Type, UID string }
	}
}

// dashboard is what the tests look at of Grafana's format.
type dashboard struct {
	Title      string
	UID        string
	Panels     []panel
	Templating struct {
		List []struct {
			Name, Type string
			Query      any // a text, or an object that has one
		}
	}
}

func readDashboard(t *testing.T) dashboard {
	t.Helper()
	text, err := os.ReadFile(folder + "dashboard.json")
	if err != nil {
		t.Fatal(err)
	}
	var d dashboard
	if err := json.Unmarshal(text, &d); err != nil {
		t.Fatal(err)
	}
	return d
}

// queries are the expressions of all panels.
func (d *dashboard) queries() (all []string) {
	for _, one := range d.Panels {
		for _, target := range one.Targets {
			all = append(all, target.Expr)
		}
	}
	return all
}

// alert is an alert as alerts.yml writes it: a value on a line. promtool knows the format.
type alert struct{ name, query, text string }

var (
	ruleLine  = regexp.MustCompile(`(?m)^ +- alert: (\w+)$`)
	queryLine = regexp.MustCompile(`(?m)^ +expr: (.+)$`)
)

func readAlerts(t *testing.T) (all []alert) {
	t.Helper()
	text, err := os.ReadFile(folder + "alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	names := ruleLine.FindAllStringSubmatchIndex(string(text), -1)
	for i, at := range names {
		end := len(text)
		if i+1 < len(names) {
			end = names[i+1][0]
		}
		one := alert{name: string(text[at[2]:at[3]]), text: string(text[at[1]:end])}
		query := queryLine.FindStringSubmatch(one.text)
		if query == nil {
			t.Fatalf("%s has no query on a line", one.name)
		}
		one.query = query[1]
		all = append(all, one)
	}
	if len(all) < 10 {
		t.Fatalf("found %d alerts", len(all))
	}
	return all
}

var (
	metricName = regexp.MustCompile(`\b(?:chronik|kafka|process)_[a-z_]+\b`)
	documented = regexp.MustCompile("(?m)^\\| `(chronik_[a-z_]+)` \\|")
	typeLine   = regexp.MustCompile(`(?m)^# TYPE (\S+)`)
	ofHisto    = regexp.MustCompile(`_(bucket|sum|count)$`)
)

// TestQueriesAskForWhatNodesServe finds each metric of the dashboard and the alerts on a page of a running node,
// or in the manual's list of what a node registers: some have no series before something fails.
func TestQueriesAskForWhatNodesServe(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
		defer cancel()
		manual, err := os.ReadFile("../../../docs/reference/metrics.md")
		if err != nil {
			t.Fatal(err)
		}
		served := map[string]bool{}
		for _, match := range documented.FindAllStringSubmatch(string(manual), -1) {
			served[match[1]] = true
		}
		c := startVirtual(t)
		for _, path := range []string{"/metrics", "/metrics/kafka"} {
			for _, one := range c.Nodes {
				page, err := c.get(ctx, one, path)
				if err != nil {
					t.Fatal(err)
				}
				for _, match := range typeLine.FindAllStringSubmatch(page, -1) {
					served[match[1]] = true
				}
			}
		}
		d := readDashboard(t)
		queries := d.queries()
		for _, variable := range d.Templating.List {
			text, err := json.Marshal(variable.Query)
			if err != nil {
				t.Fatal(err)
			}
			queries = append(queries, string(text))
		}
		for _, one := range readAlerts(t) {
			queries = append(queries, one.query)
		}
		for _, query := range queries {
			for _, name := range metricName.FindAllString(query, -1) {
				if !served[name] && !served[ofHisto.ReplaceAllString(name, "")] {
					t.Errorf("no node serves %s, which is in %s", name, query)
				}
			}
		}
	})
}

// TestTheDashboardCanBeImported: its panels have numbers of their own and take the data source that is chosen.
func TestTheDashboardCanBeImported(t *testing.T) {
	d, seen := readDashboard(t), map[int]bool{}
	if d.Title == "" || d.UID == "" || len(d.Templating.List) == 0 || d.Templating.List[0].Type != "datasource" {
		t.Errorf("got title %q, uid %q, variables %v", d.Title, d.UID, d.Templating.List)
	}
	for _, one := range d.Panels {
		if seen[one.ID] || one.Title == "" {
			t.Errorf("panel %d %q has no title, or the number of another one", one.ID, one.Title)
		}
		if seen[one.ID] = true; one.Type == "row" {
			continue
		}
		if one.Datasource.UID != "${datasource}" || len(one.Targets) == 0 {
			t.Errorf("panel %q has %d queries to %q", one.Title, len(one.Targets), one.Datasource.UID)
		}
		for _, target := range one.Targets {
			if target.Datasource.UID != "${datasource}" {
				t.Errorf("panel %q asks %q", one.Title, target.Datasource.UID)
			}
		}
	}
}
