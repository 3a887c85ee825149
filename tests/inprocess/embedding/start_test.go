package embedding

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// startingNode is a program whose node has no logger of its own, below protoactor's default supervisor.
type startingNode struct {
	*program
	disk     *vfs.Mem
	settings config.Config
	faults   *kit.Faults
	attempts atomic.Int32 // to start
	failures atomic.Int32 // that the supervisor has seen
	diskErr  atomic.Pointer[error]
}

func newStartingNode(t *testing.T) *startingNode {
	m := &startingNode{
		program: newProgram(t, memnet.New()), disk: vfs.NewMem(), settings: nodeSettings(1, 1), faults: new(kit.Faults),
	}
	m.settings.DataDir = "/data"
	m.system.EventStream.Subscribe(func(event any) {
		if _, is := event.(*actor.SupervisorEvent); is {
			m.failures.Add(1)
		}
	})
	return m
}

func (m *startingNode) spawn(options ...broker.Option) {
	disk := vfs.NewFaulty(m.disk, func(op vfs.Op) error {
		if err := m.diskErr.Load(); err != nil {
			return *err
		}
		return nil
	})
	countAttempts := func(o *broker.Options) {
		o.Trace = func(who kit.Address, message any) {
			if _, is := message.(kit.Started); is && who.Name() == "storage" {
				m.attempts.Add(1)
			}
		}
	}
	m.kafka = m.system.Root.Spawn(broker.Props(m.settings, append([]broker.Option{
		broker.WithNetwork(m.network), broker.WithFileSystem(disk), broker.WithFaults(m.faults), countAttempts,
		broker.WithTopic("orders", 2),
	}, options...)...))
}

func (m *startingNode) await() error {
	return ask[broker.Ready](m.program, m.kafka, broker.Await{}).Err
}

func (m *startingNode) isAlive() bool {
	_, found := m.system.ProcessRegistry.GetLocal(m.kafka.Id)
	return found
}

func (m *startingNode) expectLogged(cause string) {
	m.t.Helper()
	if !strings.Contains(m.log.String(), cause) {
		m.t.Errorf("the log of the actor system does not say %q", cause)
	}
}

func (m *startingNode) lockDirectory() (unlock func()) {
	must(m.t, m.disk.MkdirAll(m.settings.DataDir))
	lock, err := m.disk.Lock(m.settings.DataDir + "/.lock")
	must(m.t, err)
	return func() { must(m.t, lock.Close()) }
}

func (m *startingNode) occupy(setting *string, address string) (free func()) {
	*setting = address
	listener, err := m.network.Listen(m.t.Context(), "tcp", address)
	must(m.t, err)
	return func() { must(m.t, listener.Close()) }
}

func (m *startingNode) failDisk(err error) (repair func()) {
	m.diskErr.Store(&err)
	return func() { m.diskErr.Store(nil) }
}

// obstacles keep a node from starting until the function that they return is called.
var obstacles = map[string]struct {
	cause string
	place func(*startingNode) (remove func())
}{
	"locked directory": {"is in use by", (*startingNode).lockDirectory},
	"Kafka port":       {"node-1:9092", func(m *startingNode) func() { return m.occupy(&m.settings.Bind.Kafka, "node-1:9092") }},
	"HTTP port":        {"node-1:8080", func(m *startingNode) func() { return m.occupy(&m.settings.Bind.Metrics, "node-1:8080") }},
	"full disk":        {"no space left", func(m *startingNode) func() { return m.failDisk(syscall.ENOSPC) }},
	"failing disk":     {"input/output error", func(m *startingNode) func() { return m.failDisk(syscall.EIO) }},
	"missing certificate": {"collector.pem", func(m *startingNode) func() {
		path := filepath.Join(m.t.TempDir(), "collector.pem")
		m.settings.ClientMetrics.Endpoint, m.settings.ClientMetrics.CA = "https://127.0.0.1:1/v1/metrics", path
		return func() { must(m.t, os.WriteFile(path, authority.New(m.t, "collector").PEM(), 0o600)) }
	}},
	"unmounted WAL": {"is missing", func(m *startingNode) func() {
		m.settings.Storage.WALDir = "/volume"
		m.spawn()
		must(m.t, m.await())
		must(m.t, ask[broker.Stopped](m.program, m.kafka, broker.Stop{}).Err)
		must(m.t, m.disk.Rename("/volume", "/elsewhere"))
		return func() { must(m.t, m.disk.Rename("/elsewhere", "/volume")) }
	}},
}

