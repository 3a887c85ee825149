package backup

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/storage/archive"
)

// afterGrace is long enough for a cluster with shortGrace to remove all that it may.
const afterGrace = 10 * time.Second

func shortGrace(s *config.Config) { s.Remote.Grace = time.Second }

// keepsBackupsFor retains the newest backup, and the last one of a topic or a day for some time.
func keepsBackupsFor(age time.Duration) func(*config.Config) {
	return func(s *config.Config) { s.Remote.BackupKeepLast, s.Remote.BackupRetention = 1, age }
}

func (c *cluster) hasSegments(topic string, want ...int64) {
	c.t.Helper()
	var got []int64
	for _, path := range c.files("/topics/" + topic + "-") {
		if id, suffix, _ := archive.Parse(path); suffix == archive.SuffixLog {
			got = append(got, int64(id.Base))
		}
	}
	if !slices.Equal(got, want) {
		c.t.Errorf("%s has the segments at %v, want %v", topic, got, want)
	}
}

func TestACoveredTieredTopicIsRestorableAsLongAsItsBackupIsKept(t *testing.T) {
	for name, remove := range map[string]func(*cluster){
		"deletion":      func(c *cluster) { c.delete("orders") },
		"DeleteRecords": func(c *cluster) { c.trim("orders", 20) },
		"retention":     func(c *cluster) { c.set("orders", "retention.ms", "1") },
		"end of tiering": func(c *cluster) {
			c.set("orders", "remote.log.delete.on.disable", "true")
			c.set("orders", "remote.storage.enable", "false")
		},
	} {
		for _, whole := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " cluster=", whole), func(t *testing.T) {
				virtual(t, func(t *testing.T) {
					c := start(t, t.TempDir(), 1, shortGrace)
					c.create("orders", 1, tiered, "local.retention.ms=1")
					c.upload("orders", 0, 0, 10)
					c.upload("orders", 0, 10, 20)
					written := c.backup()
					if written.Covered != 1 || len(written.TieredOnly) > 0 {
						t.Fatalf("got %+v, want a covered topic", written.Summary)
					}
					remove(c)
					time.Sleep(afterGrace)
					c.backup()
					c.Restart()
					time.Sleep(afterGrace)
					if whole {
						c.Kill()
						c = start(t, c.bucket, 1)
						has(t, result[jobs.Report](c, &Restore{From: c.bucket, Backup: written.Name, Yes: true}), "orders", 0, "0 to 20")
						c.reads("orders", 0, 0, 20)
						return
					}
					has(t, c.restoreTopic(Restore{As: "copy", Backup: written.Name}, "orders"), "copy", 0, "0 to 20")
					c.reads("copy", 0, 0, 20)
					for range keptLast {
						c.backup()
					}
					if name == "DeleteRecords" || name == "retention" { // Otherwise it is the last backup of the topic.
						time.Sleep(afterGrace)
						c.hasSegments("orders")
					}
				})
			})
		}
	}
}

func TestSegmentsThatNoBackupHasAreRemovedAndHinderNoRestore(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1, shortGrace)
		c.create("orders", 1, tiered)
		c.upload("orders", 0, 0, 10)
		first := c.backup().Name
		c.upload("orders", 0, 10, 20)
		c.backup()
		c.upload("orders", 0, 20, 30)
		c.upload("orders", 0, 30, 40)
		c.trim("orders", 30)
		time.Sleep(afterGrace)
		c.hasSegments("orders", 0, 10, 30)
		const want = "0 to 40 without 20-29"
		has(t, result[jobs.Report](c, &Backup{Action: "verify"}), "orders", 0, want)
		has(t, c.restoreTopic(Restore{As: "older", Backup: first}, "orders"), "older", 0, want)
		has(t, c.restoreTopic(Restore{As: "newest"}, "orders"), "newest", 0, want)
		c.Kill()
		c = start(t, c.bucket, 1)
		has(t, c.restore(), "orders", 0, want)
		c.reads("orders", 0, 0, 40, jobs.Range{Start: 20, End: 30})
	})
}

