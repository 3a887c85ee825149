package backup

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/cmd/commands/topics"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/finished"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

// withLogins gives a single node a second listener, where users log in.
func withLogins(first string) func(*config.Config) {
	return func(s *config.Config) {
		s.Access.FirstUser, s.Bind.Kafka, s.Advertise.Kafka = first, "", ""
		s.Listeners = []config.Listener{
			{Name: "open", Bind: "node-1:9092"}, {Name: "safe", Bind: "node-1:9094", SASL: []string{config.ScramSHA256}},
		}
	}
}

func (c *cluster) logIn(user, password string) error {
	client := c.Client(c.t, kgo.SeedBrokers("node-1:9094"), kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha256Mechanism()))
	defer client.Close()
	return client.Ping(c.ctx)
}

func (c *cluster) alter(kind kmsg.ConfigResourceType, name, key, value string) {
	c.t.Helper()
	r := kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kind, ResourceName: name,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: &value}},
	}}}
	response, err := r.RequestWith(c.ctx, c.client)
	c.must(err)
	c.must(kerr.ErrorForCode(response.Resources[0].ErrorCode))
}

func (c *cluster) hasConfig(kind kmsg.ConfigResourceType, name, key, want string) {
	c.t.Helper()
	r := kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kind, ResourceName: name, ConfigNames: []string{key}},
	}}
	response, err := r.RequestWith(c.ctx, c.client)
	c.must(err)
	if got := response.Resources[0].Configs; len(got) != 1 || got[0].Value == nil || *got[0].Value != want {
		c.t.Errorf("%s %q: got %+v, want %s=%s", kind, name, got, key, want)
	}
}

func (c *cluster) producerID() int64 {
	c.t.Helper()
	id, _, err := c.client.ProducerID(c.ctx)
	c.must(err)
	return id
}

// furnish gives a cluster something of everything that a backup has.
func (c *cluster) furnish() {
	c.t.Helper()
	users, err := c.admin.AlterUserSCRAMs(c.ctx, nil,
		[]kadm.UpsertSCRAM{{User: "ann", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "of ann"}})
	c.must(err, users.Error())
	acls, err := c.admin.CreateACLs(c.ctx, annReads())
	c.must(err)
	c.must(acls[0].Err)
	quotas, err := c.admin.AlterClientQuotas(c.ctx, []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "user", Name: kmsg.StringPtr("ann")}, {Type: "client-id"}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 12345}},
	}})
	c.must(err)
	c.must(quotas[0].Err)
	c.alter(kmsg.ConfigResourceTypeBroker, "", "message.max.bytes", "777777")
	c.alter(kmsg.ConfigResourceTypeGroupConfig, "workers", "share.auto.offset.reset", "earliest")
	c.alter(kmsg.ConfigResourceTypeClientMetrics, "all", "interval.ms", "123000")
	c.useQueues()
	c.finish("orders", 13, finished.Range{Start: 15, End: 17})
}

func annReads() *kadm.ACLBuilder {
	return kadm.NewACLs().Allow("User:ann").AllowHosts("*").Topics("ord").Operations(kadm.OpRead).
		ResourcePatternType(kadm.ACLPatternPrefixed)
}

func (c *cluster) isFurnished() {
	c.t.Helper()
	c.must(c.logIn("ann", "of ann"))
	if acls, err := c.admin.DescribeACLs(c.ctx, annReads()); err != nil || len(acls[0].Described) != 1 {
		c.t.Errorf("got the ACLs %+v, %v, want that of ann", acls, err)
	}
	if quotas, err := c.admin.DescribeClientQuotas(c.ctx, false, nil); err != nil || len(quotas) != 1 ||
		len(quotas[0].Entity) != 2 || quotas[0].Values[0].Value != 12345 {
		c.t.Errorf("got the quotas %+v, %v, want that of ann", quotas, err)
	}
	c.hasConfig(kmsg.ConfigResourceTypeBroker, "", "message.max.bytes", "777777")
	c.hasConfig(kmsg.ConfigResourceTypeGroupConfig, "workers", "share.auto.offset.reset", "earliest")
	c.hasConfig(kmsg.ConfigResourceTypeClientMetrics, "all", "interval.ms", "123000")
	c.hasFinished("13 [{15 17}]")
}

func TestEverythingComesBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 3, func(s *config.Config) {
			s.Access.FirstUser, s.Log.RetentionTime = "admin:the old password", 1000*time.Hour
		}, onlyCompacted)
		old.create("orders", 2, tiered, "segment.ms=77777777", "leader.replication.throttled.replicas=0:3")
		old.create("cache", 1)
		old.upload("orders", 0, 0, 20)
		old.upload("orders", 1, 0, 10)
		old.write("cache", 0, 0, 3)
		var cut kadm.Offsets
		cut.AddOffset("orders", 0, 5, -1)
		deleted, err := old.admin.DeleteRecords(old.ctx, cut)
		old.must(err, deleted.Error())
		old.set("orders", "remote.log.copy.disable", "true")
		old.write("orders", 1, 10, 30)
		old.commit("billing", "orders", 0, 12)
		old.commit("billing", "orders", 1, 25)
		old.commit("billing", "cache", 0, 2)
		old.furnish()
		text, err := old.run(&Backup{}, false, nil)
		old.must(err)
		says(t, text, "backup 1-00000001 is in file://", "2 topics (1 tiered) with 3 partitions, 2 groups, 2 users, 7 ACLs, 1 quota")
		old.create("late", 1, tiered, "retention.ms=99999999")
		old.upload("late", 0, 0, 4)
		before, err := old.admin.ListTopics(old.ctx)
		old.must(err)
		oldProducer := old.producerID()
		old.Kill()

		next := start(t, old.bucket, 1, withLogins("admin:the new password"))
		files := next.files("")
		no := errors.New("no")
		text, err = next.run(&Restore{From: old.bucket + "/"}, false, func(question string) error {
			says(t, question, "Restore 3 topics, and take the bucket away")
			return no
		})
		says(t, text, "backup 1-00000001", "and get 1: cache, orders.", "come back empty: cache.", "unlimited retention: late.",
			"admin of access.first_user gets the password that it had", "get retention.ms=3600000000: cache, orders.")
		plan := result[jobs.Report](next, &Restore{From: old.bucket, DryRun: true})
		if err != no || plan.State != jobs.Planned || !slices.Equal(files, next.files("")) {
			t.Fatalf("got %v, %s and the files %v, want nothing changed", err, plan.State, next.files(""))
		}
		text, err = next.run(&Restore{From: old.bucket}, false, func(string) error { return nil })
		next.must(err)
		t.Log(text)
		says(t, text, "10-29", "restored 3 topics with 29 offsets; known to be missing: 23")

		again := next.restore()
		if again.State != jobs.Earlier {
			t.Errorf("got %q for a second restore, want the report of the first", again.State)
		}
		for _, report := range []*jobs.Report{plan, again} {
			has(t, report, "orders", 0, "5 to 20")
			has(t, report, "orders", 1, "0 to 10 without 10-29")
			has(t, report, "cache", 0, "0 to 0 without 0-2")
			has(t, report, "late", 0, "0 to 4")
		}
		after, err := next.admin.ListTopics(next.ctx)
		next.must(err)
		for name, topic := range before {
			if after[name].ID != topic.ID {
				t.Errorf("%s: got the id %s, want %s", name, after[name].ID, topic.ID)
			}
		}
		for _, one := range [][3]string{
			{"orders", "segment.ms", "77777777"}, {"orders", "leader.replication.throttled.replicas", ""},
			{"orders", "retention.ms", "3600000000"}, {"late", "retention.ms", "-1"},
		} {
			if got := next.config(one[0], one[1]); got != one[2] {
				t.Errorf("%s: got %s=%s, want %s", one[0], one[1], got, one[2])
			}
		}
		next.write("orders", 1, gap+30, gap+32)
		next.reads("orders", 0, 5, 20)
		next.reads("orders", 1, 0, gap+32, skipped(10, 30))
		next.reads("late", 0, 0, 4)
		next.isAt("billing", "orders", 0, 12)
		next.isAt("billing", "orders", 1, 10)
		next.isAt("billing", "cache", 0, 0)
		next.isFurnished()
		next.must(next.logIn("admin", "the old password"))
		if err := next.logIn("admin", "the new password"); !errors.Is(err, kerr.SaslAuthenticationFailed) {
			t.Errorf("got %v for the password that only the new file has, want it refused", err)
		}
		if id := next.producerID(); id>>32 == oldProducer>>32 {
			t.Errorf("got the producer id %d, want one in another range than %d", id, oldProducer)
		}
	})
}

