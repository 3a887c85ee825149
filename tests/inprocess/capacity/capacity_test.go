package capacity

import (
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

// filledBytes is how far a store is filled. The other allocations of a node are small beside it.
const filledBytes = 6 << 20

func TestEveryStoreHasACase(t *testing.T) {
	for resource := range capacity.NumResources {
		if !slices.ContainsFunc(stores, func(s store) bool { return s.resource == resource }) {
			t.Errorf("stores lacks the resource %q", resource)
		}
	}
	for kind := range maps.Keys(image.New().Footprint()) {
		hasCase := slices.ContainsFunc(stores, func(s store) bool { return strings.HasPrefix(s.name, kind) })
		if !hasCase && kind != "token" && kind != "tenant" { // They have tests of their own.
			t.Errorf("stores lacks the kind of metadata %q", kind)
		}
	}
}

func TestStoresCountTheirHeap(t *testing.T) {
	forEachStore(t, config.Unlimited, func(n *node, s store) {
		n.must(s.add(n, 0)) // The first use creates topics, actors and buffers.
		n.settle()
		own, counted, heap := n.used(s.resource), n.total(), liveBytes()
		for i := 1; i <= s.count; i++ {
			n.must(s.add(n, i))
		}
		n.settle()
		own, counted, heap = n.used(s.resource)-own, n.total()-counted, liveBytes()-heap
		if own < filledBytes/4 {
			n.t.Errorf("the %s count only %d bytes", s.resource, own)
		}
		expectWithinFactorOfTwo(n.t, counted, heap)
	})
}

// Only a cluster with ACLs has tenants with members, so this store is filled without a node.
func TestTenantsCountTheirHeap(t *testing.T) {
	heap, all := liveBytes(), image.New()
	for i := range 100 {
		tenant := tenants.Tenant{Name: id(i), Prefix: id(i) + "-"}
		for member := range 25 {
			tenant.Members = append(tenant.Members, "User:"+long(member, 1000))
		}
		all, _ = all.Apply(&metadatapb.Command{Kind: &metadatapb.Command_AlterConfig{AlterConfig: &metadatapb.AlterConfig{
			Resource: metadatapb.Resource_RESOURCE_BROKER, Name: strconv.Itoa(int(image.TenantBroker)),
			Set: map[string]string{tenant.Name: tenant.String()},
		}}})
	}
	heap = liveBytes() - heap
	if len(image.Tenants(all)) != 100 {
		t.Fatalf("got %d tenants, want 100", len(image.Tenants(all)))
	}
	expectWithinFactorOfTwo(t, all.Footprint()["tenant"].Bytes, heap)
}

// Only a client that has logged in gets a token, so this store is filled without a node.
func TestTokensCountTheirHeap(t *testing.T) {
	var tokens users.Tokens
	heap := liveBytes()
	for i := range 200 {
		token := users.Token{ID: fmt.Sprint(i), Owner: long(i, 1000)}
		for j := range 100 {
			token.Renewers = append(token.Renewers, long(j, 300))
		}
		tokens = tokens.With(token)
	}
	expectWithinFactorOfTwo(t, tokens.Bytes(), liveBytes()-heap)
	for token := range tokens.All() {
		tokens = tokens.Without(token.ID)
	}
	if tokens.Bytes() != 0 {
		t.Errorf("no tokens count %d bytes", tokens.Bytes())
	}
}

func TestAFullNodeRefusesMoreAndKeepsWhatItHas(t *testing.T) {
	const limit = filledBytes
	forEachStore(t, limit, func(n *node, s store) {
		n.must(n.commit("billing", "narrow", 1, ""))
		var refusal error
		for i := 0; refusal == nil && i <= 2*s.count; i++ {
			refusal = s.add(n, i)
		}
		// The message of a response without a field for one is empty.
		if e, _ := refusal.(*protocol.Error); e == nil || e.Message != "" &&
			!strings.Contains(e.Message, capacity.MemorySetting) {
			n.t.Fatalf("got %v, want a refusal that names the setting", refusal)
		}
		if n.sum("chronik_capacity_refused_total{") == 0 {
			n.t.Fatalf("got %v, which is no refusal of the account", refusal)
		}
		n.must(n.commit("billing", "narrow", 1, "next"))
		n.settle()
		if counted := n.total(); counted > limit*5/4 {
			n.t.Errorf("%d bytes count towards a limit of %d", counted, limit)
		}
		if s.remove == nil {
			return
		}
		full := n.used(s.resource)
		n.restart()
		if loaded := n.used(s.resource); loaded < full/2 {
			n.t.Errorf("%d of %d bytes count after a restart", loaded, full)
		}
		for i := 0; i <= 2*s.count; i++ {
			s.remove(n, i)
		}
		n.settle()
		if left := n.used(s.resource); left > full/20 {
			n.t.Errorf("%d of %d bytes count after the deletions", left, full)
		}
	})
}

// A restart packs the groups, which makes room for more of them than fit unpacked.
func TestIdleGroupsThatAllCommitAgainStayWithinTheLimit(t *testing.T) {
	const limit = filledBytes
	withStore(t, limit, store{isWide: true}, func(n *node, _ store) {
		groups := 0
		for range 3 {
			for n.commit(id(groups), "wide", widePartitions, "") == nil && n.commit(id(groups), "wide", 1, "") == nil {
				groups++
			}
			n.restart()
		}
		for range 3 {
			for i := range groups {
				n.must(n.commit(id(i), "wide", 1, ""))
				n.must(n.commit(id(i), "wide", 1, ""))
			}
			if counted := n.total(); counted > limit*5/4 {
				n.t.Fatalf("%d bytes of %d groups count towards a limit of %d", counted, groups, limit)
			}
		}
		n.settle()
		n.must(n.joinConsumer(id(0), []string{"narrow"}, nil))
	})
}

func expectWithinFactorOfTwo(t *testing.T, counted, heap int64) {
	t.Helper()
	if t.Logf("%d KiB count, and the heap has grown by %d KiB", counted>>10, heap>>10); counted > 2*heap ||
		heap > 2*counted {
		t.Error("want them within a factor of two")
	}
}

// liveBytes collects twice, because a pool keeps its objects over one collection.
func liveBytes() int64 {
	runtime.GC()
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc + stats.StackInuse)
}

