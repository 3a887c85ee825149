package backup

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

// running returns a cluster with a backup of ten records in a tiered and in an ordinary topic.
func running(t *testing.T, more ...func(*config.Config)) (c *cluster, id string) {
	c = start(t, t.TempDir(), 1, more...)
	c.create("orders", 1, tiered)
	c.create("plain", 1)
	c.upload("orders", 0, 0, 10)
	c.write("plain", 0, 0, 10)
	c.commit("billing", "orders", 0, 4)
	return c, c.backup().Cluster
}

// lastingFiles returns the files of the bucket without the heartbeats of its first owner.
func (c *cluster) lastingFiles() []string {
	return slices.DeleteFunc(c.files(""), func(path string) bool { return strings.Contains(path, "/owner-1/") })
}

func TestARestoreIsRefusedWhileTheOwnerWrites(t *testing.T) {
	virtual(t, func(t *testing.T) {
		live, id := running(t)
		next, files := start(t, live.bucket, 1), live.lastingFiles()
		next.fails(&Restore{From: live.bucket, DryRun: true}, "cluster "+id+" still writes")
		next.fails(&Restore{From: live.bucket, BucketOnly: true, Yes: true}, "--bucket-only --take-over --yes")
		next.fails(&Restore{From: live.bucket, Yes: true, Flags: session.Flags{Config: new("my node.toml")}},
			"run: chronik-server restore --from "+live.bucket+" --take-over --yes --config='my node.toml'")
		if got := live.lastingFiles(); !slices.Equal(got, files) || len(live.files("/owner-1/")) > 2 {
			t.Errorf("got the files %v, want %v and two heartbeats", live.files(""), files)
		}
		result[jobs.Report](next, &Restore{From: live.bucket, TakeOver: true, Yes: true})
		next.reads("plain", 0, 0, 10)
		live.fails(&Backup{}, "belongs to another cluster")
	})
}

// Release 0.5.0 writes no heartbeats, and covers no ordinary topics by default.
func TestOneCommandAcceptsWhatABackupOfAnEarlierReleaseLacks(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old, _ := running(t, onlyCompacted)
		old.create("excluded", 1, optedOut)
		old.create("unused", 1)
		old.write("excluded", 0, 0, 1)
		path := old.files("/backups/" + old.backup().Name)[0]
		old.Kill()
		old.hide(old.files("/owner-1/"))
		data, err := encrypted.ReadFile(old.bucket, path)
		old.must(err)
		m, err := manifest.Decode(data)
		old.must(err)
		for i := range m.Settings {
			m.Settings[i].Origin = "default"
		}
		data, err = manifest.Encode(m)
		old.must(err, encrypted.WriteFile(old.bucket, path, data))

		next := start(t, old.bucket, 1)
		next.fails(&Restore{From: old.bucket, Yes: true}, "come back empty: plain. To accept that, run: "+
			"chronik-server restore --from "+old.bucket+" --allow-uncovered --take-over --yes")
		accepting := &Restore{From: old.bucket, AllowUncovered: true, TakeOver: true, Yes: true}
		back := old.hide(old.segment(0, ""))
		next.fails(accepting, "--allow-missing")
		back()
		has(t, result[jobs.Report](next, accepting), "plain", 0, "0 to 0 without 0-9")
	})
}

