package sim

import (
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/registry"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/tests/harness/schemahistory"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

var schemasPlace = history.Place{Topic: registry.Topic}

var registryFaults = []fault{
	{"crash of the leader of _schemas", 20, (*nemesis).crashSchemasLeader},
	{"panic in the registry", 15, (*nemesis).panicRegistry},
	{"reassignment of _schemas", 5, (*nemesis).reassignSchemas},
	{"compaction of _schemas", 15, (*nemesis).compactSchemas},
	{"image lags", 5, (*nemesis).delayImage},
}

// TestRegistrySeeds registers, reads and deletes schemas on all nodes, under faults.
func TestRegistrySeeds(t *testing.T) {
	if *onlyPeople {
		t.Skip("these runs have no operators")
	}
	testSeeds(t, registryOptions, seeds(4, 1))
}

func TestRegistrySeedIsReplayed(t *testing.T) {
	skipIfShort(t)
	o := registryOptions(*firstSeed)
	o.digest = true
	if first, second := simulate(t, o), simulate(t, o); first.digest != second.digest {
		t.Errorf("seed %d: got digests %x and %x, want the same", o.seed, first.digest, second.digest)
	}
}

func registryOptions(seed uint64) options {
	o := options{
		seed: seed, nodes: max(nodesOf(seed), 3), registry: true, topics: ordinaryTopics, script: runRegistry,
		length: 2 * time.Minute, pace: 4 * time.Second,
		configure: func(c *config.Config) {
			c.Registry.Bind, c.Log.CompactionCheckInterval = config.On, 2*time.Second
			c.Storage.WALFileBytes, c.Storage.CheckpointBytes = 16<<10, 32<<10 // Compaction needs checkpoints.
		},
	}
	if *verbose {
		o.log = os.Stdout
	}
	return o
}

func runRegistry(w *world) {
	w.form()
	h := schemahistory.New()
	for i := range 6 {
		w.clients = append(w.clients, &registryClient{
			caller: caller{world: w, name: fmt.Sprint("schemas-", i)}, history: h, requests: h.Writer(w.scheduler.random),
		})
	}
	w.clients = append(w.clients, newPlain(w, 0))
	for _, c := range w.clients {
		c.begin()
	}
	w.nemesis.all = slices.Concat(faults, registryFaults)
	w.nemesis.begin()
	w.pass(w.options.length)
	w.nemesis.end()
	w.must("a schema is deleted permanently", func() bool { return h.Counts().PermanentDeletes > 0 })
	for _, c := range w.clients {
		c.finish()
	}
	w.auditSchemas(h)
	w.nemesis.crashAll() // The second audit gets catalogs that are built from the compacted logs.
	w.auditSchemas(h)
	remaining := 0
	end := w.readToEnd(&caller{world: w, name: "end"}, schemasPlace, func(*broker.Record) { remaining++ })
	w.ledger.counts.schemas, w.ledger.counts.compacted = h.Counts().Registrations, int(end)-remaining
}

// auditSchemas checks that each node has all acknowledged schemas, and accepts a new one.
func (w *world) auditSchemas(h *schemahistory.History) {
	w.must("all nodes serve and all clients have finished", w.settled)
	for _, n := range w.cluster {
		auditor := &registryClient{
			caller: caller{world: w, name: fmt.Sprint("auditor-", n.id)}, history: h, requests: h.Auditor(), onlyNode: n.id,
		}
		w.clients = append(w.clients, auditor)
		auditor.begin()
	}
	w.must("all schemas are read from each node", w.settled)
}

// crashSchemasLeader crashes the leader during the next registrations, which start at a full second.
func (n *nemesis) crashSchemasLeader() bool {
	w, now := n.world, n.world.scheduler.now
	wait := now.Truncate(time.Second).Add(time.Second).Sub(now)
	if w.hints[schemasPlace].node == 0 {
		return false
	}
	n.later(wait, wait+5*time.Millisecond, func() {
		leader := w.nodes[w.hints[schemasPlace].node-1]
		leader.crash("it leads _schemas")
		leader.restart(w.scheduler.between(0, 15*time.Second))
	})
	return true
}

func (n *nemesis) panicRegistry() bool {
	l, name := n.one().process, pick(n.world, "registry", "registrylog")
	if l == nil || !l.serving {
		return false
	}
	n.world.log("the actor %s of node %d panics", name, l.node.id)
	l.broker.Child(name).Tell(injectedPanic{})
	return true
}

func (n *nemesis) reassignSchemas() bool {
	n.assign(schemasPlace, n.shuffled()[:3])
	return true
}

// compactSchemas has deleted schemas and their tombstones removed within seconds.
func (n *nemesis) compactSchemas() bool {
	n.request(alterConfigs(kmsg.ConfigResourceTypeTopic, registry.Topic, [2]string{"segment.ms", "3000"},
		[2]string{"min.cleanable.dirty.ratio", "0.01"}, [2]string{"delete.retention.ms", "10000"}))
	return true
}

// dropTargetOffset is a planted bug: the leader appends a batch wherever its log ends.
func dropTargetOffset(message any) {
	all, is := message.(kit.Batch)
	if !is {
		return
	}
	for _, one := range all.Messages {
		propose, _ := one.(group.Propose)
		if m, is := propose.Request.(partition.Append); is && batch.HasPlace(m.Batch) {
			binary.BigEndian.PutUint64(m.Batch, 0)
		}
	}
}

// skipConfirmation is a planted bug: a node does not learn the end of the leader's log before a read.
func skipConfirmation(message any) {
	const atOperation, confirm, yield = 1, 2, 4 // The comment of package registry has the format.
	switch m := message.(type) {
	case kit.Batch:
		for _, one := range m.Messages {
			skipConfirmation(one)
		}
	case link.Call:
		if m.Service == link.ServiceRegistry && m.Body[atOperation] == confirm {
			m.Body[atOperation] = yield
		}
	}
}
