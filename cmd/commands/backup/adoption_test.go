//test:race

package backup

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/internal/backoff"
)

func TestARestoredClusterRemovesOnlyTheSegmentsThatItHasAdopted(t *testing.T) {
	for name, listed := range map[string]bool{"with a list": true, "restored by a version without lists": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { removesOnlyAdoptedSegments(t, listed) })
		})
	}
}

func removesOnlyAdoptedSegments(t *testing.T, listed bool) {
	old := start(t, t.TempDir(), 1)
	old.create("events", 1, tiered, optedOut)
	for n := range int64(7) {
		old.upload("events", 0, n, n+1)
	}
	old.backup()
	old.create("late", 1, tiered)
	old.upload("late", 0, 0, 1)
	old.Kill(1)
	objects, aside := old.files("/topics/"), t.TempDir() // The index of segment n is at 2n, and its log follows.
	late := slices.Concat(objects[6:8], objects[14:])
	old.must(os.Remove(objects[2]), os.Truncate(objects[11], 10))
	for _, name := range late {
		old.must(os.Rename(name, filepath.Join(aside, filepath.Base(name))))
	}

	c := start(t, old.bucket, 1, func(s *config.Config) { s.Remote.Grace = time.Second })
	result[jobs.Report](c, &Restore{From: c.bucket, Yes: true, AllowMissing: true})
	c.reads("events", 0, 0, 7, jobs.Range{Start: 1, End: 2}, jobs.Range{Start: 3, End: 4}, jobs.Range{Start: 5, End: 6})
	c.Kill(1)
	for _, name := range late {
		c.must(os.Rename(filepath.Join(aside, filepath.Base(name)), name))
	}
	if !listed {
		c.must(os.Remove(c.files("/adopted-")[0]))
	}
	c.Restart(1)
	wantLeft := func(after string, parts ...[]string) {
		t.Helper()
		c.must(backoff.Sleep(c.ctx, 8*time.Second))
		got := slices.DeleteFunc(c.files("/topics/"), func(name string) bool {
			return filepath.Ext(name) == ".list" || strings.Contains(filepath.Base(name), "-2-") // the skipped offsets
		})
		if want := slices.Concat(parts...); !slices.Equal(got, want) {
			t.Fatalf("after %s the bucket has %v, want %v", after, got, want)
		}
	}
	wantLeft("the restore", objects[:2], objects[3:])

	var offsets kadm.Offsets
	offsets.AddOffset("events", 0, 6, -1)
	_, err := c.admin.DeleteRecords(c.ctx, offsets)
	c.must(err)
	wantLeft("DeleteRecords", objects[3:4], objects[6:8], objects[10:])

	_, err = c.admin.DeleteTopic(c.ctx, "events")
	c.must(err)
	c.Kill(1)
	c.must(os.RemoveAll(filepath.Dir(c.files("/backups/")[0]))) // No backup needs the topic any more.
	c.Restart(1)
	wantLeft("the deletion of the topic", objects[3:4], objects[6:8], objects[10:12], objects[14:])
}
