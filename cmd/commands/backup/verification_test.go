package backup

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

func (c *cluster) listed() *jobs.Listing {
	c.t.Helper()
	return result[jobs.Listing](c, &Backup{List: true})
}

func (c *cluster) metrics() string {
	c.t.Helper()
	_, page, err := c.node().Call(c.ctx, time.Minute, http.MethodGet, "/metrics", nil)
	c.must(err)
	return string(page)
}

func TestAFailedVerificationOutlastsRestartsAndTheLossOfEitherObject(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := twoChunks(t)
		c.flip(c.files("/records/")[1])
		c.fails(&Backup{Action: "verify"}, "its checksum is wrong")
		says(t, c.problemsAt(1), "backup 1-00000002 failed its verification", "state-0, offsets 10-19")
		for _, path := range c.files("/verifications/") {
			c.withHarm(path, func(string) {
				c.Restart()
				time.Sleep(200 * time.Millisecond)
				says(t, c.problemsAt(1), "backup 1-00000002 failed its verification")
			})
		}
		says(t, c.metrics(), "chronik_backup_verification_failed 1", "last_verification_timestamp_seconds 9.466",
			"last_success_timestamp_seconds 9.466")
		c.backup()
		time.Sleep(2 * time.Second)
		c.isHealthy(1)
		says(t, c.metrics(), "chronik_backup_verification_failed 0")
		if all := c.listed().Backups; all[0].Damage != "" || all[1].Damage == "" || all[2].Damage != "" {
			t.Errorf("got %+v, want only the second backup damaged", all)
		}
		result[jobs.Report](c, &Restore{Topics: []string{"state"}, As: "again", Yes: true})
		c.reads("again", 0, 0, 20)

		c.Kill()
		for _, path := range c.files("/verifications/") {
			c.flip(path)
		}
		c.Restart()
		time.Sleep(time.Second)
		says(t, c.problemsAt(1), "the result of the last verification", "cannot be read")
		result[jobs.Report](c, &Backup{Action: "verify"})
		c.isHealthy(1)
	})
}

func TestDamageCountsWhoeverFindsIt(t *testing.T) {
	for name, finder := range map[string]command{
		"the verification of an older backup": &Backup{Action: "verify", Backup: "1-1"},
		"a restore":                           &Restore{Topics: []string{"state"}, As: "again", Yes: true},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				c := twoChunks(t)
				c.flip(c.files("/records/")[0])
				c.fails(finder, "its checksum is wrong")
				c.Restart()
				time.Sleep(time.Second)
				says(t, c.problemsAt(1), "backup 1-00000002 failed its verification")
				c.backup()
				has(t, result[jobs.Report](c, &Backup{Action: "verify"}), "state", 0, "0 to 20")
			})
		})
	}
}

func TestADamagedManifestIsAProblemUntilTheNextBackup(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.damage(c.backup().Name)
		c.fails(&Backup{Action: "verify"}, "is damaged")
		says(t, c.problemsAt(1), "backup 1-00000001", "is damaged")
		c.backup()
		time.Sleep(time.Second)
		c.isHealthy(1)
	})
}

func TestADamagedSegmentIsAProblemUntilAVerificationPasses(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("orders", 1, tiered)
		c.upload("orders", 0, 0, 10)
		c.backup()
		segment := c.files(".log")[0]
		c.flip(segment)
		c.fails(&Backup{Action: "verify"}, "orders-0, offsets 0-9")
		c.backup()
		time.Sleep(time.Second)
		says(t, c.problemsAt(1), "failed their verification: orders-0")
		c.flip(segment)
		result[jobs.Report](c, &Backup{Action: "verify"})
		c.isHealthy(1)
	})
}

func TestARestoredClusterKnowsOfTheDamagedSegmentsThatItAdopts(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("orders", 1, tiered)
		c.upload("orders", 0, 0, 10)
		c.backup()
		segment := c.files(".log")[0]
		c.flip(segment)
		c.fails(&Backup{Action: "verify"}, "orders-0, offsets 0-9")
		c.Kill()
		c = start(t, c.bucket, 1)
		c.restore()
		time.Sleep(2 * time.Second)
		says(t, c.problemsAt(1), "failed their verification: orders-0")
		c.flip(segment)
		result[jobs.Report](c, &Backup{Action: "verify"})
		c.isHealthy(1)
	})
}