func TestARehearsalChangesNothingInTheBucket(t *testing.T) {
	virtual(t, func(t *testing.T) {
		live, _ := running(t)
		next, rehearse := start(t, live.bucket, 1), &Restore{From: live.bucket, Rehearse: true, Yes: true}
		files, chunk := live.lastingFiles(), live.files("/records/")[0]
		live.flip(chunk)
		next.fails(rehearse, "is not complete")
		next.fails(&Restore{From: live.bucket, BucketOnly: true, TakeOver: true, Yes: true}, "is not complete")
		live.flip(chunk)
		if report := result[jobs.Report](next, rehearse); report.State != jobs.Rehearsed {
			t.Errorf("got the state %q, want a rehearsal", report.State)
		}
		next.write("orders", 0, gap+10, gap+12)
		next.reads("orders", 0, 0, gap+12, skipped(10, 10))
		next.reads("plain", 0, 0, 10)
		next.isAt("billing", "orders", 0, 4)
		time.Sleep(15 * time.Second)
		if got := live.lastingFiles(); !slices.Equal(got, files) {
			t.Errorf("got the files %v, want %v", got, files)
		}
		live.backup()
		live.Kill()

		result[jobs.Report](next, &Restore{From: live.bucket, BucketOnly: true, Yes: true})
		next.upload("orders", 0, gap+12, gap+14)
		next.backup()
		next.restoreTopic(Restore{As: "copy"}, "orders")
		next.reads("copy", 0, 0, gap+14, skipped(10, 10))
	})
}

func TestAnOutdatedRehearsalDoesNotTakeTheBucketUnasked(t *testing.T) {
	virtual(t, func(t *testing.T) {
		live, _ := running(t)
		next := start(t, live.bucket, 1)
		result[jobs.Report](next, &Restore{From: live.bucket, Rehearse: true, Yes: true})
		next.write("plain", 0, gap+10, gap+30)
		live.write("plain", 0, 10, 11)
		live.create("later", 1)
		name := live.backup().Name
		live.Kill()

		command := &Restore{From: live.bucket, BucketOnly: true, Yes: true}
		next.fails(command, "backup "+name+" has records that this cluster lacks, of later, plain.")
		next.fails(command, "--bucket-only --take-over")
		command.TakeOver = true
		result[jobs.Report](next, command)
	})
}

func TestARestoreUntilATimeAfterTheBackupSaysSo(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c, _ := running(t)
		c.write("plain", 0, 10, 12)
		says(t, notes(c.restoreTopic(Restore{As: "copy", Until: pauseAround()}, "plain")), "is older than that time")
	})
}

func TestAClusterTakesItsBucketBack(t *testing.T) {
	for _, interimBackup := range []bool{false, true} {
		t.Run(map[bool]string{false: "without a backup in between", true: "after a backup"}[interimBackup], func(t *testing.T) {
			virtual(t, func(t *testing.T) { takesBucketBack(t, interimBackup) })
		})
	}
}

func takesBucketBack(t *testing.T, interimBackup bool) {
	live, _ := running(t, shortGrace)
	live.upload("orders", 0, 10, 20)
	other := start(t, live.bucket, 1)
	result[jobs.Report](other, &Restore{From: live.bucket, Consistent: true, TakeOver: true, Yes: true})
	other.upload("orders", 0, gap+20, gap+22)
	other.backup()
	live.fails(&Restore{From: live.bucket, BucketOnly: true, Yes: true}, "still writes")
	if other.Kill(); !interimBackup {
		other.hide(other.files("/backups/2-0"))
	}

	result[jobs.Report](live, &Restore{From: live.bucket, BucketOnly: true, Yes: true})
	live.upload("orders", 0, 20, 30)
	live.backup()
	has(t, live.restoreTopic(Restore{As: "copy", DryRun: true}, "orders"), "copy", 0, "0 to 30")
	result[jobs.Orphans](live, &Backup{Action: "orphans", Remove: true, Yes: true})
	has(t, result[jobs.Report](live, &Backup{Action: "verify"}), "orders", 0, "0 to 30")
	live.trim("orders", 20)
	for range keptLast + 1 {
		live.backup()
	}
	live.until("the former segments are removed", func() bool {
		return !slices.ContainsFunc(live.files("/topics/orders-"), func(path string) bool { return strings.Contains(path, "0-1-") })
	})
}

