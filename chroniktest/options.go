package chroniktest

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/config"
)

// Option configures the broker that Start or Chaos starts.
type Option func(*plan)

// plan is the result of applying the options.
type plan struct {
	nodes     int
	tcp       bool
	registry  bool
	folder    string
	topics    []topic
	configure []func(*config.Config)

	seeds         *int
	faults        int
	with, without []FaultKind
	realTime      bool
	chaosOption   string // names an option that was given and that only Chaos takes
}

func newPlan(defaults plan, options []Option) (plan, error) {
	for _, option := range options {
		option(&defaults)
	}
	return defaults, defaults.check()
}

// topic is a topic that Start creates.
type topic struct {
	name       string
	partitions int32
}

// Topics creates the named topics, each with the given number of partitions, before Start returns. Other
// topics are auto-created with one partition on first use.
func Topics(partitions int32, names ...string) Option {
	return func(p *plan) {
		for _, name := range names {
			p.topics = append(p.topics, topic{name, partitions})
		}
	}
}

// Nodes starts a cluster of count nodes, with ids from 1. The default is 1, or 3 for Chaos, and the
// maximum 99. With three nodes, topics have a replication factor of 3, and the cluster tolerates the loss of
// one node.
func Nodes(count int) Option { return func(p *plan) { p.nodes = count } }

// TCP makes each node listen on a free port of 127.0.0.1, for clients that are not written in Go or run in
// another process. Broker.Addrs returns the addresses. For Chaos it implies RealTime.
func TCP() Option { return func(p *plan) { p.tcp = true } }

// Folder keeps the data in the directory path instead of in memory. A later Start with the same directory
// recovers every acknowledged record.
func Folder(path string) Option { return func(p *plan) { p.folder = path } }

// Configure changes the settings of the nodes. Start calls change once for each node, whose id is c.NodeID.
// The package comment lists the defaults that differ from those of chronik-server.
func Configure(change func(c *config.Config)) Option {
	return func(p *plan) { p.configure = append(p.configure, change) }
}

// maxNodes bounds Nodes. Each node costs CPU and memory, so a larger cluster is a mistake.
const maxNodes = 99

func (p *plan) check() error {
	if p.nodes < 1 || p.nodes > maxNodes {
		return fmt.Errorf("Nodes(%d): a cluster has 1 to %d nodes", p.nodes, maxNodes)
	}
	seen := map[string]bool{}
	for _, one := range p.topics {
		if one.partitions < 1 {
			return fmt.Errorf("Topics(%d, %q): a topic has at least one partition", one.partitions, one.name)
		}
		if seen[one.name] {
			return fmt.Errorf("Topics: %q is named twice", one.name)
		}
		seen[one.name] = true
	}
	return nil
}
