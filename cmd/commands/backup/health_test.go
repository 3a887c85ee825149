package backup

import (
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

func (c *cluster) statusAt(node int32) admin.Status {
	c.t.Helper()
	status, err := nodeapi.Over(withKey{c, apiKey}, node).Status(c.ctx)
	c.must(err)
	return status
}

func (c *cluster) problemsAt(node int32) string { return strings.Join(c.statusAt(node).Problems, "\n") }

func (c *cluster) isHealthy(nodes ...int32) {
	c.t.Helper()
	for _, node := range nodes {
		if problems := c.problemsAt(node); problems != "" {
			c.t.Errorf("node %d is not healthy:\n%s", node, problems)
		}
	}
}

// allSay checks the problems of three nodes after some time.
func (c *cluster) allSay(after time.Duration, parts ...string) {
	c.t.Helper()
	time.Sleep(after)
	for node := range int32(3) {
		says(c.t, c.problemsAt(node+1), parts...)
	}
}

func TestEveryNodeKnowsWhetherThereIsABackupThatCanBeRead(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3)
		c.create("state", 1, compacted)
		c.write("state", 0, 0, 1)
		c.allSay(2*time.Second, "has no backup")
		written := c.backup()
		time.Sleep(100 * time.Millisecond)
		c.isHealthy(1, 2, 3)
		// A replica that opens after the first election is outside the ISR until the leader's next heartbeat, so
		// the health is checked before the topic is created.
		c.create("later", 1, compacted)
		time.Sleep(100 * time.Millisecond)
		if got := c.statusAt(1).Backup; got.Name != written.Name || got.NewestRecord.IsZero() || !slices.Equal(got.Uncovered, []string{"later"}) {
			t.Errorf("got %+v, want %s without the later topic", got, written.Name)
		}
		owner := c.files("/owners/")[0]
		intact, err := os.ReadFile(owner)
		newer := "chronik-owner 2\n"
		newer += fmt.Sprintf("crc32c %08x\n", crc32.Checksum([]byte(newer), crc32.MakeTable(crc32.Castagnoli)))
		c.must(err, os.WriteFile(owner, []byte(newer), 0o600))
		c.allSay(33*time.Second, "node 1 cannot use the bucket", "node 2 cannot use the bucket")
		c.fails(&Backup{}, "was written by a newer version")
		c.must(os.WriteFile(owner, intact, 0o600))
		c.allSay(6*time.Second, "node 3 cannot write a backup")
		c.asked = 1
		c.backup()
		time.Sleep(2 * time.Second)
		c.isHealthy(1, 2, 3)
		for _, path := range c.files("/backups/") {
			c.must(os.Remove(path))
		}
		c.allSay(40*time.Second, "has no backup")
	})
}

func TestEveryNodeKnowsOfANodeThatCannotUseTheBucket(t *testing.T) {
	for want, url := range map[string]string{"node 2 cannot upload records": t.TempDir(), "node 2 has no remote.url": ""} {
		t.Run(want, func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				c := start(t, t.TempDir(), 3, func(s *config.Config) {
					if s.NodeID == 2 {
						s.Remote.URL = url
					}
				})
				c.backup()
				c.allSay(20*time.Second, "node 2 gets no leaders")
				c.create("orders", 3, tiered)
				c.create("state", 3, compacted)
				for p := range int32(3) {
					c.write("state", p, 0, 1)
				}
				c.backup() // The other nodes lead, until node 2 has the only replica.
				moved, err := c.admin.AlterPartitionAssignments(c.ctx,
					kadm.AlterPartitionAssignmentsReq{"orders": {0: {2}}, "state": {0: {2}}})
				c.must(err, moved.Error())
				time.Sleep(20 * time.Second)
				c.write("orders", 0, 0, 1)
				c.write("state", 0, 1, 2)
				c.allSay(10*time.Second, want)
				c.fails(&Backup{}, "were not saved: node 2")
			})
		})
	}
}

func TestAPartitionWithoutALeaderFailsTheBackupAndKeepsItsRecords(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3, func(s *config.Config) { s.ReplicationFactor, s.MinInsyncReplicas = 1, 1 })
		c.create("state", 3, compacted)
		for p := range int32(3) {
			c.write("state", p, 0, 5)
		}
		c.backup()
		c.Kill(2)
		c.fails(&Backup{}, "backup 1-00000002 is not complete: the newest records of state-")
		c.fails(&Backup{Action: "verify"}, "were not saved")
		says(t, c.problemsAt(1), "the last backup is not complete")
		plan := result[jobs.Report](c, &Restore{Topics: []string{"state"}, As: "copy", DryRun: true, AllowMissing: true})
		for p := range 3 {
			has(t, plan, "copy", p, "0 to 5")
		}
	})
}

func TestADamagedChunkIsAProblemUntilAVerifiedBackupHasReplacedIt(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3)
		c.create("state", 1, compacted)
		c.write("state", 0, 0, 10)
		c.backup()
		back := c.hide(c.files("/records/"))
		c.allSay(33*time.Second, "cannot use the bucket", "/records/state-")
		back()
		c.flip(c.files("/records/")[0])
		c.fails(&Backup{Action: "verify"}, "its checksum is wrong")
		c.allSay(6*time.Second, "backup 1-00000001 failed its verification")
		c.asked = 1
		c.backup()
		c.asked = 3
		result[jobs.Report](c, &Backup{Action: "verify"})
		time.Sleep(2 * time.Second)
		c.isHealthy(1, 2, 3)
	})
}

func TestAnOutageOfTheBucketLeavesLeadersSpreadAndNoTopicUncovered(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3)
		c.create("orders", 6)
		c.backup()
		time.Sleep(20 * time.Second)
		staySpread := func(seconds int) {
			t.Helper()
			for range seconds {
				time.Sleep(time.Second)
				for _, node := range c.statusAt(1).Nodes {
					if node.Leaders == 0 {
						t.Fatalf("node %d leads nothing:\n%s", node.ID, c.problemsAt(1))
					}
				}
			}
		}
		c.must(os.Rename(c.bucket, c.bucket+"-away"))
		c.Restart(3)
		c.Restart(2)
		c.allSay(50*time.Second, "node 1 cannot use the bucket", "node 2 cannot use the bucket")
		staySpread(1)
		for node := range int32(3) {
			if got := c.statusAt(node + 1).Backup; got.UncoveredCount > 0 || got.CoverageUnknown != (node > 0) {
				t.Errorf("node %d says %+v", node+1, got)
			}
		}
		c.must(os.Rename(c.bucket+"-away", c.bucket))
		staySpread(70)
		c.isHealthy(1, 2, 3)
		if got := c.statusAt(2).Backup; got.Name == "" || got.UncoveredCount > 0 || got.CoverageUnknown {
			t.Errorf("after the outage node 2 says %+v", got)
		}
	})
}
