package mirrors

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/kafka"
	"github.com/chronik-go/chronik/tests/harness/lab"
)

// clientNames has the names of the clients, which are those of their topics too.
var clientNames = []string{"java", "librdkafka", "franz"}

// consumed has the topics that each group reads.
var consumed = append(slices.Clone(clientNames), payments)

// producer stands where a line has the group otherwise.
const producer = "producer"

func groupsOf(client string) []string { return []string{client + "-classic", client + "-consumer"} }

// client is a running client, with all that it has printed.
type client struct {
	name   string
	topics []string // that its groups read
	input  io.Closer

	mu      sync.Mutex
	seen    map[string]map[position]string // the values, by group or producer
	again   map[string]int                 // how many records a group has read once more
	ends    map[progress]int64
	lastAck time.Time
	flushed bool
	failure error // the first one
}

// progress names how far a group or the producer has got in a partition.
type progress struct {
	who string
	place
}

// startClients starts the three clients. They run until the test ends. Without topics, each reads only its own.
func startClients(t *testing.T, bootstrap, classes string, rate int, topics ...string) (all []*client) {
	t.Helper()
	for _, name := range clientNames {
		read := topics
		if len(read) == 0 {
			read = []string{name}
		}
		arguments := append([]string{bootstrap, name, fmt.Sprint(rate)}, read...)
		command := exec.Command(os.Args[0], arguments...)
		switch name {
		case "java":
			command = exec.Command("java", append(kafka.JVM(classes, "testdata/Client.java"), arguments...)...)
		case "librdkafka":
			command = exec.Command(python, append([]string{"testdata/client.py"}, arguments...)...)
		default:
			command.Env = append(os.Environ(), franzVariable+"=1")
		}
		all = append(all, startClient(t, name, read, command))
	}
	return all
}

func startClient(t *testing.T, name string, topics []string, command *exec.Cmd) *client {
	t.Helper()
	log, err := os.Create(filepath.Join(t.ArtifactDir(), name+".log"))
	input, err2 := command.StdinPipe()
	output, err3 := command.StdoutPipe()
	if err := errors.Join(err, err2, err3); err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	command.Stderr, command.SysProcAttr = log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	c := &client{name: name, topics: topics, input: input, seen: map[string]map[position]string{}, again: map[string]int{}}
	c.ends = map[progress]int64{}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for lines := bufio.NewScanner(output); lines.Scan(); {
			c.note(lines.Text())
		}
		c.note(fmt.Sprint("failed: the process has ended: ", command.Wait()))
	}()
	t.Cleanup(func() {
		_ = command.Process.Kill() // fails only when it has ended
		if <-ended; t.Failed() {
			text, err := os.ReadFile(log.Name())
			t.Logf("the end of the log of %s (error %v):\n%s", name, err, text[max(0, len(text)-1500):])
		}
	})
	return c
}

func (c *client) note(line string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if line == "flushed" {
		c.flushed = true
		return
	}
	var kind, who, value string
	var at position
	_, err := fmt.Sscan(line, &kind, &who, &at.topic, &at.partition, &at.offset, &value)
	if err != nil || strings.HasPrefix(kind, "failed") {
		c.failure = cmp.Or(c.failure, errors.New(line))
		return
	}
	if who == producer {
		c.lastAck = time.Now()
	}
	if c.seen[who] == nil {
		c.seen[who] = map[position]string{}
	}
	if before, again := c.seen[who][at]; again && before != value {
		c.failure = cmp.Or(c.failure, fmt.Errorf("%s, and %s was at that offset before", line, before))
	} else if again {
		c.again[who]++
	}
	c.seen[who][at] = value
	c.ends[progress{who, at.place}] = max(c.ends[progress{who, at.place}], at.offset+1)
}

// await returns when check passes for the client, and fails the test if the client does.
func (c *client) await(t *testing.T, what string, check func() error) {
	t.Helper()
	until(t, c.name+": "+what, func(context.Context) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		return cmp.Or(lab.Permanent(c.failure), check())
	})
}

// awaitProgress returns when the producer and the groups of each client have got beyond the given end offsets,
// in all partitions of the client's own topic.
func awaitProgress(t *testing.T, clients []*client, ends map[place]int64) {
	t.Helper()
	for _, c := range clients {
		for _, who := range append(groupsOf(c.name), producer) {
			c.await(t, "progress of "+who, func() error { return c.isBeyond(who, ends) })
		}
	}
}

// isBeyond is the check of awaitProgress for one group or the producer. The caller holds the mutex.
func (c *client) isBeyond(who string, ends map[place]int64) error {
	for at, end := range ends {
		if at.topic == c.name && c.ends[progress{who, at}] <= end {
			return fmt.Errorf("it has no new record in partition %d", at.partition)
		}
	}
	return nil
}

// flush stops the producer, and returns when all of its records are acknowledged.
func (c *client) flush(t *testing.T) {
	t.Helper()
	if err := c.input.Close(); err != nil {
		t.Fatal(err)
	}
	c.await(t, "the last acknowledgement", func() error {
		if !c.flushed {
			return errors.New("it has not come")
		}
		return nil
	})
}

// check compares what the client has seen with the committed records of the cluster that it has ended on.
func (c *client) check(t *testing.T, log map[position]record) {
	t.Helper()
	values, stored := map[position]string{}, 0
	for at, r := range log {
		if slices.Contains(c.topics, at.topic) {
			values[at] = r.value
		}
		if at.topic == c.name {
			stored++
		}
	}
	c.await(t, "the acknowledged records", func() error {
		// A batch that Kafka has stored, and whose acknowledgement the switch has cut off, is stored again.
		t.Logf("%s: %d records are acknowledged, and %d are stored", c.name, len(c.seen[producer]), stored)
		return lab.Permanent(contains(values, c.seen[producer]))
	})
	for _, group := range groupsOf(c.name) {
		c.await(t, "the records that "+group+" has read", func() error {
			if err := cmp.Or(lab.Permanent(contains(values, c.seen[group])), contains(c.seen[group], values)); err != nil {
				return err
			}
			t.Logf("%s has read all %d records, and %d once more", group, len(values), c.again[group])
			return nil
		})
	}
}
