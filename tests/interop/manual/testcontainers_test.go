package manual

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

var (
	testcontainersVersion = regexp.MustCompile("`org.testcontainers:testcontainers:([0-9.]+)`")
	awaitedMessage        = regexp.MustCompile(`forLogMessage\("(.*)", 1\)`)
)

// Without a Docker engine, the test asks the compiled class for its port binding and its variables, and starts a
// node with them where the engine would publish the container's port.
func TestTestcontainersClassConfiguresANode(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	section := readRecipe(t, "containers.md", "Start a node with Testcontainers", strings.NewReplacer())
	version := testcontainersVersion.FindStringSubmatch(readFile("../../../docs/start/containers.md"))
	message := awaitedMessage.FindStringSubmatch(section.files["ChronikContainer.java"])
	if version == nil || message == nil {
		t.Fatal("the page names no version of Testcontainers, or waits for no log message")
	}
	s.save(section.files)
	if err := os.CopyFS(s.dir, os.DirFS("testdata/testcontainers")); err != nil {
		t.Fatal(err)
	}
	s.run("mvn -q dependency:copy-dependencies -DoutputDirectory=lib -Dtestcontainers.version=" + version[1])
	described := strings.Fields(s.run(`javac -cp 'lib/*' *.java && java -cp 'lib/*:.' Describe`))
	address, binding, variables := described[0], described[1], described[2:]
	if !strings.HasPrefix(address, "127.0.0.1:") || binding != address+":9092/tcp" {
		t.Fatalf("got the binding %s for clients of %s, want port 9092 on that loopback address", binding, address)
	}

	// The node listens elsewhere, as in a container, so only the variables can make it advertise the address.
	b := startBroker(t, freeAddress(t), variables...)
	if !regexp.MustCompile(message[1]).MatchString(b.process.Log()) {
		t.Errorf("no line of the log matches %s", message[1])
	}
	metadata, err := kadm.NewClient(b.client()).BrokerMetadata(b.context())
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(metadata.Brokers[0].Host, ":", metadata.Brokers[0].Port); got != address {
		t.Errorf("the node advertises %s, want %s", got, address)
	}
}