func TestTheDeletionOfATopicDoesNotDelayTheErasureOfItsTrimmedRecords(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1, shortGrace, func(s *config.Config) { s.Remote.BackupKeepLast = 2 })
		c.create("orders", 1, tiered)
		c.upload("orders", 0, 0, 10)
		c.upload("orders", 0, 10, 20)
		c.backup()
		c.trim("orders", 10)
		c.backup()
		c.delete("orders")
		time.Sleep(afterGrace)
		c.hasSegments("orders", 0, 10)
		c.backup()
		time.Sleep(afterGrace)
		c.hasSegments("orders", 10)
	})
}

func TestABackupWithoutASegmentThatItKeepsFailsItsVerification(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("orders", 1, tiered, "retention.bytes=1000000")
		c.upload("orders", 0, 0, 10)
		c.upload("orders", 0, 10, 20)
		name := c.backup().Name
		c.trim("orders", 10)
		c.hide(c.segment(0, ""))
		c.fails(&Backup{Action: "verify", Backup: name}, "offsets 0-9")
		c.Kill()
		start(t, c.bucket, 1).fails(&Restore{From: c.bucket, Yes: true}, "offsets 0-9")
	})
}

func TestNoSegmentIsRemovedWhileABackupCannotBeRead(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1, shortGrace)
		c.create("orders", 1, tiered)
		c.upload("orders", 0, 0, 10)
		name := c.backup().Name
		c.damage(name)
		c.Restart()
		c.trim("orders", 10)
		time.Sleep(afterGrace)
		c.upload("orders", 0, 10, 20)
		c.hasSegments("orders", 0, 10)
		const problem = "cannot remove expired segments"
		says(t, c.problemsAt(1), problem, name)
		c.must(os.Remove(c.files("/backups/" + name)[0]))
		time.Sleep(afterGrace)
		if got := c.problemsAt(1); strings.Contains(got, problem) {
			t.Errorf("got %q without the damaged backup", got)
		}
		c.hasSegments("orders", 10)
	})
}

func TestTheBackupsOfALostClusterKeepTheirSegmentsForTheRetention(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1)
		old.create("orders", 1, tiered)
		old.upload("orders", 0, 0, 10)
		name := old.backup().Name
		old.Kill()
		c := start(t, old.bucket, 1, shortGrace, keepsBackupsFor(time.Minute))
		c.restore()
		c.trim("orders", gap+10)
		c.backup()
		time.Sleep(afterGrace)
		has(t, c.restoreTopic(Restore{As: "copy", Backup: name}, "orders"), "copy", 0, "0 to 10")
		time.Sleep(time.Minute)
		c.hasSegments("orders")
	})
}

func TestTheSegmentsOfOlderBackupsDoNotMakeATopicTieredAgain(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1, shortGrace)
		c.create("orders", 1, tiered, "retention.ms=3600000")
		c.upload("orders", 0, 0, 10)
		c.backup()
		c.set("orders", "remote.log.delete.on.disable", "true")
		c.set("orders", "remote.storage.enable", "false")
		time.Sleep(afterGrace)
		c.backup()
		c.Kill()
		c = start(t, c.bucket, 1)
		c.restore()
		got := c.config("orders", "remote.storage.enable") + " " + c.config("orders", "retention.ms")
		if got != "false 3600000" {
			t.Errorf("got tiering and retention %q, want those of the backup", got)
		}
	})
}

func TestOnlyATopicThatIsBackedUpInFullInsistsOnLaterSegments(t *testing.T) {
	for _, full := range []bool{false, true} {
		for _, older := range []bool{false, true} {
			t.Run(fmt.Sprint("full=", full, " older=", older), func(t *testing.T) {
				virtual(t, func(t *testing.T) {
					c := start(t, t.TempDir(), 1, onlyCompacted)
					if c.create("orders", 1, tiered); full {
						c.set("orders", "remote.backup.enable", "true")
					}
					c.upload("orders", 0, 0, 10)
					restore, first := &Restore{From: c.bucket, Yes: true}, c.backup().Name
					for from := int64(10); from < 40; from += 10 {
						c.upload("orders", 0, from, from+10)
					}
					if older {
						restore.Backup = first
						c.backup()
					}
					c.Kill()
					c.hide(c.segment(20, ""))
					if c = start(t, c.bucket, 1); full {
						c.fails(restore, "offsets 20-29")
					} else {
						has(t, result[jobs.Report](c, restore), "orders", 0, "0 to 40 without 20-29")
					}
				})
			})
		}
	}
}
