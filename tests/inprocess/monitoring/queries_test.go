package monitoring

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// others are the queries of dashboards that people have for kafka_exporter, with the values that their variables
// take here. A query that is in several of them is listed once.
var others = []struct {
	from      string
	variables *strings.Replacer
	queries   []string
}{
	{
		"kafka_exporter_overview.json of github.com/danielqsj/kafka_exporter, which is Grafana's 7589",
		strings.NewReplacer("$instance", "my-cluster", "$job", "chronik-kafka", "$topic", "orders"),
		[]string{
			`sum(rate(kafka_topic_partition_current_offset{instance="$instance", topic=~"$topic"}[1m])) by (topic)`,
			`sum(kafka_consumergroup_lag{instance="$instance",topic=~"$topic"}) by (consumergroup, topic)`,
			`sum(delta(kafka_topic_partition_current_offset{instance=~'$instance', topic=~"$topic"}[5m])/5) by (topic)`,
			`sum(delta(kafka_consumergroup_current_offset{instance=~'$instance',topic=~"$topic"}[5m])/5) by (consumergroup, topic)`,
			`sum by(topic) (kafka_topic_partitions{instance="$instance",topic=~"$topic"})`,
			`count by (instance) (kafka_consumergroup_current_offset{job=~"$job"})`, // values of a variable
			`count by (topic) (kafka_topic_partition_current_offset{instance='$instance',topic!='__consumer_offsets'})`,
		},
	},
	{
		"Grafana's 10122, Kubernetes Kafka Topics",
		strings.NewReplacer("$namespace", "kafka", "$topic", "orders", "$partition", "0", "$consumergroup", "readers"),
		[]string{
			`sum(kafka_topic_partitions{namespace="$namespace", topic="$topic"}) - sum(kafka_topic_partition_leader_is_preferred{namespace="$namespace", topic="$topic"})`,
			`sum(kafka_topic_partition_replicas{namespace="$namespace", topic="$topic"}) - sum(kafka_topic_partition_in_sync_replica{namespace="$namespace", topic="$topic"})`,
			`sum(kafka_topic_partition_current_offset{namespace="$namespace", topic="$topic"})`,
			`kafka_topic_partitions{namespace="$namespace", topic="$topic"}`,
			`sum(kafka_topic_partition_under_replicated_partition{namespace="$namespace", topic="$topic"})`,
			`sum(rate(kafka_topic_partition_current_offset{namespace="$namespace", topic="$topic"}[1m]))`,
			`kafka_topic_partition_current_offset{namespace="$namespace", topic="$topic"}`,
			`kafka_topic_partition_under_replicated_partition{namespace="$namespace", topic="$topic"}`,
			`kafka_topic_partition_leader_is_preferred{namespace="$namespace", topic="$topic", partition="$partition"}`,
			`kafka_topic_partition_leader{namespace="$namespace", topic="$topic", partition="$partition"}`,
			`kafka_topic_partition_current_offset{namespace="$namespace", topic="$topic", partition="$partition"}`,
			`kafka_topic_partition_replicas{namespace="$namespace", topic="$topic", partition="$partition"}`,
			`kafka_topic_partition_in_sync_replica{namespace="$namespace", topic="$topic", partition="$partition"}`,
			`sum(kafka_consumergroup_lag{namespace="$namespace", topic="$topic", consumergroup="$consumergroup"})`,
			`kafka_consumergroup_lag{namespace="$namespace", topic="$topic", consumergroup="$consumergroup"}`,
			`sum(rate(kafka_consumergroup_lag{namespace="$namespace", topic="$topic", consumergroup="$consumergroup"}[1m]))`,
			`rate(kafka_consumergroup_lag{namespace="$namespace", topic="$topic", consumergroup="$consumergroup"}[1m])`,
			`sum(kafka_consumergroup_current_offset{namespace="$namespace", topic="$topic", consumergroup="$consumergroup"})`,
			`kafka_consumergroup_current_offset{namespace="$namespace", topic="$topic", consumergroup="$consumergroup"}`,
			`sum(rate(kafka_consumergroup_current_offset{namespace="$namespace", topic="$topic", consumergroup="$consumergroup"}[1m]))`,
			`rate(kafka_consumergroup_current_offset{namespace="$namespace", topic="$topic", consumergroup="$consumergroup"}[1m])`,
			`sum(kafka_log_log_size{namespace="$namespace", topic="$topic"}) / sum(kafka_topic_partition_replicas{namespace="$namespace", topic="$topic", partition="$partition"})`,
			`kafka_log_log_size{namespace="$namespace", topic="$topic"}`,
			`count by (namespace) (kafka_brokers)`, // values of variables
			`count by (consumergroup) (kafka_consumergroup_current_offset{namespace="$namespace", topic="$topic"})`,
		},
	},
	{
		"Grafana's 12460, Kafka Dashboard",
		strings.NewReplacer("$instance", "chronik-kafka", "$topic", "orders"),
		[]string{
			`topk(1,kafka_topic_partition_current_offset{job="$instance", topic=~"$topic"})`,
			`sum(kafka_topic_partition_current_offset{job="$instance", topic=~"$topic"})`,
			`kafka_brokers{job="$instance"}`,
			`sum(kafka_consumergroup_members{job="$instance"}) by (consumergroup)`,
			`sum(kafka_topic_partition_leader{job="$instance", topic=~"$topic"}) by (topic, partition)`,
			`sum(kafka_topic_partition_in_sync_replica{job="$instance", topic=~"$topic"}) by (topic, partition)`,
			`sum(kafka_consumergroup_lag{job="$instance",topic=~"$topic"} ) by (consumergroup, topic)`,
			`sum (kafka_topic_partition_replicas{job="$instance", topic=~"$topic"}) by (topic, partition)`,
			`sum(delta(kafka_consumergroup_current_offset{job=~'$instance',topic=~"$topic"}[5m])/5) by (consumergroup, topic)`,
			`sum(rate(kafka_topic_partition_current_offset{job="$instance",topic=~"$topic"}[1m])) by (topic)`,
			`sum(kafka_topic_partition_oldest_offset{job="$instance", topic=~"$topic"}) by (partition,topic)`,
			`sum(kafka_topic_partition_current_offset{job="$instance", topic=~"$topic"}) by (partition,topic)`,
			`sum by(topic) (kafka_topic_partitions{job="$instance",topic=~"$topic"})`,
		},
	},
	{
		"strimzi-kafka-exporter.json of github.com/strimzi/strimzi-kafka-operator",
		strings.NewReplacer("$topic", "orders", "$consumergroup", "readers"),
		[]string{
			`count(kafka_topic_partitions{topic=~"$topic"})`,
			`sum(kafka_topic_partition_replicas{topic=~"$topic"})`,
			`sum(kafka_topic_partition_in_sync_replica{topic=~"$topic"})`,
			`sum(kafka_topic_partition_under_replicated_partition{topic=~"$topic"})`,
			`sum(kafka_cluster_partition_atminisr{topic=~"$topic"})`,
			`sum(kafka_cluster_partition_underminisr{topic=~"$topic"})`,
			`sum(kafka_topic_partition_leader_is_preferred{topic=~"$topic"} < bool 1)`,
			`sum(delta(kafka_consumergroup_current_offset{consumergroup=~"$consumergroup",topic=~"$topic"}[1m])/60) by (consumergroup, topic)`,
			`sum(kafka_consumergroup_lag{consumergroup=~"$consumergroup",topic=~"$topic"}) by (consumergroup,partition,topic)`,
			`kafka_exporter_build_info`, // values of variables
		},
	},
	{
		"the mixin of kafka_exporter as Grafana Agent and Alloy have it, with the names of alloy.yml",
		strings.NewReplacer("$instance", "my-cluster", "$topic", "orders", "$consumergroup", "readers"),
		[]string{
			`sum by (consumergroup, topic, partition) (kafka_consumer_lag_millis{instance=~"$instance", topic=~"$topic", consumergroup=~"$consumergroup"})`,
			`sum by (consumergroup, topic, partition) (kafka_consumergroup_uncommitted_offsets{instance=~"$instance", topic=~"$topic", consumergroup=~"$consumergroup"})`,
			`sum by (consumergroup, topic, partition) (delta(kafka_consumergroup_current_offset{instance=~"$instance", topic=~"$topic", consumergroup=~"$consumergroup"}[5m]))`,
			`sum by (consumergroup, topic, partition) (kafka_consumergroup_current_offset{instance=~"$instance", topic=~"$topic", consumergroup=~"$consumergroup"})`,
			`sum by (consumergroup, topic) (kafka_consumergroup_uncommitted_offsets_sum)`, // a usual one beside the mixin
			`count by (consumergroup) (kafka_consumergroup_members)`,                      // values of a variable
		},
	},
	{
		"kafka-observ-lib of github.com/grafana/jsonnet-libs, where it asks kafka_exporter",
		strings.NewReplacer("$job", "chronik-kafka"),
		[]string{
			`sum by (topic) (rate(kafka_topic_partition_current_offset{job=~"$job", topic!~"__.+"}[1m]))`,
			`sum by (topic, partition) (rate(kafka_topic_partition_current_offset{job=~"$job", topic!~"__.+"}[1m]))`,
			`sum by (consumergroup, topic) (kafka_consumergroup_lag{job=~"$job", topic!~"__.+"})`,
			`avg by (consumergroup, topic) (rate(kafka_consumergroup_current_offset{job=~"$job", topic!~"__.+"}[1m]))`,
			`sum without (partition) (delta(kafka_consumergroup_lag{job=~"$job"}[5m]))`, // of its alerts
		},
	},
}