// node is a broker, with the connection of the client that fills it.
type node struct {
	t       *testing.T
	broker  *chroniktest.Broker
	http    *http.Client
	metrics string // the address
	socket  *clients.Socket
	wideID  [16]byte
	repeat  []func() // the heartbeats of the members
}

// widePartitions is the size of the topic "wide". The topic "narrow" has one partition.
const widePartitions = 100

func forEachStore(t *testing.T, limit config.Size, test func(*node, store)) {
	for _, s := range stores {
		t.Run(s.name, func(t *testing.T) { withStore(t, limit, s, test) })
	}
}

func withStore(t *testing.T, limit config.Size, s store, test func(*node, store)) {
	chroniktest.InVirtualTime(t, func(t *testing.T) {
		n := &node{t: t}
		options := []chroniktest.Option{
			chroniktest.SchemaRegistry(), chroniktest.Topics(1, "narrow"),
			chroniktest.Configure(func(c *config.Config) {
				host, _, _ := net.SplitHostPort(c.Registry.Bind)
				n.metrics = host + ":10001"
				c.Bind.Metrics, c.Limits.StateMemory, c.LogLevel = n.metrics, limit, "error"
				if strings.HasPrefix(s.name, "ACL") {
					c.Access.ACLs, c.Access.SuperUsers = true, "User:ANONYMOUS"
				}
			}),
		}
		if limit == config.Unlimited {
			options = append(options, chroniktest.Folder(t.TempDir()))
		}
		if s.isWide {
			options = append(options, chroniktest.Topics(widePartitions, "wide"))
		}
		n.broker = chroniktest.Start(t, options...)
		n.http, n.socket = n.broker.HTTPClient(t), n.dial()
		n.findCoordinators()
		if s.isWide {
			r := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: new("wide")}}}
			n.wideID = ask[*kmsg.MetadataResponse](n, r).Topics[0].TopicID
		}
		n.settle()
		test(n, s)
	})
}

func (n *node) findCoordinators() {
	for _, kind := range []int8{0, 1} {
		r := &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorKey: "any", CoordinatorType: kind}
		for ask[*kmsg.FindCoordinatorResponse](n, r).ErrorCode != 0 {
			time.Sleep(time.Second)
		}
	}
}

func (n *node) restart() {
	n.broker.Kill(1)
	n.broker.Restart(1)
	n.socket, n.repeat = n.dial(), nil
	n.http.CloseIdleConnections()
	n.settle()
}

func (n *node) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) dial() *clients.Socket {
	s, err := clients.Dialer(n.broker.Dial).Dial(n.t.Context(), n.broker.Addrs()[0])
	n.must(err)
	n.t.Cleanup(func() { _ = s.Close() }) // The node may have closed it.
	return s
}

// settle lets the members get their assignments, and the node count what has no ledger.
func (n *node) settle() {
	for range 2 {
		time.Sleep(4 * time.Second)
		for _, heartbeat := range n.repeat {
			heartbeat()
		}
	}
	time.Sleep(2 * time.Second)
}

func ask[R kmsg.Response](n *node, r kmsg.Request) R {
	n.t.Helper()
	response, err := n.socket.Ask(r)
	n.must(err)
	return response.(R)
}

func (n *node) total() int64 { return n.sum("chronik_capacity_used_bytes{") }

func (n *node) used(r capacity.Resource) int64 {
	return n.sum(`chronik_capacity_used_bytes{resource="` + strings.ReplaceAll(r.String(), " ", "_") + `"}`)
}

// sum adds up the series of /metrics that begin with a prefix.
func (n *node) sum(prefix string) (sum int64) {
	response, err := n.http.Get("http://" + n.metrics + "/metrics")
	n.must(err)
	defer func() { _ = response.Body.Close() }() // It was only read.
	body, err := io.ReadAll(response.Body)
	n.must(err)
	for line := range strings.Lines(string(body)) {
		if strings.HasPrefix(line, prefix) {
			var value float64
			_, err := fmt.Sscan(line[strings.LastIndexByte(line, ' '):], &value)
			n.must(err)
			sum += int64(value)
		}
	}
	return sum
}

// timeout bounds the wait for a response, in virtual time.
const timeout = time.Minute

// pause lets the node finish what it is doing.
func (n *node) pause() { time.Sleep(100 * time.Millisecond) }