// lost returns a cluster that is gone, with a topic of ten records and a group that has read four.
func lost(t *testing.T) *cluster {
	t.Helper()
	old := start(t, t.TempDir(), 1)
	old.create("orders", 1, tiered)
	old.upload("orders", 0, 0, 10)
	old.commit("billing", "orders", 0, 4)
	old.backup()
	old.Kill()
	return old
}

func TestARestoreThatFailsIsRepeatedAtAnotherNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		next := start(t, lost(t).bucket, 3)
		join := kmsg.NewPtrJoinGroupRequest()
		join.Group, join.ProtocolType, join.InstanceID = "billing", "consumer", kmsg.StringPtr("early")
		join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = 120_000, 120_000
		join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range"}}
		joined, err := join.RequestWith(next.ctx, next.client)
		next.must(err)
		next.must(kerr.ErrorForCode(joined.ErrorCode))

		next.fails(&Restore{From: next.bucket, Yes: true}, `group "billing": it has members already`)
		next.fails(&Backup{}, "is not complete")
		next.fails(&Restore{From: next.bucket, Backup: "none", Yes: true}, "was begun with --backup 1-00000001")
		if plan := result[jobs.Report](next, &Restore{From: next.bucket, DryRun: true}); plan.State != jobs.Interrupted {
			t.Errorf("got %q, want an interrupted restore", plan.State)
		}
		next.write("orders", 0, gap+10, gap+12)
		left, err := next.admin.LeaveGroup(next.ctx, kadm.LeaveGroup("billing").InstanceIDs("early"))
		next.must(err, left.Error())
		next.asked = 1
		has(t, next.restore(), "orders", 0, "0 to 10")
		next.isAt("billing", "orders", 0, 4)
		next.reads("orders", 0, 0, gap+12, skipped(10, 10))
	})
}

func TestARestoreIsRepeatedAfterAKillAtEachStep(t *testing.T) {
	t.Parallel()
	old := start(t, t.TempDir(), 1)
	old.create("orders", 1, tiered)
	old.upload("orders", 0, 0, 10)
	for i := range 20 {
		old.create(fmt.Sprint("empty-", i), 5, tiered)
		old.commit(fmt.Sprint("group-", i), "orders", 0, int64(i))
	}
	old.backup()
	old.Kill()

	// Each attempt is killed at the first step that none was killed at before, until one is too quick for that.
	next, killed := start(t, old.bucket, 1), map[string]bool{}
	for report := new(jobs.Report); report.State == ""; {
		begin := restoring(admin.Restore{From: old.bucket})
		job, err := next.node().Job(next.ctx, begin.method, begin.path, begin.body, report)
		for err == nil && job.UnderWay && killed[job.Message] {
			job, err = next.node().Job(next.ctx, http.MethodGet, "/admin/jobs/"+job.ID, nil, report)
		}
		next.must(err)
		if job.UnderWay {
			killed[job.Message] = true
			next.Restart()
			if _, err := next.node().Job(next.ctx, http.MethodGet, "/admin/jobs/"+job.ID, nil, report); err == nil {
				t.Fatal("got a job of before the restart")
			}
		}
	}
	t.Log(killed)
	has(t, next.restore(), "orders", 0, "0 to 10")
	next.reads("orders", 0, 0, 10)
	next.write("empty-19", 4, gap, gap+1)
	for i := range 20 {
		next.isAt(fmt.Sprint("group-", i), "orders", 0, int64(min(i, 10)))
	}
}

func TestARestoredClusterIsRestoredAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		second := start(t, lost(t).bucket, 1)
		second.restore()
		second.upload("orders", 0, gap+10, gap+15)
		second.commit("billing", "orders", 0, gap+14)
		for range keptLast + 2 {
			second.backup()
		}
		listed := result[jobs.Listing](second, &Backup{List: true}).Backups
		if len(listed) > keptLast+2 || listed[len(listed)-1].Name != "1-00000001" { // midnight may keep one more
			t.Errorf("got %+v, want the newest and the one that was restored", listed)
		}
		added, err := second.admin.CreatePartitions(second.ctx, 1, "orders")
		second.must(err, added.Error())
		second.until("the new partition serves", func() bool {
			ends, _ := second.admin.ListEndOffsets(second.ctx, "orders") // what did not answer is missing
			end, found := ends.Lookup("orders", 1)
			return found && end.Err == nil
		})
		second.client = second.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		second.upload("orders", 1, 0, 3)
		second.Kill()

		third := start(t, second.bucket, 1)
		report := third.restore()
		has(t, report, "orders", 0, fmt.Sprint("0 to ", gap+15))
		has(t, report, "orders", 1, "0 to 3")
		says(t, strings.Join(report.Notes, "\n"), "more partitions since the backup: orders.")
		third.reads("orders", 0, 0, gap+15, skipped(10, 10))
		third.reads("orders", 1, 0, 3)
		third.isAt("billing", "orders", 0, gap+14)
	})
}

func TestTheOldClusterComesBackAndWritesNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		old := lost(t)
		next := start(t, old.bucket, 1)
		next.restore()
		next.backup() // after the one that follows a restore
		files := next.files("")
		old.Restart()
		old.write("orders", 0, 10, 20)
		old.fails(&Backup{}, "belongs to another cluster")
		old.fails(&Restore{From: old.bucket, Yes: true}, "this one has topics: orders")
		if got := next.files(""); !slices.Equal(got, files) {
			t.Errorf("got the files %v, want %v", got, files)
		}
		next.upload("orders", 0, gap+10, gap+12) // which takes as long as an upload of the old cluster would
		if got := slices.DeleteFunc(next.files(".log"), func(path string) bool {
			return slices.Contains(files, path) || strings.Contains(path, "-2-")
		}); len(got) > 0 {
			t.Errorf("got %v from the old cluster", got)
		}
	})
}

func TestADamagedBackupGivesWayToTheOneBeforeOnlyByName(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		old := lost(t)
		old.Restart()
		old.commit("billing", "orders", 0, 9)
		old.damage(old.backup().Name)
		old.Kill()

		next := start(t, old.bucket, 1)
		text, err := next.run(&Backup{List: true}, false, nil)
		next.must(err)
		says(t, text, "1-00000002", "unreadable", "its checksum is wrong", "1-00000001")
		next.fails(&Restore{From: old.bucket, Backup: "1-2", Yes: true}, "is damaged")
		next.fails(&Restore{From: old.bucket, Backup: "1-3", Yes: true}, `has no backup "1-00000003"`)
		next.fails(&Restore{From: old.bucket, Yes: true, AllowMissing: true},
			"run: chronik-server restore --from "+old.bucket+" --backup 1-00000001 --allow-missing --yes")
		next.fails(&Restore{Topics: []string{"orders"}, Yes: true},
			"run: chronik-server restore --topic orders --backup 1-00000001 --yes")
		result[jobs.Report](next, &Restore{From: old.bucket, Backup: "1-00000001", Yes: true})
		next.isAt("billing", "orders", 0, 4)
	})
}