func TestStartOutlastsAnObstacleWithItsRecordsAndGroups(t *testing.T) {
	for name, obstacle := range obstacles {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m, own, metrics, got := newStartingNode(t), new(testcluster.Log), prometheus.NewRegistry(), new(collector)
				remove := obstacle.place(m)
				m.spawn(broker.WithMetrics(metrics), broker.WithLogger(zerolog.New(own).Level(zerolog.WarnLevel)))
				m.group(broker.GroupOptions{Name: "billing", Topics: []string{"orders"}}, got.handle)
				sent := m.system.Root.RequestFuture(m.kafka, broker.Send{Topic: "orders", Value: []byte("0")}, time.Hour)
				time.Sleep(40 * time.Second)
				if err := m.await(); err == nil || !strings.Contains(err.Error(), obstacle.cause) {
					t.Errorf("got %v from Await, want %q", err, obstacle.cause)
				}
				m.expectLogged(obstacle.cause)
				if lines := strings.Count(own.String(), "node cannot start"); lines < 1 || lines > 2 {
					t.Errorf("the node's own log names the obstacle %d times:\n%s", lines, own)
				}
				if attempts := m.attempts.Load(); attempts < 10 || attempts > 16 {
					t.Errorf("got %d attempts in 40 s, want a backoff up to 5 s", attempts)
				}

				remove()
				reply, err := sent.Result()
				must(t, errors.Join(err, reply.(broker.Sent).Err))
				got.expectNumbers(t, 0, 1)
				if families, err := metrics.Gather(); err != nil || len(families) == 0 || m.failures.Load() > 0 {
					t.Errorf("got %d metrics, %v and %d failures at the supervisor", len(families), err, m.failures.Load())
				}
			})
		})
	}
}

func TestObstacleThatStaysReachesTheSupervisor(t *testing.T) {
	for name, obstacle := range obstacles {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m, period := newStartingNode(t), 6*time.Minute
				remove := obstacle.place(m)
				if name == "locked directory" {
					m.spawn()
				} else {
					period = 10 * time.Second
					m.spawn(broker.WithStartRetryPeriod(period))
				}
				var ready atomic.Bool
				m.system.Root.Send(m.kafka, broker.Subscribe{Who: kit.AddressFor("events", func(event any) {
					if _, is := event.(broker.Ready); is {
						ready.Store(true)
					}
				})})
				if time.Sleep(period); m.failures.Load() != 0 {
					t.Errorf("the supervisor is told within %v", period)
				}
				if time.Sleep(8 * time.Second); m.failures.Load() != 1 {
					t.Errorf("the supervisor has seen %d failures, want 1", m.failures.Load())
				}
				remove()
				eventually(t, "the subscriber hears that the restarted node serves", ready.Load)
			})
		})
	}
}

func TestRestartAfterAFatalErrorOutlastsItsCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, got := newStartingNode(t), new(collector)
		m.spawn()
		m.group(broker.GroupOptions{Name: "billing", Topics: []string{"orders"}}, got.handle)
		m.sendNumbers("orders", 0, 10)
		got.expectNumbers(t, 0, 10)
		repair := m.failDisk(syscall.EIO)
		if m.sendAll(broker.Send{Topic: "orders"})[0].Err == nil {
			t.Fatal("a failing disk has taken a record")
		}
		time.Sleep(10 * time.Minute)
		m.expectLogged("node stops serving clients")
		if lines := strings.Count(m.log.String(), "node cannot start; retrying"); lines < 5 || lines > 11 {
			t.Errorf("got the obstacle %d times in ten minutes, want it once a minute", lines)
		}
		repair()
		m.sendNumbers("orders", 10, 20)
		got.expectNumbers(t, 0, 20)
	})
}

func TestNodeThatKeepsFailingStaysWithinTheLimitOfItsSupervisor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newStartingNode(t)
		m.spawn()
		for range 15 {
			eventually(t, "the node serves", func() bool { return m.await() == nil })
			_, err := m.faults.Add(kit.Fault{Path: "**/broker", Message: "broker.Unsubscribe"})
			must(t, err)
			m.system.Root.Send(m.kafka, broker.Unsubscribe{})
			synctest.Wait()
		}
		m.sendNumbers("orders", 0, 1)
		if lines := strings.Count(m.log.String(), "embedded actor has failed"); lines != 15 || m.failures.Load() != 15 {
			t.Errorf("got %d lines and %d failures, want 15 of each", lines, m.failures.Load())
		}
	})
}

func TestAwaitIsPromptAndCurrentDuringTheBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newStartingNode(t)
		unlock := m.lockDirectory()
		m.spawn()
		time.Sleep(time.Minute)
		begun := time.Now()
		for range 20 {
			if m.await() == nil {
				t.Fatal("the node serves without its directory")
			}
		}
		if took := time.Since(begun); took < 1900*time.Millisecond || took > 2*time.Second {
			t.Errorf("20 calls of Await took %v, want 100 ms each", took)
		}
		unlock()
		must(t, m.await())
	})
}

func TestSubscriberHearsOfFailedAttemptsAndOfTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, events := newStartingNode(t), make(chan any, 100)
		unlock := m.lockDirectory()
		m.spawn()
		time.Sleep(time.Second)
		m.system.Root.Send(m.kafka, broker.Subscribe{Who: kit.AddressFor("events", func(event any) { events <- event })})
		synctest.Wait()
		unlock()
		if failed, is := (<-events).(broker.Failed); !is || !strings.Contains(failed.Err.Error(), "in use") {
			t.Fatalf("got %+v, want the lock", failed)
		}
		if ready, is := (<-events).(broker.Ready); !is || ready.Err != nil {
			t.Errorf("got %+v, want Ready", ready)
		}
	})
}

