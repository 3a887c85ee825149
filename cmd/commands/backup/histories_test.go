package backup

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
)

// segment returns the files of the tiered segment that begins at an offset.
func (c *cluster) segment(base int64, suffix string) (paths []string) {
	for _, path := range c.files(fmt.Sprintf("/%020d-", base)) {
		if !strings.Contains(path, "/records/") && strings.HasSuffix(path, suffix) {
			paths = append(paths, path)
		}
	}
	if len(paths) == 0 {
		c.t.Fatalf("no segment at %d in %v", base, c.files(""))
	}
	return paths
}

// hide removes files, and returns a function that puts them back.
func (c *cluster) hide(paths []string) func() {
	held := map[string][]byte{}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		c.must(err, os.Remove(path))
		held[path] = data
	}
	return func() {
		for path, data := range held {
			c.must(os.WriteFile(path, data, 0o600))
		}
	}
}

func TestAHalfRestoredCopyIsNotTakenForTheTopic(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("orders", 1, tiered)
		c.upload("orders", 0, 0, 10)
		c.upload("orders", 0, 10, 20)
		c.backup()
		c.delete("orders")
		second := c.segment(10, ".log")[0]
		c.flip(second)
		c.fails(&Restore{Topics: []string{"orders"}, Yes: true}, "or delete")
		time.Sleep(5 * time.Second)
		c.flip(second)
		c.delete("orders")
		report := c.restoreTopic(Restore{}, "orders")
		has(t, report, "orders", 0, "0 to 20")
	})
}

func TestARepeatedRestoreSkipsNoSegment(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("orders", 1, tiered)
		c.backup()
		for at := int64(0); at < 40; at += 10 {
			c.upload("orders", 0, at, at+10)
		}
		back, last := c.hide(c.segment(10, ".index")), c.segment(30, ".log")[0]
		c.flip(last)
		c.fails(&Restore{Topics: []string{"orders"}, As: "copy", Yes: true}, "offsets 30-39")
		c.fails(&Restore{Topics: []string{"orders"}, As: "copy", Newest: true, Yes: true}, "Put the objects back")
		back()
		c.flip(last)
		c.restoreTopic(Restore{As: "copy"}, "orders")
		c.reads("copy", 0, 0, 40)
	})
}

func TestALateSegmentDoesNotReplaceBackedUpRecords(t *testing.T) {
	for _, whole := range []bool{false, true} {
		t.Run(fmt.Sprint("cluster=", whole), func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				a := start(t, t.TempDir(), 1)
				a.create("orders", 1, tiered)
				a.upload("orders", 0, 0, 10)
				a.backup()
				a.must(a.client.ProduceSync(a.ctx, &kgo.Record{Topic: "orders", Value: []byte("of the lost cluster")}).FirstErr())
				time.Sleep(5 * time.Second)
				a.Kill()
				arrive := a.hide(a.segment(10, ""))
				b := start(t, a.bucket, 1, func(s *config.Config) { s.Remote.Lag = time.Hour })
				has(t, b.restore(), "orders", 0, "0 to 10")
				arrive()
				b.write("orders", 0, gap+10, gap+15)
				b.backup()
				result[jobs.Report](b, &Backup{Action: "verify"})
				if !whole {
					has(t, b.restoreTopic(Restore{As: "copy"}, "orders"), "copy", 0, fmt.Sprint("0 to ", gap+15))
					b.reads("copy", 0, 0, gap+15, skipped(10, 10))
					return
				}
				b.Kill()
				c := start(t, a.bucket, 1)
				has(t, c.restore(), "orders", 0, fmt.Sprint("0 to ", gap+15))
				c.reads("orders", 0, 0, gap+15, skipped(10, 10))
			})
		})
	}
}

func TestARestoreUntilATimeUndoesDeleteRecords(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("orders", 2)
		c.write("orders", 0, 0, 100)
		c.write("orders", 1, 0, 1)
		c.backup()
		before := pauseAround()
		c.trim("orders", 100)
		c.backup()
		report := c.restoreTopic(Restore{As: "then", Until: before}, "orders")
		has(t, report, "then", 0, "0 to 100")
	})
}

func TestACoveredTopicWithoutItsSegmentsIsRefused(t *testing.T) {
	virtual(t, func(t *testing.T) {
		a := start(t, t.TempDir(), 1)
		a.create("orders", 1, tiered, "retention.ms=-1")
		a.upload("orders", 0, 0, 10)
		a.backup()
		a.Kill()
		a.hide(a.segment(0, ""))
		b := start(t, a.bucket, 1)
		b.fails(&Backup{Action: "verify"}, "no longer in the bucket")
		b.fails(&Restore{From: a.bucket, Yes: true}, "--allow-missing")
	})
}

func TestAChunkBetweenSegmentsComesBack(t *testing.T) {
	virtual(t, func(t *testing.T) {
		a := start(t, t.TempDir(), 1)
		a.create("orders", 1, tiered)
		a.upload("orders", 0, 0, 10)
		a.set("orders", "remote.log.copy.disable", "true")
		a.write("orders", 0, 10, 20)
		a.backup()
		a.set("orders", "remote.log.copy.disable", "false")
		time.Sleep(5 * time.Second)
		a.upload("orders", 0, 20, 30)
		a.Kill()
		a.hide(a.segment(10, ""))
		b := start(t, a.bucket, 1)
		result[jobs.Report](b, &Backup{Action: "verify"})
		has(t, b.restore(), "orders", 0, "0 to 30")
		b.reads("orders", 0, 0, 30)
		b.backup()
		b.Kill()
		c := start(t, a.bucket, 1)
		c.restore()
		c.reads("orders", 0, 0, 30)
	})
}

