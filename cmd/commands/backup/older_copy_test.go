package backup

import (
	"os"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
)

// forkAt uploads ten records, copies the data directory, and starts on the original again. It returns the
// setting with which a node starts on the copy.
func forkAt(t *testing.T) (original *cluster, onCopy func(*config.Config)) {
	first, copied := t.TempDir()+"/data", t.TempDir()+"/data"
	in := func(dir string) func(*config.Config) { return func(s *config.Config) { s.DataDir = dir } }
	c := start(t, t.TempDir(), 1, in(first))
	c.create("orders", 1, tiered, "local.retention.ms=1")
	c.upload("orders", 0, 0, 10)
	c.Kill()
	c.must(os.CopyFS(copied, os.DirFS(first)))
	return start(t, c.bucket, 1, in(first)), in(copied)
}

// goBack starts on the copy, and uploads five other records from offset 10 on.
func (c *cluster) goBack(onCopy func(*config.Config)) *cluster {
	c.Kill()
	time.Sleep(time.Second)
	c = start(c.t, c.bucket, 1, onCopy)
	for range 4 {
		c.must(c.client.ProduceSync(c.ctx, &kgo.Record{Topic: "orders", Value: []byte("replacement")}).FirstErr())
	}
	c.upload("orders", 0, 14, 15)
	return c
}

func TestABackupKeepsItsSegmentsWhenTheClusterGoesBack(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c, onCopy := forkAt(t)
		c.upload("orders", 0, 10, 20)
		written := c.backup()
		c = c.goBack(onCopy)
		c.restoreTopic(Restore{As: "copy", Backup: written.Name}, "orders")
		c.reads("copy", 0, 0, 20)
		c.Kill()

		c = start(t, c.bucket, 1)
		result[jobs.Report](c, &Restore{From: c.bucket, Backup: written.Name, Yes: true})
		c.reads("orders", 0, 0, 20)
		c.upload("orders", 0, gap+20, gap+30)
		c.backup()
		c.restoreTopic(Restore{As: "second"}, "orders")
		c.reads("second", 0, 0, gap+30, skipped(20, 20))
	})
}

func TestABackupWhoseSegmentsWereRemovedAsOrphansTakesNoOthers(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c, onCopy := forkAt(t)
		c.upload("orders", 0, 10, 15)
		written := c.backup()
		c = c.goBack(onCopy)
		c.backup()
		c.acknowledge() // that the files are copies
		result[jobs.Orphans](c, &Backup{Action: "orphans", Remove: true, Yes: true})
		c.fails(&Restore{Topics: []string{"orders"}, As: "copy", Backup: written.Name, Yes: true}, "offsets 10-14")
	})
}

func TestAnAcknowledgementEndsAllProblemsOfCopiedFiles(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c, onCopy := forkAt(t)
		c.Kill()
		time.Sleep(time.Second)
		c = start(t, c.bucket, 1, onCopy)
		time.Sleep(10 * time.Second)
		says(t, c.backup().NotPruned, "cluster acknowledge")
		time.Sleep(10 * time.Second)
		says(t, c.problemsAt(1), "deletions are suspended")
		c.acknowledge()
		time.Sleep(10 * time.Second)
		c.isHealthy(1)
	})
}

func TestABackupKeepsItsChunksWhenTheClusterGoesBack(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c, onCopy := forkAt(t)
		c.set("orders", "local.retention.ms", "-2")
		c.set("orders", "remote.backup.enable", "true")
		c.set("orders", "remote.log.copy.disable", "true")
		c.write("orders", 0, 10, 20)
		written := c.backup()
		c = c.goBack(onCopy)
		c.fails(&Backup{Action: "verify"}, "has other records than the chunk")
		says(t, notes(result[jobs.Report](c, &Backup{Action: "verify", Backup: written.Name})), "do not continue it")
		says(t, notes(c.restoreTopic(Restore{As: "copy", Backup: written.Name}, "orders")), "do not continue it")
		c.reads("copy", 0, 0, 20)
		c.Kill()

		c = start(t, c.bucket, 1)
		has(t, result[jobs.Report](c, &Restore{From: c.bucket, Backup: written.Name, Yes: true}), "orders", 0, "0 to 20")
		c.reads("orders", 0, 0, 20)
		c.backup()
		c.restoreTopic(Restore{As: "second"}, "orders")
		c.reads("second", 0, 0, 20)
	})
}

func TestACloneRemovesNoOrphansBeforeItsOriginalCanRefuseIt(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c, onCopy := forkAt(t)
		c.upload("orders", 0, 10, 20)
		c.backup()
		clone := start(t, c.bucket, 1, onCopy)
		clone.upload("orders", 0, 10, 11) // It takes the newer segment for an abandoned one.
		clone.fails(&Backup{Action: "orphans", Remove: true, Yes: true}, "is used by an earlier process")
		c.reads("orders", 0, 0, 20)
	})
}
