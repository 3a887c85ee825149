package integrity

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

// furtherShards are the shards of a sharded layout, with the prefix of their kinds of files.
var furtherShards = map[string]string{
	"/data/shard-1": "beside:", furtherDisk: "disk:", furtherDisk + "/shard-1": "disk:",
}

const furtherDisk = "/disk2"

// knownShardKinds guards the sharded workload.
var knownShardKinds = []string{
	"shards.properties", "shards.properties.copy", "shards.seen", "beside:meta.properties", "disk:meta.properties",
	"beside:" + newestWAL, "disk:" + newestWAL, "disk:wal:N.wal@kept", "disk:topics:chronik-segments",
}

var shardedSites = []site{
	{role: "follower", layout: layout{3, true}, victim: 2},
	{role: "leader", layout: layout{3, true}, stopped: true},
	{role: "single", layout: layout{1, true}, stopped: true},
}

// surveyShards returns the files that a node has only because of its further shards, and the newest WAL file of
// its data directory, whose loss concerns all shards.
func surveyShards(n *node) map[string][]string {
	kinds := damage.Survey(n.disk.Mem, n.Config.DataDir)
	maps.DeleteFunc(kinds, func(kind string, _ []string) bool {
		return !strings.HasPrefix(kind, "shards.") && kind != newestWAL
	})
	for _, dir := range slices.Sorted(maps.Keys(furtherShards)) {
		for kind, files := range damage.Survey(n.disk.Mem, dir) {
			if !strings.HasPrefix(kind, "shard-N:") {
				kinds[furtherShards[dir]+kind] = append(kinds[furtherShards[dir]+kind], files...)
			}
		}
	}
	return kinds
}

// TestMatrixOfShards is TestMatrix for nodes with two disks of two shards each. The files of a partition are
// the same on any shard, so each of their kinds gets one fault at each site. With -short, an eighth of the
// kinds get one fault at one site.
func TestMatrixOfShards(t *testing.T) {
	for i, s := range shardedSites {
		if testing.Short() && s.size == 1 {
			continue
		}
		kinds := s.survey(t)
		for _, kind := range slices.Sorted(maps.Keys(kinds)) {
			draw := int(uint64(crc32.ChecksumIEEE([]byte(kind))>>4) + *seed%1000)
			for j, fault := range damage.Faults {
				isDrawn := (draw/16+i)%len(damage.Faults) == j
				if !isDrawn && strings.Contains(kind, "topics:") || testing.Short() && (!isDrawn || draw%16 != i) {
					continue
				}
				s.runCase(t, kind, fault, kinds[kind], (draw+i+j)%3 == 0)
			}
		}
	}
}

// maybeSalvageShard plays the operator of a node of a cluster. Only the data directory and the shards in it
// are replaced without one. Lost parts of the WAL on a further disk take that disk offline.
func (c *cluster) maybeSalvageShard(n *node, kind string) {
	c.t.Helper()
	if !strings.HasPrefix(kind, "disk:wal:") {
		return
	}
	n.enabled = true
	complaint := c.supervise()
	if complaint == nil {
		status, err := n.status()
		c.must(err)
		for _, dir := range status.Disks {
			if dir.State == admin.DirFailed {
				complaint = fmt.Errorf("%s is offline: %s", dir.Path, dir.Error)
			}
		}
	}
	if complaint == nil {
		return
	}
	if c.t.Logf("%.300v", complaint); !strings.Contains(complaint.Error(), "chronik-server storage salvage") {
		c.t.Fatalf("the refusal names no command: %.500v", complaint)
	}
	c.stop(n)
	c.salvage(n)
}
