//test:race

package tier_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
)

// tiered runs a test on a topic with 100 records, most of them in the bucket alone.
func tiered(t *testing.T, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.write(100)
		pass(3 * time.Second)
		if local := w.offset(earliestLocal); local < 60 || local > 85 {
			t.Fatalf("the local records start at %d, want the last 20,000 to 30,000 bytes", local)
		}
		test(w)
	})
}

func TestClientsSeeOneLogAlsoAfterARestart(t *testing.T) {
	tiered(t, func(w *world) {
		for range 2 {
			if size, err := w.fetch(20); size == 0 || err != nil {
				w.t.Errorf("a fetch that does not wait got %d bytes, %v, want records from the bucket", size, err)
			}
			for timestamp, want := range map[int64]int64{
				earliest: 0, largest: 99, latestTiered: 98, earliestPending: 99,
				w.timeAt(42).UnixMilli(): 42, w.timeAt(5).UnixMilli() + 1: 6, w.timeAt(97).UnixMilli(): 97,
			} {
				if got := w.offset(timestamp); got != want {
					w.t.Errorf("ListOffsets %d: got %d, want %d", timestamp, got, want)
				}
			}
			w.read(0)
			must(w.t, w.Stop())
			must(w.t, w.Start())
			_ = w.client.Ping(w.t.Context()) // finds its connection closed
			pass(time.Second)
		}
	})
}

func TestRecordsOfAnOpenSegmentAreUploadedAfterTheLag(t *testing.T) {
	tiered(t, func(w *world) {
		pass(lag / 2)
		if got := w.offset(latestTiered); got != 98 {
			w.t.Errorf("uploaded up to %d before the lag is over, want 98", got)
		}
		pass(lag)
		w.write(20)
		pass(3 * time.Second)
		if !slices.ContainsFunc(w.objects(), func(name string) bool { return strings.Contains(name, "099-00000000000000000100-") }) {
			w.t.Errorf("no object has record 99 alone: %v", w.objects())
		}
		w.read(0)
	})
}

func TestAnIdleTopicLeavesTheDiskByItsLocalTime(t *testing.T) {
	tiered(t, func(w *world) {
		must(w.t, w.alter("local.retention.ms", "1000"))
		pass(3 * time.Second)
		if got := w.offset(earliestLocal); got != 100 {
			w.t.Errorf("the local records start at %d, want none", got)
		}
		w.read(0)
		w.write(3)
		w.read(95)
	})
}

func TestWhatExpiresLeavesTheBucketAfterTheGrace(t *testing.T) {
	tiered(t, func(w *world) {
		before := w.objects()
		foreign := before[0][:strings.LastIndex(before[0], "/")] + "/notes.txt"
		must(w.t, w.bucket().Put(w.t.Context(), foreign, bucket.BodyOf([]byte("not ours"))))
		must(w.t, w.alter("retention.bytes", "50000"))
		pass(grace - time.Second)
		start := w.offset(earliest)
		if _, err := w.fetch(start - 1); start < 40 || start > 55 || !errors.Is(err, kerr.OffsetOutOfRange) {
			w.t.Fatalf("the log starts at %d, and before it there is %v", start, err)
		}
		if got := w.objects(); len(got) != len(before)+1 {
			w.t.Errorf("got %d objects within the grace, want %d", len(got), len(before)+1)
		}
		pass(grace + 10*time.Second)
		if got, want := w.objects(), append(before[2*start/9:], foreign); !slices.Equal(got, want) {
			w.t.Errorf("got %v, want %v", got, want)
		}
		w.read(start)

		_, err := w.admin.DeleteTopic(w.t.Context(), topic)
		must(w.t, err)
		pass(3 * grace)
		if got := w.objects(); !slices.Equal(got, []string{foreign}) {
			w.t.Errorf("got %v of a deleted topic, want only what is not ours", got)
		}
	})
}

