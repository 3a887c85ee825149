package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/memnet"
)

// route carries the connections that one node dials to another. It is a host of its own, so that it can be
// cut alone.
type route struct {
	*memnet.Host
	mu      sync.Mutex
	refuses bool
	conns   []net.Conn
}

// setRefusing also closes the open connections of a route that begins to refuse.
func (r *route) setRefusing(refuses bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.refuses = refuses; refuses {
		for _, conn := range r.conns {
			_ = conn.Close() // The node may have closed it.
		}
	}
}

// router is the network of one node.
type router struct {
	broker.Network
	routes map[string]*route // by the name of the dialed host
}

// DialContext implements broker.Network.
func (n router) DialContext(ctx context.Context, kind, address string) (net.Conn, error) {
	host, _, _ := strings.Cut(address, ":")
	r := n.routes[host]
	conn, err := r.DialContext(ctx, kind, address)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.refuses {
		_ = conn.Close() // It was not used.
		return nil, &net.OpError{Op: "dial", Net: kind, Err: syscall.ECONNREFUSED}
	}
	r.conns = append(r.conns, conn)
	return conn, nil
}

// directions has the six routes among three nodes, each beside its opposite. Node a is the controller.
var directions = []string{"ab", "ba", "ac", "ca", "bc", "cb"}

var (
	blackHoleSample = []string{
		"ab", "ba", "bc", "ab,ba", "bc,cb", "ab,ac", "ba,ca", "ba,bc", "ab,cb", "ab,ca",
		"ab,ba,ac,ca", "ab,ca,bc",
	}
	dialingSample = []string{"refused/ab,ac", "refused/ab,ba", "refused/ab,ca,bc", "dropped/ba,ca"}
)

// TestWhoCanDialWhom breaks each subset of the routes, while clients reach all nodes. In the subtest
// refused/ab,ac the controller can dial nobody, and in dropped/ab,ac it gets no error either.
func TestWhoCanDialWhom(t *testing.T) {
	t.Parallel()
	note := logWorst(t)
	for subset := range 1 << len(directions) {
		var broken []string
		for i, direction := range directions {
			if subset>>i&1 == 1 {
				broken = append(broken, direction)
			}
		}
		hasQuorum := subset&0b11 == 0 || subset&0b1100 == 0 || subset&0b110000 == 0
		list := cmp.Or(strings.Join(broken, ","), "none")
		for name, drops := range map[string]bool{"refused/" + list: false, "dropped/" + list: true} {
			if drops && !slices.Contains(blackHoleSample, list) {
				continue
			}
			if !testing.Short() || slices.Contains(dialingSample, name) {
				runInVirtualTime(t, name, func(t *testing.T) { note(t, breakRoutes(t, broken, drops, hasQuorum)) })
			}
		}
	}
}

func newRoutedScenario(t *testing.T) (*scenario, map[*node]router) {
	routers := map[*node]router{}
	s := newScenario(t, 3, func(n *node) {
		routers[n] = router{n.Cluster.Network, map[string]*route{}}
		for _, peer := range n.world.nodes {
			host := n.Cluster.Network.Host(fmt.Sprintf("%s-to-%d", n.Hostname, peer.id))
			routers[n].routes[peer.Hostname] = &route{Host: host}
		}
		n.Network = n.world.delayed(routers[n])
	})
	return s, routers
}

// TestTransactionsCrossABrokenLink gives each node a partition without a second replica. A coordinator at
// either end of the broken link has to send markers to the other end.
func TestTransactionsCrossABrokenLink(t *testing.T) {
	t.Parallel()
	runInVirtualTime(t, "single replicas", func(t *testing.T) {
		s, routers := newRoutedScenario(t)
		nodes, admin := s.world.nodes, kadm.NewClient(s.prober)
		if _, err := admin.CreateTopic(t.Context(), 3, 1, nil, "single"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		routers[nodes[0]].routes[nodes[1].Hostname].setRefusing(true)
		routers[nodes[1]].routes[nodes[0].Hostname].setRefusing(true)
		time.Sleep(time.Second)
		for i := range partitions {
			ctx, cancel := context.WithTimeout(t.Context(), serviceLimit)
			defer cancel()
			client := s.world.client(kgo.TransactionalID(fmt.Sprint("payer-", i)), kgo.WithContext(ctx),
				kgo.DefaultProduceTopic("single"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
			defer client.Close()
			for range 2 { // The second transaction begins only after all markers of the first.
				err := errors.Join(client.BeginTransaction(),
					client.ProduceSync(ctx, new(kgo.Record), new(kgo.Record), new(kgo.Record)).FirstErr(),
					client.EndTransaction(ctx, kgo.TryCommit))
				if err != nil {
					t.Fatalf("payer-%d: %v", i, err)
				}
			}
		}
	})
}

func breakRoutes(t *testing.T, broken []string, drops, hasQuorum bool) (recovery time.Duration) {
	s, routers := newRoutedScenario(t)
	s.startRecords(writePace)
	s.warmUp()
	controller := s.nodeAt(onController).id
	nodeOf := func(letter byte) *node { return s.world.nodes[(controller-1+int32(letter-'a'))%3] }
	var routes []*route
	for _, direction := range broken {
		r := routers[nodeOf(direction[0])].routes[nodeOf(direction[1]).Hostname]
		if routes = append(routes, r); drops {
			r.Cut()
		} else {
			r.setRefusing(true)
		}
	}
	at := time.Now()
	if time.Sleep(serviceLimit); hasQuorum {
		recovery = s.expectRecovery(fmt.Sprintf("the break (a is node %d)", controller), at, writeLimit)
	}
	for _, r := range routes {
		r.Heal()
		r.setRefusing(false)
	}
	s.expectRepair()
	return recovery
}