func TestAnIncompleteBackupIsRefusedAndTheLastCompleteOneStays(t *testing.T) {
	virtual(t, func(t *testing.T) {
		a := start(t, t.TempDir(), 3)
		a.create("input", 1)
		_, err := a.admin.CreateTopic(a.ctx, 3, 1, nil, "state")
		a.must(err)
		step := func(from, to int64) {
			a.write("input", 0, from, to)
			for p := range int32(3) {
				a.write("state", p, from, to)
			}
			a.commit("app", "input", 0, to)
		}
		step(0, 5)
		a.backup()
		step(5, 10)
		a.Kill(2)
		time.Sleep(15 * time.Second)
		for range keptLast + 1 {
			a.fails(&Backup{}, "is not complete")
		}
		a.Kill(1, 3)
		b := start(t, a.bucket, 1)
		b.fails(&Restore{From: a.bucket, Yes: true}, "groups may be ahead")
		result[jobs.Report](b, &Restore{From: a.bucket, Backup: "1-1", Yes: true})
		b.isAt("app", "input", 0, 5)
	})
}

func TestABackupNamesAnOpenTransaction(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("orders", 1)
		w := c.Client(t, kgo.TransactionalID("writer"), kgo.TransactionTimeout(10*time.Minute))
		c.must(w.BeginTransaction(), w.ProduceSync(c.ctx, &kgo.Record{Topic: "orders"}).FirstErr())
		c.write("orders", 0, 1, 100)
		text, err := c.run(&Backup{}, false, nil)
		c.must(err)
		says(t, text, "Open transactions are not in the backup", "in 1 partition, such as orders-0")
	})
}

func TestAllNodesCoverTheTopicsThatOneFileNames(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3, func(s *config.Config) {
			if s.NodeID == 3 {
				s.Remote.BackupTopics = "all"
			}
		})
		c.create("orders", 1)
		c.write("orders", 0, 0, 1)
		c.backup()
		if len(c.files("/records/orders-")) == 0 {
			t.Error("the backup of node 1 lacks the records")
		}
	})
}

func TestATruncatedChunkOfAnInterruptedBackupIsReplaced(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := twoChunks(t)
		c.must(os.Remove(c.files("/backups/1-00000002")[0]), os.Truncate(c.files("/records/")[1], 9))
		c.backup()
		has(t, result[jobs.Report](c, &Backup{Action: "verify"}), "state", 0, "0 to 20")
	})
}

func TestAnIncompleteBackupIsRepeatedSoon(t *testing.T) {
	for _, copies := range []int16{1, 3} {
		t.Run(fmt.Sprint(copies), func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				c := start(t, t.TempDir(), 3, func(s *config.Config) { s.Remote.BackupInterval = 5 * time.Minute })
				_, err := c.admin.CreateTopic(c.ctx, 6, copies, nil, "orders")
				c.must(err)
				for node := range int32(3) {
					time.Sleep(5 * time.Second)
					c.Kill(node + 1)
					time.Sleep(10 * time.Second)
					c.Restart(node + 1)
					time.Sleep(35 * time.Second)
					c.isHealthy(1)
				}
			})
		})
	}
}

func TestAFormerlyTieredTopicStaysCompacted(t *testing.T) {
	virtual(t, func(t *testing.T) {
		a := start(t, t.TempDir(), 1)
		a.create("state", 1, tiered)
		a.upload("state", 0, 0, 10)
		a.set("state", "remote.log.delete.on.disable", "true")
		a.set("state", "remote.storage.enable", "false")
		a.set("state", "cleanup.policy", "compact")
		time.Sleep(5 * time.Second)
		a.backup()
		a.Kill()
		b := start(t, a.bucket, 1)
		b.restore()
		if got := b.config("state", "cleanup.policy"); got != "compact" {
			t.Errorf("got cleanup.policy=%s", got)
		}
	})
}

func TestABackupGetsNoRecordsOfALaterCluster(t *testing.T) {
	virtual(t, func(t *testing.T) {
		a := start(t, t.TempDir(), 1, func(s *config.Config) { s.Remote.Lag = time.Hour })
		a.create("orders", 1, tiered)
		a.write("orders", 0, 0, 10)
		first := a.backup()
		a.write("orders", 0, 10, 20)
		second := a.backup()
		a.Kill()
		b := start(t, a.bucket, 1)
		result[jobs.Report](b, &Restore{From: a.bucket, Backup: first.Name, Yes: true})
		b.must(b.client.ProduceSync(b.ctx, &kgo.Record{Topic: "orders", Value: []byte("of the successor")}).FirstErr())
		time.Sleep(5 * time.Second)
		has(t, b.restoreTopic(Restore{As: "copy", Backup: second.Name}, "orders"), "copy", 0, "0 to 20")
		b.reads("copy", 0, 0, 20)
	})
}