func TestSwitchingOffNeedsConsentAndDeletesWhatIsRemote(t *testing.T) {
	tiered(t, func(w *world) {
		for want, pairs := range map[string][]string{
			"remote.log.delete.on.disable": {"remote.storage.enable", "false"},
			"cannot be compacted":          {"cleanup.policy", "compact,delete"},
			"must not be more than":        {"retention.bytes", "10000"},
			"nothing leaves the local":     {"remote.log.copy.disable", "true"},
		} {
			if err := w.alter(pairs...); !errors.Is(err, kerr.InvalidConfig) || !strings.Contains(err.Error(), want) {
				w.t.Errorf("%v: got %v, want a refusal with %q", pairs, err, want)
			}
		}
		must(w.t, w.alter("internal.remote.restored", "none")) // which only a restore can set
		must(w.t, w.alter("remote.log.copy.disable", "true", "local.retention.bytes", "-2"))
		local, uploaded := w.offset(earliestLocal), w.objects()
		w.write(50)
		pass(2 * lag)
		if got := w.objects(); !slices.Equal(got, uploaded) || w.offset(earliestLocal) != local {
			w.t.Errorf("got %d objects with uploads stopped, want %d", len(got), len(uploaded))
		}
		w.read(0)

		must(w.t, w.alter("remote.storage.enable", "false", "remote.log.delete.on.disable", "true"))
		pass(3 * grace)
		if start, left := w.offset(earliest), w.objects(); start != local || len(left) > 0 {
			w.t.Errorf("the log starts at %d with %v in the bucket, want at %d with nothing", start, left, local)
		}
		must(w.t, w.alter("remote.storage.enable", "true", "remote.log.copy.disable", "false", "local.retention.bytes", "1"))
		pass(3 * time.Second)
		if got := w.offset(earliestLocal); got < 140 {
			w.t.Errorf("switched on again, the local records start at %d", got)
		}
		w.read(local)
	})
}

func TestABucketThatHangsDelaysOnlyReadersOfOldRecords(t *testing.T) {
	tiered(t, func(w *world) {
		back := make(chan struct{})
		w.trouble.Store(new(func(vfs.Op) error { <-back; return nil }))
		began := time.Now()
		w.write(100)
		w.read(90)
		if took := time.Since(began); took > time.Second {
			w.t.Errorf("writing and reading new records took %v", took)
		}
		if _, err := w.fetch(0); !errors.Is(err, kerr.KafkaStorageError) {
			w.t.Errorf("a fetch of old records got %v, want a storage error and no empty answer", err)
		}
		if _, err := w.list(w.timeAt(30).UnixMilli()); !errors.Is(err, kerr.RequestTimedOut) {
			w.t.Errorf("a search by time got %v, want a time-out", err)
		}
		must(w.t, w.alter("retention.ms", "1"))
		pass(time.Minute)
		if got := w.offset(earliest); got != 99 {
			w.t.Errorf("retention has moved the start to %d, want the end of the uploads, 99", got)
		}
		must(w.t, w.alter("retention.ms", "-1"))
		close(back)
		pass(3 * time.Second)
		if got := w.offset(earliestLocal); got < 160 {
			w.t.Errorf("with the bucket back the local records start at %d", got)
		}
		w.read(99)
	})
}

func TestCrashesOfBothActorsCostNothing(t *testing.T) {
	tiered(t, func(w *world) {
		crashes := []kit.Fault{
			{Path: "broker/tier", Message: "tier.ended"}, {Path: "broker/tier", Message: "tier.ownershipChecked"},
			{Path: "broker/tier", Message: "tier.tick"}, {Path: "broker/recall", Message: "remotefetch.ended"},
			{Path: "broker/recall", Message: "*RemoteFetch"},
		}
		for _, point := range []kit.Point{kit.Before, kit.Middle, kit.After} {
			for _, crash := range crashes {
				crash.Point = point
				id, err := w.Faults.Add(crash)
				must(w.t, err)
				from := w.written
				w.write(50)
				pass(15 * time.Second)
				w.read(from)
				if status := w.Faults.List()[0]; status.Strikes == 0 && point != kit.Middle {
					w.t.Errorf("%v has not struck", crash)
				}
				w.Faults.Remove(id)
			}
		}
		pass(3 * grace)
		w.read(0)
		objects := w.objects()
		for i := 2; i < len(objects); i += 2 { // each begins where the one before ends: no orphan is left
			before, this := objects[i-2], objects[i]
			at := strings.LastIndex(this, "/") + 1
			if before[at+21:at+41] != this[at:at+20] {
				w.t.Errorf("%s follows %s", this, before)
			}
		}
	})
}

