package report

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/storage/vfs"
)

func TestSetAsideFoldersAreNamedAfterTheDeadline(t *testing.T) {
	disk, now := vfs.NewMem(), time.Now()
	for _, dir := range []string{".removed-a", ".salvaged-b", "topics/c-0.1-stray", "topics/.removed-0", "wal"} {
		if err := disk.MkdirAll("/d/" + dir); err != nil {
			t.Fatal(err)
		}
	}
	r := &Reporter{Sources: Sources{Now: func() time.Time { return now }}}
	for alarms, want := range []string{"", "/d/.removed-a, /d/.salvaged-b, /d/topics/c-0.1-stray"} {
		r.FindKeptFolders(disk, time.Hour, []string{"/d/topics"}, []string{"/d"})
		if got := *r.keptFolders.Load(); got != want || len(r.keptFolderAlarms()) != alarms {
			t.Errorf("got %q and the alarms %v, want %q", got, r.keptFolderAlarms(), want)
		}
		now = now.Add(2 * time.Hour)
	}
}