func TestNodeStopsAtOnceDuringTheBackoff(t *testing.T) {
	for name, stop := range map[string]func(*startingNode){
		"by the host": func(m *startingNode) { must(m.t, m.system.Root.StopFuture(m.kafka).Wait()) },
		"by Stop": func(m *startingNode) {
			if err := ask[broker.Stopped](m.program, m.kafka, broker.Stop{}).Err; err == nil ||
				!strings.Contains(err.Error(), "node-1:9092") {
				m.t.Errorf("got %v, want the obstacle", err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := newStartingNode(t)
				free := m.occupy(&m.settings.Bind.Kafka, "node-1:9092")
				m.spawn()
				m.group(broker.GroupOptions{Name: "billing", Topics: []string{"orders"}}, new(collector).handle)
				sent := m.system.Root.RequestFuture(m.kafka, broker.Send{Topic: "orders"}, time.Hour)
				time.Sleep(20 * time.Second)
				m.lockDirectory()() // The node holds nothing between its attempts.
				begun, attempts := time.Now(), m.attempts.Load()
				stop(m)
				reply, err := sent.Result()
				if must(t, err); !errors.Is(reply.(broker.Sent).Err, kit.ErrOutcomeUnknown) || time.Since(begun) > 0 {
					t.Errorf("got %+v after %v, want kit.ErrOutcomeUnknown at once", reply, time.Since(begun))
				}
				free()
				time.Sleep(time.Minute)
				if m.isAlive() || m.attempts.Load() != attempts {
					t.Error("the node has started again after its stop")
				}
			})
		})
	}
}

func TestRecordThatTimesOutNamesTheObstacle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newStartingNode(t)
		m.lockDirectory()
		m.spawn()
		err := m.sendAll(broker.Send{Topic: "orders"})[0].Err
		if !errors.Is(err, broker.ErrTimeout) || !strings.Contains(err.Error(), "is in use by") {
			t.Errorf("got %v, want a timeout because of the lock", err)
		}
	})
}

func TestRecordWaitsForAStartAsLongAsItsTimeoutAllows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newStartingNode(t)
		remove := obstacles["locked directory"].place(m)
		m.spawn(func(o *broker.Options) { o.Producer.Timeout = 30 * time.Minute })
		sent := m.system.Root.RequestFuture(m.kafka, broker.Send{Topic: "orders"}, time.Hour)
		time.Sleep(7 * time.Minute)
		remove()
		result, err := sent.Result()
		must(t, err)
		must(t, result.(broker.Sent).Err)
	})
}

func TestErrorsThatCannotPassReachTheLogAndTheSupervisor(t *testing.T) {
	for cause, spawn := range map[string]func(*startingNode){
		"User:NAME": func(m *startingNode) { m.spawn(broker.WithPrincipal("ann")) },
		"is in use by": func(m *startingNode) {
			m.lockDirectory()
			m.spawn(broker.WithStartRetryPeriod(-1))
		},
		"belongs to node 1": func(m *startingNode) {
			m.spawn()
			must(m.t, m.await())
			must(m.t, ask[broker.Stopped](m.program, m.kafka, broker.Stop{}).Err)
			m.settings.NodeID = 2
			m.spawn()
		},
		"Seeds is empty": func(m *startingNode) { m.kafka = m.system.Root.Spawn(broker.Remote(broker.RemoteOptions{})) },
		"Child is nil": func(m *startingNode) {
			m.kafka = m.system.Root.Spawn(broker.Group(m.system.NewLocalPID("kafka"), broker.GroupOptions{}))
		},
		"Worker is nil": func(m *startingNode) {
			m.kafka = m.system.Root.Spawn(broker.Workers(m.system.NewLocalPID("kafka"), broker.WorkerOptions{}))
		},
	} {
		t.Run(cause, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := newStartingNode(t)
				spawn(m)
				if err := m.await(); err == nil || !strings.Contains(err.Error(), cause) {
					t.Errorf("got %v from Await", err)
				}
				m.expectLogged(cause)
				time.Sleep(5 * time.Second)
				if m.isAlive() || m.failures.Load() == 0 {
					t.Errorf("the actor is alive after %d failures, want that its supervisor gives up", m.failures.Load())
				}
			})
		})
	}
}

// The failed attempts of a member of a cluster have begun to run Raft groups.
func TestMemberOfAClusterOutlastsATakenPeerPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		taken, err := network.Listen(t.Context(), "tcp", "node-1:5001")
		must(t, err)
		var programs []*program
		for id := 1; id <= 3; id++ {
			programs = append(programs, spawnNode(t, network, id, 3, vfs.NewMem(), broker.WithTopic("orders", 2)))
		}
		time.Sleep(20 * time.Second)
		first := programs[0]
		if err := ask[broker.Ready](first, first.kafka, broker.Await{}).Err; !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("got %v, want that the port is in use", err)
		}
		must(t, taken.Close())
		for _, p := range programs {
			must(t, ask[broker.Ready](p, p.kafka, broker.Await{}).Err)
		}
		first.sendNumbers("orders", 0, 10)
	})
}
