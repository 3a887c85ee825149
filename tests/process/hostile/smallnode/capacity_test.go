package smallnode

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

var fullCapacity = flag.Bool("full-capacity", false, "fill the default capacity of the node, not one of 6 MiB")

// excess is how many times its limit each resource is asked for.
const excess = 10

// TestTenTimesTheCapacityOfEachResource fills a node with each resource that has a flood. The package
// tests/inprocess/capacity covers all resources.
func TestTenTimesTheCapacityOfEachResource(t *testing.T) {
	for _, resource := range slices.Sorted(maps.Keys(floods)) {
		t.Run(resource.String(), func(t *testing.T) {
			f := floods[resource]
			env := []string{"CHRONIK_GROUPS_INITIAL_REBALANCE_DELAY=0s", "GOGC="}
			if !*fullCapacity {
				env = append(env, "CHRONIK_LIMITS_STATE_MEMORY=6MiB", "CHRONIK_LIMITS_FETCH_SESSIONS=20")
				env = append(env, "CHRONIK_GROUPS_OFFSETS_PARTITIONS=4", "CHRONIK_TRANSACTIONS_STATE_PARTITIONS=4")
				f.concurrency = min(f.concurrency, 16) // The reserve of that memory holds only 64 connections.
			}
			data := t.TempDir()
			v, _ := startSmall(t, data, env...)
			v.createTopic(floodTopic, floodPartitions, "1048588")
			v.createTopic(othersTopic, 1, "1048588")
			steady := clients.StartSteady(t, clients.TCP, v.Address, 100*time.Millisecond)
			v.useAsNewClient("early")

			begun := time.Now()
			got := v.flood(f)
			t.Logf("%d were accepted and %d refused in %v; the slowest refusal took %v", got.accepted.Load(),
				got.refused.Load(), time.Since(begun).Round(time.Millisecond), got.slowestRefusal.Round(time.Millisecond))
			v.expectProblem(f)
			steady.Check()
			v.useAsNewClient("late")
			const noneRefused = `chronik_capacity_refused_total{resource="connections"} 0` + "\n"
			if resource != capacity.Connections && !strings.Contains(v.get("/metrics"), noneRefused) {
				t.Error("the node has refused connections, so the new client had to wait")
			}
			v.expectMemoryInside()
			if got.closeSockets(); t.Failed() {
				return
			}

			stored := v.usedBytes(resource)
			v.isKilled = true
			v.Kill()
			v, _ = startSmall(t, data, env...)
			v.useAsNewClient("early")
			v.useAsNewClient("restarted")
			clients.Eventually(t, "the stored ones to count again", func() bool {
				return !f.isStored || v.usedBytes(resource) >= stored*9/10
			})
			v.expectMemoryInside()
		})
	}
}

// floodResult counts the things that a flood has asked for.
type floodResult struct {
	accepted, refused atomic.Int64

	mu             sync.Mutex
	slowestRefusal time.Duration
	sockets        []*clients.Socket // They stay open.
}

func (r *floodResult) closeSockets() {
	for _, s := range r.sockets {
		_ = s.Close() // The node is killed next.
	}
}

// flood asks for things until it has asked for excess times as many as it has got.
func (v *victim) flood(f flood) *floodResult {
	result := new(floodResult)
	var next atomic.Int64
	var all sync.WaitGroup
	for range f.concurrency {
		all.Go(func() {
			var s *clients.Socket
			for !v.t.Failed() && result.refused.Load() <= (excess-1)*result.accepted.Load() {
				if s == nil || f.reconnects {
					s, _ = fromAnotherAddress.Dial(v.t.Context(), v.Address) // nil counts as a refusal.
				}
				result.note(v.t, f, s, int(next.Add(1)))
			}
			result.mu.Lock()
			defer result.mu.Unlock()
			if s != nil {
				result.sockets = append(result.sockets, s)
			}
		})
	}
	all.Wait()
	return result
}

