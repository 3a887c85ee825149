package backup

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
)

func TestTheLastBackupOfADeletedTopicStaysForTheRetentionAndNoLonger(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1, func(s *config.Config) {
			s.Remote.BackupKeepLast, s.Remote.BackupRetention, s.Remote.Grace = 2, time.Minute, time.Second
		})
		keeps := func(want ...string) {
			t.Helper()
			var got []string
			for _, backup := range c.listed().Backups {
				got = append(got, backup.Name[len(backup.Name)-1:])
			}
			if !slices.Equal(got, want) {
				t.Errorf("got the backups %v, want %v", got, want)
			}
		}
		c.create("recreated", 1)
		c.create("ledger", 1, tiered)
		c.write("recreated", 0, 0, 10)
		c.upload("ledger", 0, 0, 10)
		c.backup()
		c.backup()
		c.delete("recreated")
		c.create("recreated", 1)
		c.backup()
		c.delete("ledger")
		c.Restart()
		for range 4 {
			time.Sleep(10 * time.Second)
			c.backup()
		}
		keeps("7", "6", "3", "2")
		result[jobs.Report](c, &Restore{Topics: []string{"ledger"}, Yes: true})
		result[jobs.Report](c, &Restore{Topics: []string{"recreated"}, As: "before", Backup: "1-2", Yes: true})
		c.reads("ledger", 0, 0, 10)
		c.reads("before", 0, 0, 10)

		old := slices.Concat(c.files("/records/recreated-"), c.files("/topics/ledger-")[:1])
		c.delete("ledger")
		time.Sleep(20 * time.Second)
		c.backup()
		keeps("8", "7")
		time.Sleep(5 * time.Second)
		if left := slices.DeleteFunc(old, func(path string) bool { return !slices.Contains(c.files(""), path) }); len(left) > 0 {
			t.Errorf("got %v after the retention", left)
		}
	})
}

func TestAWeeklyBackupIsRetainedByItsSetting(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1, func(s *config.Config) {
			s.Remote.BackupKeepLast, s.Remote.BackupRetention, s.Remote.BackupKeepWeekly = 1, time.Second, 2
		})
		c.backup()
		last := c.backup()
		c.client.Close()
		c.Kill()
		time.Sleep(7 * 24 * time.Hour)
		c.Restart()
		c.ctx = t.Context()
		c.backup()
		c.backup()
		if got := c.listed().Backups; len(got) != 2 || got[1].Name != last.Name {
			t.Errorf("got %+v, want the newest backup and %s", got, last.Name)
		}
	})
}
