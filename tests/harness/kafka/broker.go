package kafka

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// Broker is one node of Kafka.
type Broker struct {
	*Server
	Address string
	Classes string // has the clients and the tools too
}

// Listener is a second listener of a broker, which clients reach through a proxy.
type Listener struct{ Bound, Advertised string }

// Classes returns the class path of the broker, which has the Java client too.
func Classes(t testing.TB) string {
	t.Helper()
	return ClassPath(t, filepath.Join(bench, "pom.xml"))
}

// Start starts a broker that is its own controller, and returns when it answers. Its cleaner looks for work
// all the time. The settings are lines of server.properties, and replace the usual ones. second may be nil.
func Start(t testing.TB, second *Listener, settings ...string) *Broker {
	t.Helper()
	b := &Broker{Address: FreeAddress(t), Classes: Classes(t)}
	controller := FreeAddress(t)
	bound := fmt.Sprintf("PLAINTEXT://%s,CONTROLLER://%s", b.Address, controller)
	advertised := bound
	if second != nil {
		bound, advertised = bound+",SECOND://"+second.Bound, advertised+",SECOND://"+second.Advertised
	}
	file := WriteSettings(t, append([]string{
		"process.roles=broker,controller", "node.id=1", "controller.quorum.voters=1@" + controller,
		"listeners=" + bound, "advertised.listeners=" + advertised, "controller.listener.names=CONTROLLER",
		"listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SECOND:PLAINTEXT",
		"share.coordinator.state.topic.replication.factor=1",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		// A stalled machine fences no broker.
		fmt.Sprint("broker.session.timeout.ms=", node.Deadline.Milliseconds()),
		"log.initial.task.delay.ms=500",
	}, settings...))
	const clusterID = "aW1wb3J0LW9mLWthZmthQQ"
	Run(t, "java", JVM(b.Classes, "kafka.tools.StorageTool", "format", "-t", clusterID, "-c", file)...)
	b.Server = NewServer(t, "Kafka", JVM(b.Classes, "kafka.Kafka", file))
	b.Start()
	return b
}

// WriteSettings writes a server.properties for a single broker of any version, and returns its path.
func WriteSettings(t testing.TB, settings []string) string {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "server.properties")
	text := strings.Join(append([]string{
		"log.dirs=" + filepath.Join(dir, "data"), "super.users=User:ANONYMOUS",
		"offsets.topic.replication.factor=1", "offsets.topic.num.partitions=4",
		"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
		"transaction.state.log.num.partitions=4", "log.retention.hours=240", "log.cleaner.backoff.ms=200",
	}, settings...), "\n")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// Start starts a broker that does not run, and returns when it answers.
func (b *Broker) Start() {
	b.t.Helper()
	b.Launch()
	client := Connect(b.t, b.Address)
	defer client.Close()
	if err := lab.Poll(b.t.Context(), node.Deadline, client.Ping); err != nil {
		b.t.Fatalf("Kafka does not answer: %v", err)
	}
}

// FreeAddress is node.FreeAddress, and fails the test if there is none.
func FreeAddress(t testing.TB) string {
	t.Helper()
	address, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	return address
}

// NewClient returns a client that gives up only with its context. Kafka serves a new topic some time after it
// has confirmed the creation, and on a slow machine that is longer than clients retry by default.
func NewClient(address string, options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(options, kgo.SeedBrokers(address), kgo.MetadataMinAge(250*time.Millisecond),
		kgo.UnknownTopicRetries(-1), kgo.RequestRetries(math.MaxInt32), kgo.RetryTimeout(node.Deadline),
		kgo.RequestTimeoutOverhead(node.Deadline))...)
}

// Connect returns a client of NewClient that is closed at the end of the test.
func Connect(t testing.TB, address string, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := NewClient(address, options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}
