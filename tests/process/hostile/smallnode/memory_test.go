package smallnode

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/machine"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

// smallMachine is the memory of the smallest machine that a node with the default settings has to live on.
const smallMachine = 512 << 20

// victim is the node with little memory.
type victim struct {
	*node.Process
	t        *testing.T
	isKilled bool // by the test
}

func (v *victim) dial() *clients.Socket {
	v.t.Helper()
	s, err := clients.TCP.Dial(v.t.Context(), v.Address)
	must(v.t, err)
	return s
}

// use is what counts for the limit of a cgroup and cannot be taken away, in bytes: the memory of the process and
// what the kernel keeps for its clients. Cached files are not in it.
type use struct{ resident, sockets int64 }

func (u use) total() int64 { return u.resident + u.sockets }

// use returns what the server takes now, as far as it still lives.
func (v *victim) use() (u use) {
	u.resident = v.statusBytes("VmRSS:")
	_, port, _ := net.SplitHostPort(v.Address)
	number, _ := strconv.Atoi(port)
	local := fmt.Sprintf(":%04X", number)
	table, _ := os.ReadFile("/proc/net/tcp")
	for line := range strings.Lines(string(table)) {
		fields := strings.Fields(line)
		if len(fields) < 5 || !strings.HasSuffix(fields[1], local) {
			continue
		}
		for queue := range strings.SplitSeq(fields[4], ":") {
			bytes, _ := strconv.ParseInt(queue, 16, 64)
			u.sockets += bytes
		}
	}
	return u
}

// statusBytes returns a size from the server's status in /proc, or 0 if the server has ended.
func (v *victim) statusBytes(field string) int64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", v.PID())) // The file is gone when the server has ended.
	for line := range strings.Lines(string(status)) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == field {
			kib, _ := strconv.ParseInt(fields[1], 10, 64) // The kernel writes a number.
			return kib << 10
		}
	}
	return 0
}

// watch returns the most that the server takes until it is called to an end.
func (v *victim) watch() (end func() use) {
	stop, most := make(chan struct{}), make(chan use)
	go func() {
		var highest use
		every := 100 * time.Millisecond
		if machine.Inside() {
			every *= 5 // a look takes long there, and the cgroup misses nothing
		}
		look := time.NewTicker(every)
		defer look.Stop()
		for {
			if now := v.use(); now.total() > highest.total() {
				highest = now
			}
			select {
			case <-look.C:
			case <-stop:
				most <- highest
				return
			}
		}
	}()
	return func() use {
		close(stop)
		return <-most
	}
}

// loads are what has killed a node of this size: one request, which many connections send again and again.
var loads = []struct {
	name        string
	connections int
	turns       int
	request     func() []byte
	check       func(outcome clients.Outcome, reply []byte) error
}{
	{"batches of 900 kB", 200, turns(10), produceBytes(smallTopic, 900_000), taken},
	{"records of 10 MB", 40, turns(5), produceBytes(largeTopic, 10_000_000), taken},
	{"a million names", 40, 1, nameless(1_000_000), noticed},
}

// turns returns how often a load comes. A machine of its own is slow: everything waits for one processor there.
func turns(usual int) int {
	if machine.Inside() {
		return 1
	}
	return usual
}

// The topics for batches of 900 kB and for records of 10 MB.
const (
	smallTopic = "small"
	largeTopic = "large"
)

// TestLargeRequestsOnManyConnectionsFitASmallMachine has each load of its own come to a node with 512 MiB.
func TestLargeRequestsOnManyConnectionsFitASmallMachine(t *testing.T) {
	if *boot && !systemdGives() && inMachine(t) {
		return
	}
	v, way := startSmall(t, t.TempDir())
	t.Logf("%d MiB by %s", smallMachine>>20, way)
	v.createTopic(smallTopic, 1, "1048588")
	v.createTopic(largeTopic, 1, "20000000")
	client := clients.StartSteady(t, clients.TCP, v.Address, 100*time.Millisecond)
	for _, load := range loads {
		begun, end := time.Now(), v.watch()
		done, err := v.burden(load.connections, load.turns, load.request(), load.check)
		if v.gone() {
			t.Fatalf("%s on %d connections killed the node: %v\n%s", load.name, load.connections, v.Err(),
				v.Log())
		}
		most := end()
		t.Logf("%d times %s on %d connections in %v: at most %d MiB in memory and %d MiB in sockets", done, load.name,
			load.connections, time.Since(begun).Round(time.Millisecond), most.resident>>20, most.sockets>>20)
		if err != nil {
			t.Errorf("%s: %v\n%s", load.name, err, v.Log())
		}
		if most.total() > smallMachine {
			t.Errorf("%s takes %d MiB, want at most %d", load.name, most.total()>>20, smallMachine>>20)
		}
		client.Check()
	}
	if peak := v.statusBytes("VmHWM:"); peak > smallMachine { // The kernel's count misses no peak between two looks.
		t.Errorf("the resident memory has reached %d MiB, want at most %d", peak>>20, smallMachine>>20)
	}
}

