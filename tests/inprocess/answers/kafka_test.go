package answers

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// pom pins the version of Kafka, and what it logs with.
const pom = "../../bench/kafka/pom.xml"

// classpath has Maven fetch Kafka.
var classpath = sync.OnceValues(func() (string, error) {
	file, err := os.CreateTemp("", "classpath")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.Remove(file.Name()) }()
	text, err := exec.Command("mvn", "-q", "-B", "-f", pom, "dependency:build-classpath",
		"-Dmdep.outputFile="+file.Name()).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("mvn: %w\n%s", err, text)
	}
	text, err = io.ReadAll(file)
	return string(bytes.TrimSpace(text)), err
})

// kafka are nodes of Apache Kafka on loopback.
type kafka struct {
	jars      string
	addresses []string
	settings  []string // files
	processes []*process
}

// process is a program that gets the signal that is written to its input, and is killed when that ends, which
// it does with this program at the latest.
type process struct {
	command *exec.Cmd
	input   io.WriteCloser
}

// guarded is a shell's script for that.
const guarded = `trap : TERM INT; "$@" <&- & read signal || signal=KILL; kill -$signal $!; wait $!`

// clusterID is sixteen bytes in the encoding that Kafka wants.
const clusterID = "YW5zd2Vycy1vZi1rYWZrYQ"

func startKafka(t *testing.T, c cluster) *kafka {
	jars, err := classpath()
	if err != nil {
		t.Fatal(err)
	}
	ns := &kafka{jars: jars, processes: make([]*process, c.Nodes)}
	var voters, controllers []string
	for id := range c.Nodes {
		for _, list := range []*[]string{&ns.addresses, &controllers} {
			at, err := node.FreeAddress()
			if err != nil {
				t.Fatal(err)
			}
			*list = append(*list, at)
		}
		voters = append(voters, fmt.Sprintf("%d@%s", id+1, controllers[id]))
	}
	for id := range c.Nodes {
		dir := t.TempDir()
		settings := []string{
			"process.roles=broker,controller",
			fmt.Sprint("node.id=", id+1),
			"controller.quorum.voters=" + strings.Join(voters, ","),
			fmt.Sprintf("listeners=PLAINTEXT://%s,CONTROLLER://%s", ns.addresses[id], controllers[id]),
			"controller.listener.names=CONTROLLER",
			"listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
			"log.dirs=" + filepath.Join(dir, "data"),
			fmt.Sprint("offsets.topic.replication.factor=", c.Nodes),
			fmt.Sprint("transaction.state.log.replication.factor=", c.Nodes),
			fmt.Sprint("transaction.state.log.min.isr=", min(c.Nodes, 2)),
		}
		if c.Nodes > 1 {
			settings = append(settings, "default.replication.factor=3", "min.insync.replicas=2")
		}
		if c.ACLs {
			settings = append(settings, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
				"super.users="+c.SuperUsers, fmt.Sprint("allow.everyone.if.no.acl.found=", c.Open))
		}
		path := filepath.Join(dir, "server.properties")
		if err := os.WriteFile(path, []byte(strings.Join(settings, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		format := exec.Command("java", "-XX:TieredStopAtLevel=1", "-cp", jars, "kafka.tools.StorageTool", "format",
			"-t", clusterID, "-c", path)
		if text, err := format.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, text)
		}
		ns.settings = append(ns.settings, path)
	}
	t.Cleanup(func() {
		for _, p := range ns.processes {
			if p != nil {
				_ = p.input.Close()  // it may have ended by itself
				_ = p.command.Wait() // with the signal as its error
			}
		}
	})
	for id := range c.Nodes {
		if err := ns.start(int32(id + 1)); err != nil {
			t.Fatal(err)
		}
	}
	return ns
}

func (ns *kafka) start(id int32) error {
	settings := ns.settings[id-1]
	output, err := os.Create(filepath.Join(filepath.Dir(settings), "log"))
	if err != nil {
		return err
	}
	defer func() { _ = output.Close() }() // the process has its own
	command := exec.Command("sh", "-c", guarded, "sh", "java", "-Xmx512m", "-XX:TieredStopAtLevel=1",
		"-Dlog4j2.configurationFile="+filepath.Join(filepath.Dir(pom), "broker-logging.properties"),
		"-cp", ns.jars, "kafka.Kafka", settings)
	command.Stdout, command.Stderr = output, output
	input, err := command.StdinPipe()
	if err != nil {
		return err
	}
	ns.processes[id-1] = &process{command, input}
	return command.Start()
}

// stop has a node give up its partitions first, as an operator would.
func (ns *kafka) stop(id int32) error {
	p := ns.processes[id-1]
	ns.processes[id-1] = nil
	_, err := io.WriteString(p.input, "TERM\n")
	_ = p.command.Wait() // with the signal as its error
	return err
}

func (ns *kafka) dial(id int32) (net.Conn, error) {
	return net.DialTimeout("tcp", ns.addresses[id-1], patience)
}