func TestNodesFollowTheResultsThatAreStoredAfterTheOldOnesWereLost(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3)
		c.create("state", 1, compacted)
		c.write("state", 0, 0, 10)
		c.backup()
		for c.asked = 3; c.asked > 1; c.asked-- {
			result[jobs.Report](c, &Backup{Action: "verify"})
		}
		for _, path := range c.files("/verifications/") {
			c.must(os.Remove(path))
		}
		c.Kill(1)
		c.Restart(1)
		c.flip(c.files("/records/")[0])
		c.fails(&Backup{Action: "verify"}, "its checksum is wrong")
		c.asked = 2
		c.backup()
		has(t, result[jobs.Report](c, &Backup{Action: "verify"}), "state", 0, "0 to 10")
	})
}

func TestVerificationsThatCannotBeFinishedBackOff(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1, func(s *config.Config) { s.Remote.VerifyInterval = 10 * time.Minute })
		c.backup()
		root := filepath.Dir(filepath.Dir(c.files("/backups/")[0]))
		c.must(os.MkdirAll(root+"/verifications/1-00000001.a/in the way", 0o700))
		c.ctx = t.Context()
		time.Sleep(21 * time.Minute) // They begin after 10, 15 and 25 minutes.
		says(t, c.metrics(), "chronik_backup_verification_failures_total 2", "chronik_backup_verification_failed 1")
	})
}

func TestScheduledVerificationsReadAllObjectsInTurn(t *testing.T) {
	if encrypted.KeyFile() != "" {
		t.Skip("the look at the last byte of a small encrypted chunk finds its damage before its turn")
	}
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3, func(s *config.Config) { s.Remote.VerifyInterval, s.Remote.VerifyBytes = 15*time.Second, 1 })
		c.create("state", 3, compacted)
		for partition := range int32(3) {
			c.write("state", partition, 0, 10)
		}
		c.backup()
		c.flip(c.files("/records/")[2])
		var last time.Time
		next := func() *jobs.Listing {
			for ; ; time.Sleep(time.Second) {
				if listing := c.listed(); listing.Verification != nil && listing.Verification.Time.After(last) {
					if listing.Verification.Time.Sub(last) < 15*time.Second {
						t.Errorf("got verifications at %s and %s", last, listing.Verification.Time)
					}
					last = listing.Verification.Time
					return listing
				}
			}
		}
		for range 2 {
			if got := next(); got.Verification.ReadBytes*3 != got.Verification.TotalBytes || got.Backups[0].Damage != "" {
				t.Fatalf("got %+v, want one intact chunk of three read", got.Verification)
			}
			c.Restart()
		}
		says(t, next().Backups[0].Damage, "state-2")
		c.allSay(2*time.Second, "failed its verification")
		c.backup()
		time.Sleep(2 * time.Second)
		c.isHealthy(1, 2, 3)
		if got := c.statusAt(1).Backup; !got.Verified.Equal(last) || got.Damaged {
			t.Errorf("got %+v, want the verification of %s, and no damage", got, last)
		}
	})
}

func TestOnlyTheControllerClaimsAFolder(t *testing.T) {
	virtual(t, func(t *testing.T) {
		folders := []string{t.TempDir(), t.TempDir(), t.TempDir()}
		c := start(t, folders[0], 3, func(s *config.Config) { s.Remote.URL = folders[s.NodeID-1] })
		claimed := func() (nodes []int32) {
			for c.asked = 1; c.asked <= 3; c.asked++ {
				_, err := c.run(&Backup{}, false, nil)
				if _, missing := os.Stat(folders[c.asked-1] + "/owners"); missing == nil {
					nodes = append(nodes, c.asked)
				} else if err == nil || !strings.Contains(err.Error(), "shared") {
					t.Errorf("node %d: got %v, want that the folder is not shared", c.asked, err)
				}
			}
			return nodes
		}
		first := claimed()
		if len(first) != 1 {
			t.Fatalf("nodes %v have claimed their folders, want one", first)
		}
		time.Sleep(20 * time.Second)
		c.Kill(first[0])
		time.Sleep(10 * time.Second)
		c.Restart(first[0])
		if got := claimed(); len(got) != 1 {
			t.Errorf("nodes %v have claimed their folders under a new controller, want %v", got, first)
		}
	})
}
