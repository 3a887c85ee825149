package integrity

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/damage"
)

// knownKinds guards the workload. The matrix has all kinds that the survey finds, also if they are not here.
var knownKinds = []string{
	".lock", "meta.properties", "wal.history", "peers.seen", "peers.addresses", "metadata:N.snapshot",
	newestWAL, "wal:N.wal@needed", "wal:N.wal@kept", "wal:N.index", "wal:N-N.summary", "wal:N.spare",
	"topics:N.log@active@plain", "topics:N.log@closed@plain", "topics:N.log@closed@compacted",
	"topics:N.log@closed@transactional", "topics:N.log@closed@tiered", "topics:N.log@active@__consumer_offsets",
	"topics:N.log@active@__transaction_state", "topics:N.index@active", "topics:N.index@closed",
	"topics:N.timeindex@active", "topics:N.timeindex@closed", "topics:N.txnindex@active",
	"topics:N.txnindex@closed", "topics:N.snapshot", "topics:N.remote", "topics:chronik-segments",
	"topics:chronik-compaction", "topics:leader-epoch-checkpoint", "topics:partition.metadata",
	"remote-cache:part-N-N-N.log", "remote-claim",
}

const newestWAL = "wal:N.wal@newest"

// site is the node that is damaged.
type site struct {
	role string
	layout
	victim  int // an index into the nodes
	stopped bool
}

var sites = []site{
	{"leader", three, 0, false}, {"follower", three, 2, false}, {"single", single, 0, false},
	{"follower", three, 2, true}, {"single", single, 0, true}, {"leader", three, 0, true},
}

func (s site) String() string {
	if s.stopped {
		return "stopped/" + s.role
	}
	return "running/" + s.role
}

// prepare brings the cluster to the moment of the damage, and returns the victim with its files by kind.
func (s site) prepare(c *cluster, killed bool) (*node, map[string][]string) {
	n := c.nodes[s.victim]
	if c.resume(n); s.sharded {
		time.Sleep(3 * time.Second) // The shards without the topic unsorted sort their nearly empty files.
	}
	if s.stopped && killed {
		c.kill(n)
	} else if s.stopped {
		c.stop(n)
	}
	if s.sharded {
		return n, surveyShards(n)
	}
	return n, damage.Survey(n.disk.Mem, n.Config.DataDir)
}

// survey returns the kinds of files at the site, each with the values of killed for which it appears.
func (s site) survey(t *testing.T) map[string][]bool {
	kinds := map[string][]bool{}
	for _, killed := range slices.Compact([]bool{false, s.stopped}) {
		onLayout(t, s.layout, func(c *cluster) {
			_, files := s.prepare(c, killed)
			for kind := range files {
				// After a crash, a single node cannot tell damage at the end of its WAL from a torn write.
				if !killed || s.size > 1 || !strings.HasSuffix(kind, newestWAL) {
					kinds[kind] = append(kinds[kind], killed)
				}
			}
		})
	}
	known := knownKinds
	if s.sharded {
		known = knownShardKinds
	}
	for _, kind := range known {
		if kinds[kind] == nil && (s.size > 1 || !strings.HasPrefix(kind, "peers.")) {
			t.Errorf("%v: the workload leaves no %s, but %v", s, kind, slices.Sorted(maps.Keys(kinds)))
		}
	}
	return kinds
}

func (s site) expectOutcome(c *cluster, hit ...stored) {
	if s.size == 1 {
		c.expectContained(hit...)
		return
	}
	n := c.nodes[s.victim]
	if c.start(n); c.random.IntN(3) > 0 { // Otherwise no client comes before the scrubber.
		_, _ = c.read(n, c.model.topics()...) // The victim may refuse batches.
		c.expectReadable()
	}
	c.expectRepair(n)
}

// TestUndamaged is the control: it passes through all checks of the matrix without a fault.
func TestUndamaged(t *testing.T) {
	for _, s := range append(slices.Clone(sites), shardedSites[1]) {
		runCaseOn(t, fmt.Sprint(s, "/sharded=", s.sharded), s.layout, func(c *cluster) {
			s.prepare(c, true)
			s.expectOutcome(c)
		})
	}
}

func runCase(t *testing.T, name string, size int, test func(*cluster)) {
	runCaseOn(t, name, layout{size: size}, test)
}

func runCaseOn(t *testing.T, name string, l layout, test func(*cluster)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		onLayout(t, l, test)
	})
}

// TestMatrix has the subtests KIND/FAULT/STATE/ROLE. With -short, it runs one case for each kind.
func TestMatrix(t *testing.T) {
	for i, s := range sites {
		kinds := s.survey(t)
		for _, kind := range slices.Sorted(maps.Keys(kinds)) {
			draw := int((uint64(crc32.ChecksumIEEE([]byte(kind))) + *seed) % uint64(len(sites)*len(damage.Faults)))
			for j, fault := range damage.Faults {
				if testing.Short() && draw != j*len(sites)+i {
					continue
				}
				s.runCase(t, kind, fault, kinds[kind], (draw+i+j)%3 == 0) // It hits the head at two sites.
			}
		}
	}
}

// runCase gives one file of a kind a fault. mayBeKilled is the kind's entry in the survey.
func (s site) runCase(t *testing.T, kind string, fault damage.Fault, mayBeKilled []bool, head bool) {
	runCaseOn(t, fmt.Sprintf("%s/%s/%v", kind, fault, s), s.layout, func(c *cluster) {
		killed := mayBeKilled[c.random.IntN(len(mayBeKilled))]
		if killed {
			c.t.Log("the node was killed")
		}
		n, files := s.prepare(c, killed)
		c.losesRemoteEpochs = strings.HasSuffix(kind, "topics:N.remote") && s.size == 1 && s.stopped
		hit := c.applyToAny(n, fault, files[kind], head)
		if s.size > 1 {
			c.maybeSalvageShard(n, kind)
		}
		s.expectOutcome(c, hit...)
	})
}

// applyToAny is apply for a random file and position.
func (c *cluster) applyToAny(n *node, fault damage.Fault, names []string, head bool) (hit []stored) {
	if len(names) == 0 {
		c.t.Fatal("the node has no such file, unlike in the survey")
	}
	for _, i := range c.random.Perm(len(names)) {
		if content := c.content(n, names[i]); len(content) > 0 {
			return c.apply(n, fault, names[i], damage.Position(names[i], content, head, c.random))
		}
	}
	if fault != damage.Removed {
		c.t.Skip("all files of this kind are empty")
	}
	return c.apply(n, fault, names[0], 0)
}
