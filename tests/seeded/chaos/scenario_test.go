package chaos

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

const (
	// serviceLimit is when all operations work again after a fault, and writeLimit when writes do after a
	// fault of a disk or of the network.
	serviceLimit, writeLimit = 10 * time.Second, 3 * time.Second
	// restartDelay is how long a service manager waits until it restarts a node.
	restartDelay = 2 * time.Second
	// healthLimit is when a repaired cluster is healthy. It has room for a second probation.
	healthLimit = 2 * time.Minute
)

// scenario is a cluster for one fault, under a light load whose operations are timed.
type scenario struct {
	*campaign
	operations []*operation
	idle       atomic.Bool // The operations begin no steps.
	exits      atomic.Int32
	wipes      map[*node]chan struct{} // asks for a restart with an empty directory
}

// site says which node a fault hits.
type site string

const onController, elsewhere site = "controller", "elsewhere"

// onFurtherDisk is like onController, in a cluster whose nodes have two disks.
const onFurtherDisk site = "disk"

// onStandby is like onController, in a cluster that mirrors another one.
const onStandby site = "standby"

var sites = []site{onController, elsewhere}

// newScenario starts the nodes, after prepare has seen each of them, and creates the topics.
func newScenario(t *testing.T, size int, prepare func(*node)) *scenario {
	w, defaults := newWorldOf(t, size), config.Default()
	w.trace = func(*node, string, any) {}
	for _, n := range w.nodes {
		c := &n.Config
		c.Log, c.Groups, c.Transactions = defaults.Log, defaults.Groups, defaults.Transactions
		c.Groups.OffsetsPartitions, c.Transactions.StatePartitions = partitions, partitions
		c.Listeners, c.Access = nil, defaults.Access // Key derivations would take a sixth of the CPU time.
		prepare(n)
	}
	if w.found(w.nodes); t.Failed() {
		t.FailNow()
	}
	s := &scenario{campaign: &campaign{t: t, world: w, load: w.newLoad()}, wipes: map[*node]chan struct{}{}}
	s.prober = s.newProber()
	var managers sync.WaitGroup
	for _, n := range w.nodes {
		wipes := make(chan struct{}, 1)
		s.wipes[n] = wipes
		managers.Go(func() { s.manage(n, wipes) })
	}
	t.Cleanup(func() {
		s.load.stop()
		s.prober.Close()
		managers.Wait()
		if err := testcluster.Each(w.nodes, (*node).kill); err != nil {
			t.Error(err)
		}
	})
	return s
}

// manage restarts a node that reports a fatal error or cannot start, as systemd does, until the test ends.
func (s *scenario) manage(n *node, wipes <-chan struct{}) {
	ctx := s.t.Context()
	for startErr := error(nil); ; startErr = n.tryStart() {
		if startErr != nil {
			s.t.Log(startErr)
		} else {
			select {
			case <-ctx.Done():
				return
			case <-wipes:
				if n.Config.DataDir += "-new"; n.Config.DataDirs != "" {
					n.Config.DataDirs += "-new"
				}
			case <-n.Failed():
				s.exits.Add(1)
				s.t.Logf("node %d exits: %v", n.id, n.Failure())
			}
		}
		if err := n.kill(); err != nil {
			s.t.Error(err)
		}
		if pause(ctx, restartDelay); ctx.Err() != nil {
			return
		}
	}
}

// kill ends the node's process. Hung turns are released once they have neither a disk nor a network.
func (n *node) kill() error {
	time.AfterFunc(time.Microsecond, n.Faults.Clear)
	return n.Kill()
}

// warmUp returns when all operations work and the nodes know each other's health.
func (s *scenario) warmUp() {
	begun := time.Now()
	time.Sleep(3 * time.Second)
	if s.expectRecovery("the start", begun, serviceLimit); s.t.Failed() {
		s.t.FailNow()
	}
}

// awaitSteps waits until the steps that are under way have ended, or until the deadline.
func (s *scenario) awaitSteps(deadline time.Time) {
	now := time.Now()
	isOpen := func(s step) bool { return s.unfinished && !s.begun.After(now) }
	for _, o := range s.operations {
		for slices.ContainsFunc(o.stepsSince(now), isOpen) && time.Now().Before(deadline) {
			time.Sleep(clientBackoff)
		}
	}
}

