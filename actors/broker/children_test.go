package broker

import (
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/raftactor/link"
)

// withEveryChild turns on all optional parts of a node whose host is "node".
func withEveryChild(o *Options) {
	c := &o.Config
	c.Bind.Raft, c.Bind.Metrics, c.Registry.Bind = "node:5001", "node:10001", "node:8081"
	c.Peers = []config.Peer{{ID: c.NodeID, Kafka: "node:9092", Raft: c.Bind.Raft}}
	c.Remote.URL, c.Storage.Shards = "file:///bucket", 2
	o.Pages = func(*console.Host) console.Pages { return emptyPages{http.NotFoundHandler()} }
}

func tableOfChildren() children {
	system := kit.NewSystem(kit.SystemConfig{})
	defer system.Shutdown()
	return (&Actor{node: newResources(system, optionsFor(memoryDisk(), nil, "node"), nil)}).describeChildren()
}

func (table children) names() (names []string) {
	for _, child := range table {
		names = append(names, child.name)
	}
	return names
}

// childTrace records the starts and stops of the root's children, and makes a child panic at crashChild.
type childTrace struct {
	mu      sync.Mutex
	starts  map[string]int
	stopped []string
}

type crashChild struct{}

func (r *childTrace) trace(who kit.Address, message any) {
	if who.ID() != "broker/"+who.Name() {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch message.(type) {
	case kit.Started:
		r.starts[who.Name()]++
	case kit.Stopping:
		r.stopped = append(r.stopped, who.Name())
	case crashChild:
		panic("sabotage")
	}
}

// take returns the starts so far, and the stops since the last call.
func (r *childTrace) take() (starts map[string]int, stopped []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	stopped, r.stopped = r.stopped, nil
	return maps.Clone(r.starts), stopped
}

// For each row of the table, a node loses that child, restarts what the policy says and nothing else, and then
// stops its children in their order.
func TestEveryChildFollowsItsRow(t *testing.T) {
	table := tableOfChildren()
	for _, victim := range table {
		t.Run(victim.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { crashAndStop(t, table, victim) })
		})
	}
}

func crashAndStop(t *testing.T, table children, victim *child) {
	events := &childTrace{starts: map[string]int{}}
	running := embedded(t, memoryDisk(), memnet.New(), "node", func(o *Options) {
		withEveryChild(o)
		o.Trace = events.trace
	})
	defer running.System().Shutdown()
	running.Broker().Child(victim.name).Tell(crashChild{})
	time.Sleep(2 * time.Second)

	fatal, want := victim.restart == never, map[string]int{}
	for _, child := range table {
		want[child.name] = 1
		if child == victim && !fatal || victim.name == nameRaft && child.restart == withRaft {
			want[child.name]++
		}
	}
	if got, _ := events.take(); !maps.Equal(got, want) {
		t.Errorf("got the starts %v, want %v", got, want)
	}
	stopped, err := kit.Ask[Stopped](bounded(t), running.System(), running.Broker(), func(replyTo kit.Address) any {
		return Stop{Within: -1, ReplyTo: replyTo}
	})
	if err != nil || (stopped.Err != nil) != fatal {
		t.Fatalf("got %v and %v, want a failed node: %v", err, stopped.Err, fatal)
	}
	if _, got := events.take(); !fatal && !slices.Equal(got, table.inStopOrder().names()) {
		t.Errorf("got the stops %v, want %v", got, table.inStopOrder().names())
	}
}

func TestTableOfChildrenIsUnambiguous(t *testing.T) {
	table := tableOfChildren()
	if !slices.IsSortedFunc(table, func(a, b *child) int { return int(a.start - b.start) }) {
		t.Error("the rows are not in the order in which the children start")
	}
	taken := map[any]string{link.ServiceSettings: "the broker", 0: "a row without a stop order"}
	for _, child := range table {
		if (child.spec == nil) == (child.trySpec == nil) {
			t.Errorf("%s needs either spec or trySpec", child.name)
		}
		for _, key := range []any{child.name, child.stop, child.service} {
			if other, twice := taken[key]; twice && key != link.Service(0) {
				t.Errorf("%s shares the %T %v with %s", child.name, key, key, other)
			}
			taken[key] = child.name
		}
	}
}

func TestCardNamesTheChildrenOfTheTable(t *testing.T) {
	doc, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	line := regexp.MustCompile(`(?s)\tchildren (.*?)\towns `).FindStringSubmatch(string(doc))[1]
	got := strings.Fields(strings.NewReplacer("//", "", ",", "", "<name>", "kafka").Replace(line))
	want := append(tableOfChildren().names(), nameProducer)
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// The other tests take their expectations from the table. This one states what the table itself must say.
func TestChildrenStopBeforeThoseThatTheyUse(t *testing.T) {
	table := tableOfChildren()
	for _, chain := range [][]string{
		{nameTunnel, nameLocal, nameShares, nameGroups, nameTransactions, nameBrokers, namePartitions},
		{nameAdmin, nameBackup, nameTier, nameRemoteFetch, namePartitions},
		{nameRegistryHTTP, nameRegistry, nameRegistryLog, namePartitions},
		{namePartitions, nameMetadata, nameRaft, nameAudit, nameEvents, nameDisks, nameStorage},
	} {
		got := table.inStopOrder().filter(func(c *child) bool { return slices.Contains(chain, c.name) }).names()
		if !slices.Equal(got, chain) {
			t.Errorf("got the stop order %v, want %v", got, chain)
		}
	}
	policies := map[string]restartPolicy{nameStorage: never, nameDisks: never, nameMetadata: withRaft, namePartitions: withRaft}
	for _, child := range table {
		drains := child.kafka || child.name == nameRegistryHTTP
		if child.restart != policies[child.name] || child.poison != (child.name == nameAudit) || drains != (child.drainAs != "") {
			t.Errorf("%s has the wrong restart policy or way to stop: %+v", child.name, child)
		}
	}
}
