package backup

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/cmd/commands/topics"
	"github.com/chronik-go/chronik/internal/show"
)

func (c *cluster) restoreTopic(flags Restore, names ...string) *jobs.Report {
	c.t.Helper()
	flags.Topics, flags.Yes = names, true
	return result[jobs.Report](c, &flags)
}

// pauseAround returns the time in the middle of a pause, as commands print it.
func pauseAround() string {
	time.Sleep(time.Second)
	defer time.Sleep(time.Second)
	printed, _, _ := strings.Cut(show.Ago(time.Now()), " (")
	return printed
}

func TestADeletedTopicComesBackWithItsConfigsAndGroups(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := twoChunks(t)
		c.create("plain", 1, optedOut)
		c.fails(&Restore{Topics: []string{"state"}, Yes: true}, "topic state exists")
		c.delete("state")
		c.backup()
		for want, flags := range map[string]*Restore{
			`no topic "other"`:           {Topics: []string{"other"}},
			"no records of topic plain":  {Topics: []string{"plain"}, As: "copy"},
			"cannot be the name":         {Topics: []string{"state"}, As: "__consumer_offsets"},
			"takes one --topic":          {Topics: []string{"state", "plain"}, As: "copy"},
			"goes with --topic":          {From: c.bucket, As: "copy"},
			"is no point in time":        {Topics: []string{"state"}, Until: "noon"},
			"no record of topic state":   {Topics: []string{"state"}, Until: "1999-01-01"},
			`has no backup "1-00000009"`: {Topics: []string{"state"}, Backup: "1-9"},
			"needs --yes":                {Topics: []string{"state"}},
		} {
			c.fails(flags, want)
		}
		has(t, c.restoreTopic(Restore{}, "state"), "state", 0, "0 to 20")
		c.write("state", 0, gap+20, gap+21)
		c.reads("state", 0, 0, gap+21, skipped(20, 20))
		c.isAt("billing", "state", 0, 15)
		if got := c.config("state", "cleanup.policy") + c.config("state", "internal.restore.pending"); got != "compact" {
			t.Errorf("got %q, want a compacted topic that is open", got)
		}
		c.backup()
		says(t, strings.Join(c.restoreTopic(Restore{As: "copy"}, "state").Notes, "\n"), "--backup 1-00000002 restores that one")
	})
}

// A broker.Group takes a commit with another topic id for that of a deleted topic, and begins anew.
func TestRestoredCommitsNameTheNewTopicID(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := twoChunks(t)
		metadata := func(id [16]byte) string { return "chronik/1 15 " + image.TopicID(id).String() + " cluster" }
		listed, err := c.admin.ListTopics(c.ctx, "state")
		c.must(err)
		var offsets kadm.Offsets
		offsets.Add(kadm.Offset{Topic: "state", At: 15, LeaderEpoch: -1, Metadata: metadata(listed["state"].ID)})
		c.must(c.admin.CommitAllOffsets(c.ctx, "billing", offsets))
		c.backup()
		c.delete("state")
		want := metadata(c.restoreTopic(Restore{}, "state").Topics[0].ID)
		restored, err := c.admin.FetchOffsets(c.ctx, "billing")
		c.must(err)
		if got, _ := restored.Lookup("state", 0); got.At != 15 || got.Metadata != want {
			t.Errorf("got %+v, want offset 15 with %q", got, want)
		}
	})
}