func TestRecordsComeBackWithoutAnyBackupAndWithAGap(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		old := lost(t)
		old.Restart()
		old.upload("orders", 0, 10, 20)
		old.upload("orders", 0, 20, 30)
		old.Kill()
		old.damage("1-00000001")
		for _, path := range old.files(fmt.Sprintf("/%020d-", 10)) {
			old.must(os.Remove(path))
		}

		next := start(t, old.bucket, 1)
		next.fails(&Restore{From: old.bucket, Yes: true}, "--backup none --yes")
		restored := result[jobs.Report](next, &Restore{From: old.bucket, Backup: "none", Yes: true})
		has(t, restored, "orders", 0, "0 to 30 without 10-19")
		if notes := strings.Join(restored.Notes, " "); !strings.Contains(notes, "highest schema id is unknown") {
			t.Errorf("got the notes %q, want one on schema ids", notes)
		}
		next.write("orders", 0, gap+30, gap+31)
		next.reads("orders", 0, 0, gap+31, jobs.Range{Start: 10, End: 20}, skipped(30, 30))
	})
}

func TestAPartitionWithoutRecordsKeepsItsOffset(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1, onlyCompacted)
		old.create("orders", 2, tiered)
		old.upload("orders", 0, 0, 10)
		old.set("orders", "remote.log.copy.disable", "true")
		old.write("orders", 0, 10, 20)
		old.write("orders", 1, 0, 20)
		var cut kadm.Offsets
		cut.AddOffset("orders", 0, 15, -1)
		cut.AddOffset("orders", 1, 20, -1)
		deleted, err := old.admin.DeleteRecords(old.ctx, cut)
		old.must(err, deleted.Error())
		old.backup()
		old.Kill()

		next := start(t, old.bucket, 1)
		report := next.restore()
		has(t, report, "orders", 0, "15 to 15 without 15-19")
		has(t, report, "orders", 1, "20 to 20")
		next.write("orders", 0, gap+20, gap+22)
		next.write("orders", 1, gap+20, gap+22)
		next.Restart()
		next.reads("orders", 0, gap+20, gap+22)
		next.reads("orders", 1, gap+20, gap+22)
	})
}

// The marker of the aborted transaction lies behind an open one, so it is not uploaded.
func TestAbortedRecordsStayHiddenWithoutTheirMarker(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1)
		old.create("orders", 1, tiered, "remote.backup.enable=false")
		begin := func(name string) *kgo.Client {
			writer := old.Client(t, kgo.TransactionalID(name))
			old.must(writer.BeginTransaction(), writer.ProduceSync(old.ctx, &kgo.Record{Topic: "orders", Value: []byte(name)}).FirstErr())
			return writer
		}
		aborted := begin("aborted")
		old.write("orders", 0, 1, 3)
		begin("open")
		old.must(aborted.EndTransaction(old.ctx, kgo.TryAbort))
		old.until("records are uploaded", func() bool { return len(old.files(".index")) > 0 })
		old.backup()
		old.Kill()

		next := start(t, old.bucket, 1)
		has(t, next.restore(), "orders", 0, "0 to 3 without 3-4")
		writer := next.Client(t, kgo.TransactionalID("aborted"))
		next.must(writer.BeginTransaction(), writer.ProduceSync(next.ctx, &kgo.Record{Topic: "orders", Value: fmt.Append(nil, gap+5)}).FirstErr(),
			writer.EndTransaction(next.ctx, kgo.TryCommit))
		next.reads("orders", 0, 1, gap+6, skipped(3, 5))
	})
}