func TestAClusterIsRestoredUntilATime(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old, _ := running(t)
		old.create("deleted", 1)
		old.write("deleted", 0, 0, 3)
		old.commit("billing", "deleted", 0, 2)
		old.backup()
		old.write("plain", 0, 10, 12)
		until := pauseAround()
		old.write("plain", 0, 12, 20)
		old.upload("orders", 0, 10, 20)
		old.commit("billing", "orders", 0, 15)
		old.delete("deleted")
		old.backup()
		old.trim("plain", 20)
		old.backup()
		old.Kill()

		next := start(t, old.bucket, 1)
		report := result[jobs.Report](next, &Restore{From: old.bucket, Until: until, Yes: true})
		next.isAt("billing", "orders", 0, 10)
		next.isAt("billing", "deleted", 0, 2)
		next.upload("orders", 0, gap+20, gap+21)
		next.backup()
		next.Kill()
		third := start(t, old.bucket, 1)
		for report, ends := range map[*jobs.Report][3]int{report: {10, 12, 3}, third.restore(): {gap + 21, gap + 20, gap + 3}} {
			for i, topic := range []string{"orders", "plain", "deleted"} {
				has(t, report, topic, 0, fmt.Sprint("0 to ", ends[i]))
			}
		}
		third.reads("orders", 0, 0, gap+21, skipped(10, 20))
	})
}

func TestARestoreUntilATimeLeavesTheBucketToAnOwnerThatIsBack(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old, id := running(t)
		until := pauseAround()
		old.Kill()
		next := start(t, old.bucket, 1)
		next.SlowDisk(1, 3*time.Second) // The copy outlasts the first heartbeat of the restarted owner.
		var restarting sync.WaitGroup
		defer restarting.Wait()
		restarting.Go(func() {
			for backoff.Sleep(next.ctx, 100*time.Millisecond) == nil {
				listed, err := kmsg.NewPtrMetadataRequest().RequestWith(next.ctx, next.client.Broker(1))
				isPlain := func(topic kmsg.MetadataResponseTopic) bool { return *topic.Topic == "plain" }
				if err == nil && slices.ContainsFunc(listed.Topics, isPlain) { // The copy has begun.
					old.Restart()
					return
				}
			}
		})
		_, err := next.run(&Restore{From: old.bucket, Until: until, Yes: true}, false, nil)
		says(t, fmt.Sprint(err), "cluster "+id+" still writes",
			"run: chronik-server restore --from "+old.bucket+" --bucket-only --take-over --yes")
		old.backup()
		next.reads("plain", 0, 0, 10)
		result[jobs.Report](next, &Restore{From: old.bucket, BucketOnly: true, TakeOver: true, Yes: true})
		next.backup()
	})
}

func TestARestoreUntilATimeIsRefusedIfTheNextBackupLacksATopicsRecords(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old, _ := running(t)
		old.create("again", 1)
		old.write("again", 0, 0, 3)
		before, until := old.backup().Name, pauseAround()
		old.delete("again")
		old.create("again", 1)
		old.trim("plain", 10)
		after := old.backup().Name
		old.Kill()

		next := start(t, old.bucket, 1)
		for _, want := range []string{"again, plain. --backup " + before, "--backup " + after + " --until"} {
			next.fails(&Restore{From: old.bucket, Until: until, Yes: true}, want)
		}
		result[jobs.Report](next, &Restore{From: old.bucket, Until: until, Backup: after, DryRun: true})
		result[jobs.Report](next, &Restore{From: old.bucket, Until: until, Backup: before, Yes: true})
		next.reads("again", 0, 0, 3)
		next.reads("plain", 0, 0, 10)
	})
}

func TestTakingTheBucketAloneDoesNotPassForARestore(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old, _ := running(t)
		old.Kill()
		next := start(t, old.bucket, 1)
		next.fails(&Restore{From: old.bucket, BucketOnly: true, Yes: true}, "this cluster has no topics")
		result[jobs.Report](next, &Restore{From: old.bucket, BucketOnly: true, TakeOver: true, Yes: true})
		next.fails(&Restore{From: old.bucket, Yes: true}, "a restore needs a new cluster")
	})
}
