package pages

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/kafka"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// TestPrometheusScrapesASecuredCluster does what the comment at the top of prometheus.yml says.
func TestPrometheusScrapesASecuredCluster(t *testing.T) {
	program := os.Getenv("PROMETHEUS")
	if program == "" {
		t.Skip("PROMETHEUS does not name the program; packaging/monitoring/check.sh installs it")
	}
	t.Parallel()
	o := newSecuredCluster(t)
	text := o.open("../../packaging/monitoring/prometheus.yml")
	commands := regexp.MustCompile(`(?m)^#     (.*)$`).FindAllStringSubmatch(text, -1)
	for _, command := range commands {
		o.run(laptop, command[1])
	}
	text = regexp.MustCompile(`# (scheme|tls_config|basic_auth):`).ReplaceAllString(text, "$1:")
	text = regexp.MustCompile(`127\.0\.0\.1:1000(\d)`).ReplaceAllString(text, "node-$1.example:10001")
	o.write(laptop, o.file("prometheus.yml"), text)
	o.write(laptop, o.file("alerts.yml"), o.open("../../packaging/monitoring/alerts.yml"))
	o.run(laptop, "chronik-server read orders --group readers -F cluster/admin.properties")

	address, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	prometheus := exec.CommandContext(t.Context(), program, "--config.file=prometheus.yml", "--storage.tsdb.path=data",
		"--web.listen-address="+address)
	prometheus.Dir, prometheus.Stderr = o.file("."), t.Output()
	if err := prometheus.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = prometheus.Wait() }) // The end of the test kills it.
	for query, want := range map[string]string{
		`sum(up{job=~"chronik.*"})`:                                      "6",
		`sum(kafka_topic_partition_current_offset{topic="orders"})`:      "10",
		`sum(kafka_consumergroup_current_offset{topic="orders"})`:        "10",
		`group({job="chronik", topic="orders", __name__=~"chronik_.+"})`: "1",
	} {
		if err := await(func() error {
			got, err := o.do(&step{machine: laptop, text: "curl -s --data-urlencode 'query=" + query + "' " + address + "/api/v1/query"})
			if err != nil || !strings.Contains(got, `,"`+want+`"]`) {
				return fmt.Errorf("%s: got %s (%v), want %s", query, got, err, want)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
}

// TestOtherClientsTakeTheProperties gives the files of init to kcat and to Kafka's own tools.
func TestOtherClientsTakeTheProperties(t *testing.T) {
	kcat := os.Getenv("KCAT")
	if kcat == "" {
		t.Skip("KCAT does not name the program; make manual installs it, and Java")
	}
	t.Parallel()
	o := newSecuredCluster(t)
	o.run(laptop, "echo eleven | "+kcat+" -F cluster/admin-librdkafka.properties -P -t orders")
	o.prints(kcat+" -F cluster/admin-librdkafka.properties -C -t orders -e", "10\neleven")
	got := kafka.Run(t, "java", kafka.JVM(kafka.ClassPath(t, "../../bench/kafka/pom.xml"),
		"org.apache.kafka.tools.consumer.ConsoleConsumer", "--command-config", o.file("cluster/admin.properties"),
		"--bootstrap-server", o.machines["node-1"].kafka, "--topic", "orders", "--from-beginning", "--max-messages", "11")...)
	if !strings.Contains(got, "10\neleven") {
		t.Errorf("Kafka's console consumer prints %s", got)
	}
}
