package restarts

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/chronik-go/chronik/tests/interop/restarts/history"
)

// library is a client library with the features that it has.
type library struct {
	name         string
	protocols    []string
	transactions bool // and an idempotent producer
}

var libraries = []library{
	{"java", []string{"classic", "consumer"}, true},
	{"librdkafka", []string{"classic", "consumer"}, true},
	{"franz", []string{"classic", "consumer"}, true},
	{"sarama", []string{"classic"}, true},
	{"kafkago", []string{"classic"}, false},
}

// ticks is the topic that gets one record in each partition after each restart. New clients read it, so that
// their backlog stays small.
const ticks = "ticks.in"

func (l library) input() string  { return l.name + ".in" }
func (l library) output() string { return l.name + ".out" }

// programs names one program in each language: a class, a script and a package of ../go.
type programs struct{ java, python, golang string }

var (
	hostPrograms   = programs{"Host", "testdata/host.py", "./restarts"}
	workerPrograms = programs{"Worker", "testdata/worker.py", "./worker"}
)

// command returns the command that starts one of the programs with the library.
func (l library) command(t *testing.T, p programs, bootstrap string) *exec.Cmd {
	switch l.name {
	case "java":
		return exec.Command("java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
			"-Dorg.slf4j.simpleLogger.log.org.apache.kafka.common.config=warn",
			"-cp", classes, p.java, bootstrap)
	case "librdkafka":
		return exec.Command(python, p.python, bootstrap)
	}
	path := filepath.Join(t.TempDir(), l.name)
	// Unlike go build, go run keeps the executable in the build cache.
	build := exec.Command("go", "run", "-C", "../go", "-exec", "cp", p.golang, path)
	if text, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", p.golang, err, text)
	}
	return exec.Command(path, l.name, bootstrap)
}

// newClients returns a client for each role and protocol of the library. Those of restart 0 run throughout,
// and form a pipeline from the producer through the processors to the consumers.
func (h *host) newClients(restart int) (clients []*client) {
	add := func(role history.Role, protocol, source, sink string) {
		name := fmt.Sprintf("%s-%d-%s", h.name, restart, role)
		if role != history.Producer {
			name += "-" + protocol
			if restart > 0 {
				source = ticks
			}
		}
		clients = append(clients, &client{host: h, protocol: protocol, Client: history.Client{
			Name: name, Role: role, Source: source, Sink: sink, Idempotent: h.transactions,
		}})
	}
	add(history.Producer, "-", "-", h.input())
	for _, protocol := range h.protocols {
		if h.transactions {
			add(history.Processor, protocol, h.input(), h.output())
			add(history.Consumer, protocol, h.output(), "-")
		} else {
			add(history.Consumer, protocol, h.input(), "-")
		}
	}
	return clients
}
