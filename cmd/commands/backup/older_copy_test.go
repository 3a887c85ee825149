package backup

import (
	"os"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
)

// forkAt uploads ten records, copies the data directory, and uploads ten more. It returns the setting with
// which a node starts on the copy.
func forkAt(t *testing.T) (original *cluster, onCopy func(*config.Config)) {
	first, copied := t.TempDir()+"/data", t.TempDir()+"/data"
	in := func(dir string) func(*config.Config) { return func(s *config.Config) { s.DataDir = dir } }
	c := start(t, t.TempDir(), 1, in(first))
	c.create("orders", 1, tiered, "local.retention.ms=1")
	c.upload("orders", 0, 0, 10)
	c.Kill()
	c.must(os.CopyFS(copied, os.DirFS(first)))
	c = start(t, c.bucket, 1, in(first))
	c.upload("orders", 0, 10, 20)
	return c, in(copied)
}

func TestARestoreTakesNoRecordsThatHaveReplacedThoseOfItsBackup(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c, onCopy := forkAt(t)
		written := c.backup()
		c.Kill()
		time.Sleep(time.Second)
		c = start(t, c.bucket, 1, onCopy)
		c.upload("orders", 0, 10, 20)
		c.fails(&Restore{Topics: []string{"orders"}, As: "copy", Backup: written.Name, Yes: true}, "has newer records than the backup")
	})
}

func TestACloneRemovesNoOrphansBeforeItsOriginalCanRefuseIt(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c, onCopy := forkAt(t)
		c.backup()
		clone := start(t, c.bucket, 1, onCopy)
		clone.upload("orders", 0, 10, 11) // It takes the newer segment for an abandoned one.
		clone.fails(&Backup{Action: "orphans", Remove: true, Yes: true}, "is used by an earlier process")
		c.reads("orders", 0, 0, 20)
	})
}
