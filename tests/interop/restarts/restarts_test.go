package restarts

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/interop/restarts/history"
)

var (
	restarts = flag.Int("restarts", 30, "number of restarts")
	seed     = flag.Uint64("seed", rand.Uint64N(1e9), "seed of the choices")
	selected = flag.String("libraries", "java,librdkafka,franz,sarama,kafkago", "libraries that take part")

	program string
	python  = os.Getenv("CHRONIK_PYTHON")
	classes = os.Getenv("CHRONIK_CLASSPATH")
)

const (
	// lead is how long before the signal the first new clients may start.
	lead = 500 * time.Millisecond
	// A node stays away for up to shortOutage, and for longOutage in every fifth restart.
	shortOutage, longOutage = time.Second, 8 * time.Second
)

func TestMain(m *testing.M) {
	if python == "" || classes == "" {
		fmt.Println("make restarts runs this test, which needs Java, Maven and confluent-kafka for Python")
		os.Exit(0)
	}
	os.Exit(node.Main(&program, m.Run))
}

func TestRestartsHurtNoClient(t *testing.T) {
	t.Logf("seed %d", *seed)
	random := rand.New(rand.NewPCG(*seed, 0))
	c := startCluster(t)
	hosts := c.startHosts()
	lasting := newClients(hosts, 0)
	for _, one := range lasting {
		one.start(rack(random.IntN(history.Nodes)))
	}
	c.awaitProgress(0, lasting)
	all := slices.Clone(lasting)
	var order []int // Each node has its turn before any has another, as in a rolling restart.
	for restart := 1; restart <= *restarts; restart++ {
		if len(order) == 0 {
			order = random.Perm(history.Nodes)
		}
		fresh := newClients(hosts, restart)
		c.restart(restart, c.Nodes[order[0]], fresh, random)
		c.awaitProgress(restart, slices.Concat(lasting, fresh))
		stop(fresh) // They close while the next restart begins.
		all, order = append(all, fresh...), order[1:]
	}
	stop(lasting)
	c.check(all)
}

// logDirectory returns a directory for the logs of clients, which is kept if the test fails.
func logDirectory(t *testing.T) string {
	logs, err := os.MkdirTemp("", "chronik-clients-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the logs of the clients are in %s", logs)
		} else if err := os.RemoveAll(logs); err != nil {
			t.Error(err)
		}
	})
	return logs
}

// startHosts creates the topics and starts the hosts of the selected libraries.
func (c *cluster) startHosts() (hosts []*host) {
	logs := logDirectory(c.t)
	c.create(ticks)
	for name := range strings.SplitSeq(*selected, ",") {
		index := slices.IndexFunc(libraries, func(l library) bool { return l.name == name })
		if index < 0 {
			c.t.Fatalf("there is no library %q", name)
		}
		h := startHost(c.t, libraries[index], strings.Join(c.Seeds(), ","), logs)
		c.create(h.input(), h.output())
		hosts = append(hosts, h)
	}
	return hosts
}

func newClients(hosts []*host, restart int) (clients []*client) {
	for _, h := range hosts {
		clients = append(clients, h.newClients(restart)...)
	}
	return clients
}

func stop(clients []*client) {
	for _, one := range clients {
		one.host.send("stop", one.Name)
	}
}

// restart restarts a node, every second time by SIGKILL, and returns when its replicas are in sync. Half of
// the fresh clients start around the signal, and the others at any time until the node is back.
func (c *cluster) restart(restart int, n *lab.Node, fresh []*client, random *rand.Rand) {
	upTo := func(limit time.Duration) time.Duration { return time.Duration(random.Int64N(int64(limit))) }
	signal, end, outage := "SIGTERM", n.Stop, upTo(shortOutage).Round(time.Millisecond)
	if restart%2 == 0 {
		signal, end = "SIGKILL", n.Kill
	}
	if restart%5 == 0 {
		outage = longOutage
	}
	var starting sync.WaitGroup
	defer starting.Wait()
	for _, one := range fresh {
		windows := []time.Duration{2 * lead, outage + 4*lead}
		delay, location := upTo(windows[random.IntN(len(windows))]), rack(random.IntN(history.Nodes))
		starting.Go(func() {
			lab.Pass(c.t.Context(), delay)
			one.start(location)
		})
	}
	lab.Pass(c.t.Context(), lead)
	c.t.Logf("%s restart %d: node %d gets %s, and stays away for %s",
		time.Now().Format("15:04:05.000"), restart, n.ID, signal, outage)
	end()
	lab.Pass(c.t.Context(), outage)
	n.Start()
	c.AwaitInSync(lab.Patience, c.topics...)
}

// awaitProgress returns when each client has handled, in every partition, a record that does not exist yet.
func (c *cluster) awaitProgress(restart int, clients []*client) {
	ends, begun, last := c.ends(), time.Now(), ""
	c.tick(restart)
	c.await(fmt.Sprintf("progress after restart %d", restart), clients, func(one *client) error {
		err := one.Advanced(ends)
		if err != nil {
			last = one.Name
		}
		return err
	})
	c.t.Logf("all clients have advanced after %s; the last was %s", time.Since(begun).Round(time.Millisecond), last)
}

// check waits until the clients have closed, and compares their histories with what the cluster has stored.
func (c *cluster) check(clients []*client) {
	c.await("the end of the clients", clients, func(one *client) error {
		if !one.Closed {
			return fmt.Errorf("%s has not closed", one.Name)
		}
		return nil
	})
	stored, commits, aborts := c.read(), 0, 0
	for _, one := range clients {
		if err := one.Check(stored); err != nil {
			c.t.Error(err)
		}
		if one.Role == history.Processor {
			if offsets := c.committed(one.Name, one.Source); offsets != one.Next {
				c.t.Errorf("%s has processed its input up to %v, but its group is at %v", one.Name, one.Next, offsets)
			}
		}
		commits, aborts = commits+one.Commits, aborts+one.Aborts
	}
	c.t.Logf("%d clients ran, committed %d transactions and aborted %d", len(clients), commits, aborts)
}
