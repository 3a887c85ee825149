package mirrors

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/kafka"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// Kafka 2.1 has no topic ids, no flexible versions and no KRaft. A standby follows it, and takes over.
func TestOldestKafkaIsFollowedAndPromoted(t *testing.T) {
	broker := startOldest(t)
	source := newSide(t, broker.Address)
	source.furnish()
	p := follow(source, 1)
	p.checkReadOnly()
	source.change()
	p.awaitSame()
	end := source.begin("last")
	p.checkOpenTransaction()
	end(kgo.TryCommit)
	p.promote()
	p.standby.transact()
	p.checkLateWrite()
}

func startOldest(t *testing.T) *kafka.Broker {
	t.Helper()
	b := &kafka.Broker{Address: kafka.FreeAddress(t), Classes: kafka.ClassPath(t, "testdata/old/pom.xml")}
	zookeeper := kafka.FreeAddress(t)
	host, port, err := net.SplitHostPort(zookeeper)
	file := filepath.Join(t.TempDir(), "zoo.cfg")
	text := fmt.Sprintf("clientPortAddress=%s\nclientPort=%s\ndataDir=%s\ntickTime=10000\n", host, port, t.TempDir())
	if err := errors.Join(err, os.WriteFile(file, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	kafka.NewServer(t, "ZooKeeper", kafka.JVM(b.Classes, "-Dzookeeper.jmx.log4j.disable=true",
		"org.apache.zookeeper.server.ZooKeeperServerMain", file)).Launch()
	settings := kafka.WriteSettings(t, []string{
		"broker.id=1", "listeners=PLAINTEXT://" + b.Address, "zookeeper.connect=" + zookeeper,
		fmt.Sprint("zookeeper.connection.timeout.ms=", node.Deadline.Milliseconds()),
		"authorizer.class.name=kafka.security.auth.SimpleAclAuthorizer",
	})
	b.Server = kafka.NewServer(t, "Kafka", kafka.JVM(b.Classes, "-Dzookeeper.sasl.client=false", "kafka.Kafka", settings))
	b.Start()
	return b
}