func TestShareConsumersGetOldRecords(t *testing.T) {
	tiered(t, func(w *world) {
		req := kmsg.NewPtrIncrementalAlterConfigsRequest()
		since := "by_duration:PT23H59M32.5S" // record 30 is that old
		req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "queue",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "share.auto.offset.reset", Value: &since}},
		}}
		answer, err := req.RequestWith(w.t.Context(), w.client)
		must(w.t, errors.Join(err, kerr.ErrorForCode(answer.Resources[0].ErrorCode)))
		shareConsumer := w.newClient(kgo.ShareGroup("queue"), kgo.ConsumeTopics(topic))
		ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
		defer cancel()
		var got []int64
		for len(got) == 0 || got[len(got)-1] < 99 {
			fetches := shareConsumer.PollFetches(ctx)
			must(w.t, fetches.Err())
			for record := range fetches.RecordsAll() {
				if got = append(got, record.Offset); !bytes.Equal(record.Value, valueAt(record.Offset)) {
					w.t.Fatalf("record %d has changed", record.Offset)
				}
			}
		}
		if got[0] < 30 || got[0] > 50 || int64(len(got)) != 100-got[0] {
			w.t.Errorf("got %v, want all from about 30 on", got)
		}
	})
}

func TestDeleteRecordsReachesIntoTheBucket(t *testing.T) {
	tiered(t, func(w *world) {
		var offsets kadm.Offsets
		offsets.AddOffset(topic, 0, 13, -1)
		_, err := w.admin.DeleteRecords(w.t.Context(), offsets)
		must(w.t, err)
		if start, oldest := w.offset(earliest), w.offset(0); start != 13 || oldest != 13 {
			w.t.Errorf("the log starts at %d, and its oldest record is %d, want 13", start, oldest)
		}
		w.read(13)
	})
}

func TestRecordsWithOldTimestampsDoNotBecomeAnObjectEach(t *testing.T) {
	tiered(t, func(w *world) {
		must(w.t, w.alter("local.retention.ms", "1000", "internal.segment.bytes", "1000000"))
		pass(3 * time.Second)
		before := len(w.objects())
		for range 40 {
			w.write(1)
			pass(300 * time.Millisecond)
		}
		pass(3 * time.Second)
		if got := len(w.objects()) - before; got != 2 || w.offset(earliestLocal) != w.written {
			w.t.Errorf("got %d more objects, want a segment with its index once the producer pauses", got)
		}
	})
}

func TestABucketThatAllowsNoRemovalStillTakesUploads(t *testing.T) {
	tiered(t, func(w *world) {
		w.write(1000)
		w.trouble.Store(new(func(op vfs.Op) error {
			if op.Kind == vfs.OpRemove && !strings.HasSuffix(op.Name, ".part") {
				return syscall.EACCES
			}
			return nil
		}))
		pass(3 * time.Second)
		must(w.t, w.alter("retention.bytes", "50000"))
		pass(3 * grace)
		w.write(50)
		pass(3 * time.Second)
		if got := w.offset(latestTiered); got < w.written-10 || len(w.objects()) < 2*acquiredAtOnce {
			w.t.Errorf("uploaded up to %d of %d, %d objects", got, w.written, len(w.objects()))
		}
		w.trouble.Store(nil)
		pass(3 * grace)
		if got := len(w.objects()); got > 16 {
			w.t.Errorf("%d objects are left, want those of 50,000 bytes", got)
		}
	})
}

// acquiredAtOnce is how many objects one task removes.
const acquiredAtOnce = 100

func TestEvictedFilesGoAtOnceOnAQuietNode(t *testing.T) {
	tiered(t, func(w *world) {
		w.write(100)
		pass(5 * time.Second)
		names, err := w.Disk.List("/data/topics/" + topic + "-0")
		must(w.t, err)
		if logs := slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, ".log") }); len(logs) > 4 {
			w.t.Errorf("got %d segments on the disk, want those of local retention", len(logs))
		}
	})
}