func TestAHalfRestoredTopicIsClosedUntilTheRestoreIsRepeated(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := twoChunks(t)
		c.delete("state")
		second := c.files("/records/")[1]
		c.flip(second)
		c.fails(&Restore{Topics: []string{"state"}, Yes: true}, "its checksum is wrong")
		c.Restart()
		_, err := c.admin.AlterTopicConfigsState(c.ctx, []kadm.AlterConfig{{Name: "retention.ms", Value: new("-1")}}, "state")
		c.must(err)
		writer := c.Client(t, kgo.RecordDeliveryTimeout(2*time.Second), kgo.DisableIdempotentWrite())
		if writer.ProduceSync(c.ctx, &kgo.Record{Topic: "state", Key: []byte("k")}).FirstErr() == nil {
			t.Fatal("the topic has taken a record")
		}
		says(t, c.problemsAt(1), "topic state is closed to clients")
		asked := time.Now()
		text, err := c.run(&topics.List{}, false, nil)
		if says(t, text, "being restored"); err != nil || time.Since(asked) > 3*time.Second {
			t.Errorf("got %v after %s, want the list of topics within 3s", err, time.Since(asked))
		}
		for range keptLast + 1 { // which neither take the half topic nor remove its source
			c.backup()
		}
		c.flip(second)
		c.fails(&Restore{Topics: []string{"state"}, Until: "1s", Yes: true}, "same --topic and --backup 1-00000002")
		c.restoreTopic(Restore{}, "state")
		c.reads("state", 0, 0, 20)
		c.isHealthy(1)
	})
}

func TestTheSegmentsOfADeletedTopicStayWhileABackupCoversIt(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1, func(s *config.Config) { s.Remote.Grace, s.Remote.BackupRetention = time.Second, time.Second })
		c.create("covered", 1, tiered, "remote.backup.enable=true")
		c.create("uncovered", 1, tiered, optedOut)
		c.upload("covered", 0, 0, 10)
		c.upload("uncovered", 0, 0, 10)
		written := c.backup()
		c.create("later", 1, tiered, "remote.backup.enable=true")
		if got := c.statusAt(1).Backup.TieredOnly; written.Covered != 2 || !slices.Equal(written.TieredOnly, []string{"uncovered"}) ||
			!slices.Equal(got, []string{"later", "uncovered"}) {
			t.Errorf("the backup says that only tiered storage has %v, and the status says so of %v", written.TieredOnly, got)
		}
		c.upload("covered", 0, 10, 15)
		c.delete("covered")
		c.delete("uncovered")
		time.Sleep(10 * time.Second)
		c.fails(&Restore{Topics: []string{"uncovered"}, Yes: true}, "no longer in the bucket")
		has(t, c.restoreTopic(Restore{As: "back"}, "covered"), "back", 0, "0 to 15")
		for range keptLast {
			c.backup()
		}
		c.until("the segments are removed", func() bool { return len(c.files("/topics/covered-")) == 0 })
		c.reads("back", 0, 0, 15)
	})
}

func TestARestoreUntilATimeEndsInsideABatch(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("plain", 1)
		c.create("tiered", 1, tiered)
		c.backup()
		first := time.Now().Add(-time.Hour)
		var records []*kgo.Record
		for offset := range 10 {
			for _, topic := range []string{"plain", "tiered"} {
				records = append(records, &kgo.Record{
					Topic: topic, Value: fmt.Append(nil, offset), Timestamp: first.Add(time.Duration(offset) * time.Minute),
				})
			}
		}
		c.must(c.client.ProduceSync(c.ctx, records...).FirstErr())
		c.upload("tiered", 0, 10, 11)
		c.backup()
		c.trim("plain", 3) // the newest backup lacks what an older one has
		c.backup()
		c.delete("plain")
		c.delete("tiered")
		report := c.restoreTopic(Restore{Until: first.Add(6 * time.Minute).Format(time.RFC3339Nano)}, "plain", "tiered")
		for topic, reached := range map[string]int64{"plain": 10, "tiered": 11} {
			has(t, report, topic, 0, "0 to 7")
			c.write(topic, 0, gap+reached, gap+reached+1)
			c.reads(topic, 0, 0, gap+reached+1, skipped(7, reached))
		}
	})
}

func TestARestoreUntilATimeDoesNotLoseWhatCompactionHasRemovedSince(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("state", 1, eagerlyCompacted...)
		c.write("state", 0, 0, 5)
		until := pauseAround()
		c.backup()
		c.compactAway("state", "0", []byte("wrong"))
		late := c.backup().Name
		c.fails(&Restore{Topics: []string{"state"}, As: "then", Until: until, Backup: late, Yes: true}, "compaction may have removed")
		has(t, c.restoreTopic(Restore{As: "then", Until: until}, "state"), "then", 0, "0 to 5")
		c.reads("then", 0, 0, 5)
	})
}
