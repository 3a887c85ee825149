package imports

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// bench has the version of Kafka that is measured and compared with everywhere, and how it logs.
const bench = "../../bench/kafka"

// startKafka starts one node of the real thing on loopback and returns its address, and its classes. Its cleaner
// looks for work all the time.
func startKafka(t *testing.T) (address, classes string) {
	t.Helper()
	dir := t.TempDir()
	classes = classPath(t)
	var addresses [2]string
	for i := range addresses {
		var err error
		if addresses[i], err = node.FreeAddress(); err != nil {
			t.Fatal(err)
		}
	}
	settings := filepath.Join(dir, "server.properties")
	text := strings.Join([]string{
		"process.roles=broker,controller", "node.id=1", "controller.quorum.voters=1@" + addresses[1],
		fmt.Sprintf("listeners=PLAINTEXT://%s,CONTROLLER://%s", addresses[0], addresses[1]),
		"controller.listener.names=CONTROLLER",
		"listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
		"log.dirs=" + filepath.Join(dir, "data"),
		"offsets.topic.replication.factor=1", "offsets.topic.num.partitions=4",
		"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
		"transaction.state.log.num.partitions=4", "share.coordinator.state.topic.replication.factor=1",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
		fmt.Sprint("broker.session.timeout.ms=", node.Deadline.Milliseconds()), // A stalled machine fences no broker.
		"log.retention.hours=240", "log.initial.task.delay.ms=500", "log.cleaner.backoff.ms=200",
	}, "\n")
	if err := os.WriteFile(settings, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, "java", jvm(classes, "kafka.tools.StorageTool", "format", "-t", "aW1wb3J0LW9mLWthZmthQQ", "-c", settings)...)
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	command := exec.Command("java", jvm(classes, "kafka.Kafka", settings)...)
	command.Stdout, command.Stderr = log, log
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // it ends with this test, whatever ends that
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = command.Process.Kill() // fails only when it has ended
		_ = command.Wait()         // with the signal as its error
		_ = log.Close()
		if t.Failed() {
			text, _ := os.ReadFile(log.Name())
			t.Logf("the end of Kafka's log:\n%s", text[max(0, len(text)-3000):])
		}
	})
	client := connect(t, addresses[0])
	eventually(t, "Kafka to answer", func() bool { return client.Ping(bounded(t)) == nil })
	return addresses[0], classes
}

// jvm returns the arguments of java for one of Kafka's programs. The options save CPU time in a short run.
func jvm(classes string, program ...string) []string {
	return append([]string{
		"-Xmx1g", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmn256m",
		"-Dlog4j2.configurationFile=" + filepath.Join(bench, "log4j2.properties"), "-cp", classes,
	}, program...)
}

// classPath returns the class path of Kafka. It runs Maven only if no earlier run has left one whose files all exist.
func classPath(t *testing.T) string {
	t.Helper()
	pom := filepath.Join(bench, "pom.xml")
	text, err := os.ReadFile(pom)
	cache, err2 := os.UserCacheDir()
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(cache, "chronik", fmt.Sprintf("kafka-%.8x.classpath", sha256.Sum256(text)))
	if classes, err := readClassPath(file); err == nil {
		return classes
	}
	run(t, "mvn", "-q", "-B", "-f", pom, "dependency:build-classpath", "-Dmdep.outputFile="+file)
	classes, err := readClassPath(file)
	if err != nil {
		t.Fatal(err)
	}
	return classes
}

// readClassPath returns the class path in a file, and fails if one of its entries does not exist.
func readClassPath(file string) (string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	classes := strings.TrimSpace(string(text))
	for jar := range strings.SplitSeq(classes, string(filepath.ListSeparator)) {
		if _, err := os.Stat(jar); err != nil {
			return "", err
		}
	}
	return classes, nil
}

// newClient returns a client that gives up only with its context. Kafka serves a new topic some time after it has
// confirmed the creation, and on a slow machine that is longer than clients retry by default.
func newClient(address string, options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(options, kgo.SeedBrokers(address), kgo.MetadataMinAge(250*time.Millisecond),
		kgo.UnknownTopicRetries(-1), kgo.RequestRetries(math.MaxInt32), kgo.RetryTimeout(node.Deadline),
		kgo.RequestTimeoutOverhead(node.Deadline))...)
}

func connect(t *testing.T, address string, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := newClient(address, options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// run runs a program that has to succeed, and returns what it prints.
func run(t *testing.T, name string, arguments ...string) string {
	t.Helper()
	text, err := exec.CommandContext(bounded(t), name, arguments...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %.300q: %v\n%s", name, arguments, err, text)
	}
	return string(text)
}