// expectRecovery returns how long after an event the last interruption ended. That may be forWrites for
// producers, and serviceLimit for the other operations.
func (s *scenario) expectRecovery(event string, at time.Time, forWrites time.Duration) (worst time.Duration) {
	s.t.Helper()
	s.awaitSteps(time.Now().Add(serviceLimit + interruption))
	var late []string
	for _, o := range s.operations {
		steps := slices.DeleteFunc(o.stepsSince(at), func(s step) bool { return s.took() < interruption })
		if len(steps) == 0 {
			continue
		}
		last := steps[len(steps)-1]
		recovery := last.ended.Sub(at)
		if worst = max(worst, recovery); recovery > serviceLimit || o.writes && recovery > forWrites {
			late = append(late, fmt.Sprintf("%s was stuck from %.1f s to %.1f s (ended: %t); last error: %.120s",
				o.name, last.begun.Sub(at).Seconds(), recovery.Seconds(), !last.unfinished, last.lastError))
		}
	}
	if len(late) > 0 {
		s.t.Errorf("%d operations recovered too late after %s at %s:\n%s", len(late), event, at.Format(clock),
			strings.Join(late[:min(len(late), 4)], "\n"))
	}
	return worst
}

// checkRecords stops the load, and checks that nothing was lost or doubled.
func (s *scenario) checkRecords() {
	defer s.load.ledger.report(s.t)
	if s.t.Failed() {
		return // A cluster that does not serve cannot be read.
	}
	s.idle.Store(true)
	s.awaitSteps(time.Now().Add(serviceLimit)) // An open transaction would hold up the reader.
	s.load.stop()
	s.load.ledger.verifyTransactions(s.committed())
	s.load.ledger.verify(s.content())
}

type leadership struct{ node, epoch int32 }

// metadataGroup is the name of the Raft group that the controller leads.
const metadataGroup = "meta"

// leaders returns the leaderships by the names of their Raft groups, apart from those of temporary topics.
func (s *scenario) leaders() map[string]leadership {
	quorum, err := quorumRequest().RequestWith(s.t.Context(), s.prober)
	if err != nil || len(quorum.Topics) == 0 || quorum.Topics[0].Partitions[0].LeaderID < 1 {
		s.t.Fatalf("got %+v, %v, want a controller", quorum, err)
	}
	controller := quorum.Topics[0].Partitions[0]
	leaders := map[string]leadership{metadataGroup: {controller.LeaderID, controller.LeaderEpoch}}
	metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(s.t.Context(), s.prober)
	if err != nil {
		s.t.Fatal(err)
	}
	for _, topic := range metadata.Topics {
		for _, p := range topic.Partitions {
			if !isTemporary(*topic.Topic) {
				leaders[fmt.Sprintf("%s-%d", *topic.Topic, p.Partition)] = leadership{p.Leader, p.LeaderEpoch}
			}
		}
	}
	return leaders
}

func (s *scenario) nodeAt(where site) *node {
	index := int(s.leaders()[metadataGroup].node) - 1
	if where == elsewhere {
		index++
	}
	return s.world.nodes[index%len(s.world.nodes)]
}

// expectHealth waits until all replicas are in sync and no node reports a problem.
func (s *scenario) expectHealth() {
	s.t.Helper()
	for late := after(healthLimit); !s.t.Failed(); time.Sleep(2 * time.Second) {
		err := testcluster.Each(s.world.nodes, func(n *node) error {
			return n.get(s.t.Context(), "/readyz?include=cluster")
		})
		if err == nil && s.replicated(s.t.Context()) {
			return
		}
		if late() {
			s.t.Errorf("the cluster is unhealthy or lags %v after the repair; readiness: %v", healthLimit, err)
		}
	}
}

// get returns an error unless the node's HTTP listener responds with 200.
func (n *node) get(ctx context.Context, path string) error {
	client := n.world.httpClient()
	defer client.CloseIdleConnections()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.Config.Bind.Metrics+path, nil)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }() // It was only read.
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("node %d: %s", n.id, strings.TrimSpace(string(body)))
	}
	return err
}

// logWorst returns a function for the recovery times of subtests. The longest is logged when t ends.
func logWorst(t *testing.T) func(*testing.T, time.Duration) {
	var mu sync.Mutex
	worst, name := time.Duration(0), "all cases"
	t.Cleanup(func() { t.Logf("the worst recovery took %.2f s, in %s", worst.Seconds(), name) })
	return func(t *testing.T, took time.Duration) {
		if took == 0 {
			return
		}
		t.Logf("the recovery took %.2f s", took.Seconds())
		mu.Lock()
		defer mu.Unlock()
		if took > worst {
			worst, name = took, t.Name()
		}
	}
}
