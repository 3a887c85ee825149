package docs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/page"
)

const root = "../../../"

// The page of Kafka APIs has what is served.
func TestTheTableOfAPIsIsComplete(t *testing.T) {
	var b strings.Builder
	b.WriteString("| key | API | versions |\n| --- | --- | --- |\n")
	for _, served := range protocol.Versions() {
		versions := fmt.Sprintf("%d-%d", served.Min, served.Max)
		if served.Min == served.Max {
			versions = fmt.Sprint(served.Min)
		}
		fmt.Fprintf(&b, "| %d | %s | %s |\n", served.Key, kafkaNames.Replace(kmsg.NameForKey(served.Key)), versions)
	}
	page.Compare(t, root+"docs/reference/kafka-apis.md", "apis", b.String())
}

// kafkaNames turns kmsg's names into Kafka's where they differ.
var kafkaNames = strings.NewReplacer(
	"ID", "Id", "ACL", "Acl", "SASL", "Sasl", "AlterPartitionAssignments", "AlterPartitionReassignments",
)

// The page of settings has all of them.
func TestTheTableOfSettingsIsComplete(t *testing.T) {
	page.Compare(t, root+"docs/reference/settings.md", "settings", config.Reference())
}

// The page for operators has every metric of a node, by what a node registers.
func TestTheTableOfMetricsIsComplete(t *testing.T) {
	page.Compare(t, root+"docs/reference/metrics.md", "metrics", metricsTable(t))
}

// exported matches the name and the help text of a metric in the sources of the exporter, which writes its
// page without a registry.
var exported = regexp.MustCompile(`"((?:kafka|chronik_queue)_[a-z_]+)",\s*"([^"]+)"`)

// The page of metrics also has those of topics and groups.
func TestTheTableOfKafkaMetricsIsComplete(t *testing.T) {
	page.Compare(t, root+"docs/reference/metrics.md", "kafka-metrics", "| metric | meaning |\n| --- | --- |\n"+exporterRows(t))
}

func exporterRows(t *testing.T) string {
	var rows []string
	for _, match := range exported.FindAllStringSubmatch(sources(t, "actors/ops/exporter"), -1) {
		rows = append(rows, fmt.Sprintf("| `%s` | %s |\n", match[1], match[2]))
	}
	slices.Sort(rows)
	return strings.Join(rows, "")
}

func metricsTable(t *testing.T) string {
	t.Helper()
	var b strings.Builder
	b.WriteString("| metric | labels | meaning |\n| --- | --- | --- |\n")
	for _, metric := range metrics(t) {
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", metric.name, metric.labels, metric.help)
	}
	return b.String()
}

type metric struct{ name, labels, help string }

// described is how a description prints itself: the library has no other way to read it.
var described = regexp.MustCompile(`fqName: "(chronik_[a-z_]+)", help: "(.*?)",.* variableLabels: \{([^}]*)\}`)

// metrics are those of a node, by name.
var metrics = func() func(t *testing.T) []metric {
	var once sync.Once
	var found []metric
	return func(t *testing.T) []metric {
		t.Helper()
		once.Do(func() { found = registered(t) })
		return found
	}
}()

func registered(t *testing.T) []metric {
	seen := new(registry)
	cluster := testcluster.Start(t, 1, func(n *testcluster.Node) {
		// A node has more metrics with peers, a bucket and a schema registry.
		n.Config.Peers, n.Config.Remote.URL, n.Config.Registry.Bind = testcluster.Peers(1), "/bucket", config.On
		n.Metrics = seen
	})
	if err := cluster.Stop(); err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(seen.metrics, func(a, b metric) int { return strings.Compare(a.name, b.name) })
	return slices.Compact(seen.metrics)
}

// registry notes what is registered with it.
type registry struct {
	mu      sync.Mutex
	metrics []metric
}

func (r *registry) Register(c prometheus.Collector) error {
	descriptions := make(chan *prometheus.Desc)
	go func() { defer close(descriptions); c.Describe(descriptions) }()
	r.mu.Lock()
	defer r.mu.Unlock()
	for d := range descriptions {
		if match := described.FindStringSubmatch(d.String()); match != nil {
			r.metrics = append(r.metrics, metric{match[1], strings.ReplaceAll(match[3], ",", ", "), match[2]})
		}
	}
	return nil
}

func (r *registry) MustRegister(all ...prometheus.Collector) {
	for _, c := range all {
		_ = r.Register(c)
	}
}

func (r *registry) Unregister(prometheus.Collector) bool { return true }

// The page of the admin API has every route with its permission.
func TestTheTableOfRoutesIsComplete(t *testing.T) {
	var b strings.Builder
	b.WriteString("| route | permission | serves |\n| --- | --- | --- |\n")
	for _, one := range admin.Table() {
		needs := "`" + one.Operation.String() + "`"
		switch one.Exposure {
		case admin.Public:
			needs = "public"
		case admin.PublicByDefault, admin.PublicMetrics:
			needs = "public, or " + needs + " with `require_login`"
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", strings.TrimSuffix(one.Pattern, "{$}"), needs, one.Summary)
	}
	page.Compare(t, root+"docs/reference/http-api.md", "routes", b.String())
}