func (r *floodResult) note(t *testing.T, f flood, s *clients.Socket, number int) {
	begun := time.Now()
	accepted, refused, err := f.ask(s, number)
	if err != nil {
		t.Errorf("request %d: %v", number, err)
	}
	if r.refused.Add(int64(refused)); r.accepted.Add(int64(accepted)) > f.never {
		t.Errorf("more than %d were accepted", f.never)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if accepted == 0 {
		r.slowestRefusal = max(r.slowestRefusal, time.Since(begun))
	}
	switch {
	case !f.reconnects || s == nil:
	case accepted > 0:
		r.sockets = append(r.sockets, s)
	default:
		_ = s.Close() // It is of no more use.
	}
}

// floodAddress is a loopback address that the other clients do not have.
const floodAddress = "127.0.0.2"

// fromAnotherAddress has every other port chosen by connect instead of bind. Linux gives each of the two calls
// half of the ports, and searches slowly once that half is used up.
var fromAnotherAddress clients.Dialer = (&net.Dialer{
	LocalAddr: &net.TCPAddr{IP: net.ParseIP(floodAddress)},
	Control: func(_, _ string, socket syscall.RawConn) error {
		const bindAddressNoPort = 24 // IP_BIND_ADDRESS_NO_PORT; without it, the flood is only slower.
		return socket.Control(func(fd uintptr) {
			_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_IP, bindAddressNoPort, int(dials.Add(1)%2))
		})
	},
}).DialContext

var dials atomic.Int64

const othersTopic = "others"

// useAsNewClient connects, writes a record in a transaction, consumes it in a group and commits its offset.
func (v *victim) useAsNewClient(name string) {
	v.t.Helper()
	ctx, cancel := context.WithTimeout(v.t.Context(), node.Deadline)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(v.Address), kgo.TransactionalID(name), kgo.ConsumerGroup(name),
		kgo.ConsumeTopics(othersTopic), kgo.DefaultProduceTopic(othersTopic), kgo.MetadataMinAge(50*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 50 * time.Millisecond }), kgo.RequestRetries(1000))
	must(v.t, err)
	defer client.Close()
	must(v.t, client.BeginTransaction())
	value := fmt.Append(nil, name, time.Now().UnixNano())
	must(v.t, client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr())
	must(v.t, client.EndTransaction(ctx, kgo.TryCommit))
	for {
		fetches := client.PollFetches(ctx)
		must(v.t, fetches.Err())
		for _, record := range fetches.Records() {
			if bytes.Equal(record.Value, value) {
				must(v.t, client.CommitRecords(ctx, record))
				return
			}
		}
	}
}

// expectProblem waits until the list of problems, and the metric behind the alert, name the flood.
func (v *victim) expectProblem(f flood) {
	v.t.Helper()
	clients.Eventually(v.t, "a problem that names "+f.user, func() bool {
		_, problems, _ := strings.Cut(v.get("/admin/status"), `"problems"`)
		return strings.Contains(problems, "% of limits.") && strings.Contains(problems, f.user)
	})
	for line := range strings.Lines(v.get("/metrics")) {
		if strings.HasPrefix(line, "chronik_capacity_near_limit_ratio") && strings.Contains(line, f.user) {
			v.t.Log(strings.TrimSpace(line))
			return
		}
	}
	v.t.Errorf("no metric names %s", f.user)
}

func (v *victim) usedBytes(resource capacity.Resource) (bytes float64) {
	v.t.Helper()
	label := strings.ReplaceAll(resource.String(), " ", "_")
	_, value, _ := strings.Cut(v.get("/metrics"), `chronik_capacity_used_bytes{resource="`+label+`"}`)
	_, err := fmt.Sscan(value, &bytes)
	must(v.t, err)
	return bytes
}

func (v *victim) get(path string) string {
	v.t.Helper()
	response, err := http.Get("http://" + v.HTTP + path)
	must(v.t, err)
	defer func() { _ = response.Body.Close() }() // It was only read.
	body, err := io.ReadAll(response.Body)
	must(v.t, err)
	return string(body)
}

func (v *victim) expectMemoryInside() {
	v.t.Helper()
	peak := v.statusBytes("VmHWM:")
	if v.t.Logf("the resident memory has reached %d MiB", peak>>20); peak == 0 || peak > smallMachine {
		v.t.Errorf("want a running node within %d MiB", smallMachine>>20)
	}
}

// tally counts the codes of a response. It ignores those after which a client asks again, unless that is the
// code of the refusal.
func tally(refusal protocol.Code, codes ...int16) (accepted, refused int, err error) {
	for _, code := range codes {
		switch code := protocol.Code(code); code {
		case protocol.None:
			accepted++
		case refusal:
			refused++
		case protocol.CoordinatorLoadInProgress, protocol.NotLeaderOrFollower, protocol.NotCoordinator:
		default:
			return 0, 0, fmt.Errorf("got %v, want %v or no error", code, refusal)
		}
	}
	return accepted, refused, nil
}

func ask[R kmsg.Response](s *clients.Socket, r kmsg.Request, count func(R) (int, int, error)) (int, int, error) {
	if s == nil {
		return 0, 0, net.ErrClosed
	}
	response, err := s.Ask(r)
	if err != nil {
		return 0, 0, err
	}
	return count(response.(R))
}