// ours has the variables of the dashboard in packaging/monitoring.
var ours = strings.NewReplacer("$cluster", ".*", "$node", ".*", "$topic", ".*", "$group", ".*", "$__rate_interval", "1m")

// TestDashboardsShowData has a real Prometheus scrape three nodes, as packaging/monitoring/prometheus.yml says,
// and asks it all that dashboards ask: each query answers with values. The alerts that are loaded work.
func TestDashboardsShowData(t *testing.T) {
	program := os.Getenv("PROMETHEUS")
	if program == "" {
		t.Skip("PROMETHEUS does not name the program; packaging/monitoring/check.sh installs it")
	}
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	c := startOnSockets(t)
	c.lag(ctx)
	c.commit(ctx, "readers", "orders", partitions, 2)
	address := c.prometheus(program)
	for _, dashboard := range others {
		for _, query := range dashboard.queries {
			c.until(ctx, dashboard.from+": "+query, func() error {
				return answers(ctx, address, dashboard.variables.Replace(query))
			})
		}
	}
	d := readDashboard(t)
	for _, query := range d.queries() {
		c.until(ctx, "our dashboard: "+query, func() error { return answers(ctx, address, ours.Replace(query)) })
	}
	c.until(ctx, "the alerts", func() error { return healthy(ctx, address) })
}