// gone reports whether the process has ended. That is known a moment later than that nobody listens any more.
func (v *victim) gone() bool {
	if s, err := clients.TCP.Dial(v.t.Context(), v.Address); err == nil {
		return s.Close() != nil
	}
	select {
	case <-v.Exited():
		return true
	case <-time.After(node.Deadline):
		return false
	}
}

// burden has many connections do something again and again, and returns how often it was done, and an error
// of one that could not.
func (v *victim) burden(
	connections, turns int, request []byte, check func(clients.Outcome, []byte) error,
) (done int64, failure error) {
	v.t.Helper()
	begun := time.Now()
	var all sync.WaitGroup
	var count atomic.Int64
	failures := make(chan error, connections)
	for range connections {
		s := v.dial()
		all.Go(func() {
			defer s.Close()
			for left := turns; left > 0; left-- {
				err := check(s.Send(request, node.Deadline))
				if kerr.IsRetriable(err) && time.Since(begun) < node.Deadline {
					left++ // The partition has no leader yet, or the disk is slow. Any client sends again then.
				} else if err != nil {
					failures <- err
					return
				} else {
					count.Add(1)
				}
			}
		})
	}
	all.Wait()
	select {
	case failure = <-failures:
	default:
	}
	return count.Load(), failure
}

func (v *victim) createTopic(name string, partitions int32, maxMessageBytes string) {
	v.t.Helper()
	s := v.dial()
	defer s.Close()
	r := kmsg.NewPtrCreateTopicsRequest()
	r.Version, r.TimeoutMillis = 5, int32(node.Deadline.Milliseconds())
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, partitions, 1
	config := kmsg.NewCreateTopicsRequestTopicConfig()
	config.Name, config.Value = "max.message.bytes", &maxMessageBytes
	topic.Configs = append(topic.Configs, config)
	r.Topics = append(r.Topics, topic)
	response, err := s.Ask(r)
	must(v.t, err)
	if code := response.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode; code != 0 {
		v.t.Fatalf("create %s: %v", name, protocol.Code(code))
	}
}

// produceBytes returns what makes a request with one record of so many bytes.
func produceBytes(topic string, bytes int) func() []byte {
	return func() []byte { return new(clients.Socket).Frame(clients.ProduceOf(topic, clients.BatchOf(bytes))) }
}

// taken fails unless the reply says that the record was taken.
func taken(outcome clients.Outcome, reply []byte) error {
	if outcome != clients.Replied {
		return errors.New("no reply")
	}
	response := kmsg.NewPtrProduceResponse()
	response.Version = clients.ProduceOf("", nil).Version
	if err := response.ReadFrom(reply[5:]); err != nil { // after the correlation id and no tags
		return err
	}
	answer := response.Topics[0].Partitions[0]
	if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
		return fmt.Errorf("%w %s", err, text(answer.ErrorMessage))
	}
	return nil
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// nameless returns what makes a request for the metadata of many topics without a name, two bytes each.
func nameless(topics int) func() []byte {
	return func() []byte {
		request := []byte{0, 0, 0, 0, 0, byte(kmsg.Metadata), 0, 8, 0, 0, 0, 1, 0xff, 0xff}
		request = binary.BigEndian.AppendUint32(request, uint32(topics))
		request = append(request, make([]byte, 2*topics+3)...)
		binary.BigEndian.PutUint32(request, uint32(len(request)-4))
		return request
	}
}

// noticed fails unless the request was answered or its connection closed.
func noticed(outcome clients.Outcome, _ []byte) error {
	if outcome == clients.Silent {
		return errors.New("neither answered nor closed")
	}
	return nil
}