func TestWhatCannotBeRestoredIsRefusedBeforeAnyChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		next := start(t, lost(t).bucket, 1)
		files := next.files("")
		next.fails(&Restore{From: "s3://other/prefix", Yes: true}, `set remote.url = "s3://other/prefix" on all nodes`)
		next.fails(&Restore{From: "s3:/other", Yes: true}, "is not s3://bucket/prefix")
		next.fails(&Restore{From: next.bucket}, "needs --yes")
		next.fails(&Backup{}, "belongs to another cluster")
		next.create("mine", 1)
		next.fails(&Restore{From: next.bucket, Yes: true}, "this one has topics: mine")
		unauthorized := nodeapi.Over(withKey{next, "another key"}, 1)
		for _, one := range []call{writing, listing, restoring(admin.Restore{From: next.bucket}), {method: http.MethodGet, path: "/admin/jobs/1"}} {
			_, err := unauthorized.Job(next.ctx, one.method, one.path, one.body, nil)
			if refused, is := errors.AsType[*nodeapi.RefusedError](err); !is || refused.Code != http.StatusUnauthorized {
				t.Errorf("%s: got %v without the key, want it refused", one.path, err)
			}
		}
		if got := next.files(""); !slices.Equal(got, files) {
			t.Errorf("got the files %v, want %v", got, files)
		}

		first := start(t, t.TempDir(), 1)
		first.backup()
		first.fails(&Restore{From: first.bucket, Yes: true}, "there is nothing to restore")
		start(t, "", 1).fails(&Backup{}, "set remote.url")
	})
}

func TestWhatDoesNotAnswerIsCarriedOver(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3, func(s *config.Config) {
			s.ReplicationFactor, s.MinInsyncReplicas, s.Groups.OffsetsReplication = 1, 1, 1
		}, onlyCompacted)
		c.create("orders", 3)
		for i := range int32(3) {
			c.write("orders", i, 0, 5)
		}
		const groups = 12
		for i := range groups {
			c.commit(fmt.Sprint("group-", i), "orders", 0, 3)
		}
		c.backup()
		c.Kill(2)
		written := c.backup()
		data, err := encrypted.ReadFile(c.bucket, c.files(written.Name)[0])
		c.must(err)
		m, err := manifest.Decode(data)
		c.must(err)
		if written.CarriedPartitions != 1 || written.CarriedGroups == 0 || !written.Unlisted || len(m.Groups) != groups {
			t.Errorf("got %+v, want a partition and some of %d groups carried over", written, groups)
		}
		for _, p := range m.Topics[0].Partitions {
			if p.End != 5 {
				t.Errorf("got %+v, want the end 5", p)
			}
		}
		for _, group := range m.Groups {
			if len(group.Positions) != 1 || group.Positions[0].Offset != 3 {
				t.Errorf("got %+v, want the position 3", group)
			}
		}
	})
}

func TestBackupsAreWrittenOnSchedule(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1, func(s *config.Config) { s.Remote.BackupInterval = 20 * time.Millisecond })
		c.until("there is a third backup", func() bool {
			listed := result[jobs.Listing](c, &Backup{List: true}).Backups
			return len(listed) >= 3
		})
		_, metrics, err := c.node().Call(c.ctx, time.Minute, http.MethodGet, "/metrics", nil)
		c.must(err)
		says(t, string(metrics), "chronik_backup_last_success_timestamp_seconds 9.466", "chronik_backup_failures_total 0")
	})
}

func TestTopicShowSaysWhereRecordsAre(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("orders", 2, tiered)
		c.create("cache", 1)
		c.upload("orders", 0, 0, 10)
		type tiers struct {
			LocalStart  int64 `json:"local_start"`
			UploadedEnd int64 `json:"uploaded_end"`
		}
		shown := *result[[]struct {
			Name    string
			Details []struct{ Tiers *tiers } `json:"partition_details"`
		}](c, &topics.Show{Topics: []string{"*"}})
		got := ""
		for _, topic := range shown {
			for _, p := range topic.Details {
				got += fmt.Sprintln(topic.Name, p.Tiers)
			}
		}
		if want := "cache <nil>\norders &{0 10}\norders &{0 0}\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		text, err := c.run(&topics.Show{Topics: []string{"orders"}}, false, nil)
		c.must(err)
		says(t, text, "LOCAL START  UPLOADED END")
	})
}