// prometheus runs the program until the test ends, with the configuration that users get but for the addresses,
// and returns where it listens.
func (c *cluster) prometheus(program string) string {
	c.t.Helper()
	text, err := os.ReadFile(folder + "prometheus.yml")
	address, err2 := node.FreeAddress()
	rules, err3 := filepath.Abs(folder)
	if err := errors.Join(err, err2, err3); err != nil {
		c.t.Fatal(err)
	}
	changes := []string{
		"scrape_interval: 15s", "scrape_interval: 1s\n  evaluation_interval: 1s", "- alerts.yml", "- " + rules + "/alerts.yml",
		"# - alloy.yml", "- " + rules + "/alloy.yml",
		// Kubernetes gives scrapes a label for the namespace.
		"replacement: my-cluster", "replacement: my-cluster\n      - {target_label: namespace, replacement: kafka}",
	}
	for i, one := range c.Nodes {
		changes = append(changes, fmt.Sprintf("127.0.0.1:%d", 10001+i), one.Running().AdminAddr())
	}
	dir := c.t.TempDir()
	file := filepath.Join(dir, "prometheus.yml")
	if err := os.WriteFile(file, []byte(strings.NewReplacer(changes...).Replace(string(text))), 0o600); err != nil {
		c.t.Fatal(err)
	}
	var log strings.Builder
	command := exec.Command(program, "--config.file="+file, "--storage.tsdb.path="+filepath.Join(dir, "data"),
		"--web.listen-address="+address, "--log.level=warn")
	command.Stdout, command.Stderr = &log, &log
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() {
		_ = command.Process.Kill() // it may have ended
		_ = command.Wait()         // it was killed
		if c.t.Failed() {
			c.t.Log(log.String())
		}
	})
	return address
}

// answers returns an error unless a query has a result.
func answers(ctx context.Context, address, query string) error {
	var answer struct {
		Error string
		Data  struct{ Result []any }
	}
	err := ask(ctx, "http://"+address+"/api/v1/query?query="+url.QueryEscape(query), &answer)
	switch {
	case err != nil:
		return err
	case answer.Error != "":
		return errors.New(answer.Error)
	case len(answer.Data.Result) == 0:
		return errors.New("no values")
	}
	return nil
}

// healthy returns an error unless every alert has been looked at without one.
func healthy(ctx context.Context, address string) error {
	var answer struct {
		Data struct {
			Groups []struct {
				Rules []struct{ Name, Health, LastError string }
			}
		}
	}
	if err := ask(ctx, "http://"+address+"/api/v1/rules", &answer); err != nil {
		return err
	}
	rules := 0
	for _, group := range answer.Data.Groups {
		for _, rule := range group.Rules {
			if rules++; rule.Health != "ok" {
				return fmt.Errorf("%s is %s: %s", rule.Name, rule.Health, rule.LastError)
			}
		}
	}
	if rules == 0 {
		return errors.New("there are none")
	}
	return nil
}

// ask reads JSON; Prometheus explains errors in it, too.
func ask(ctx context.Context, address string, answer any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	return json.NewDecoder(response.Body).Decode(answer)
}
