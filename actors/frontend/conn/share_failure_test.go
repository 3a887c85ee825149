package conn_test

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/vfs"
)

// acknowledged returns what a consumer hears of its acknowledgement.
func acknowledged(t *testing.T, r *kmsg.ShareFetchResponse) protocol.Code {
	t.Helper()
	if r.ErrorCode != 0 || len(r.Topics) != 1 {
		t.Fatalf("got %+v for an acknowledgement", r)
	}
	return protocol.Code(r.Topics[0].Partitions[0].AcknowledgeErrorCode)
}

// TestALockEndsWhileTheAcknowledgementIsUnderWay: if that becomes durable, nobody gets the record again; if it is
// refused, somebody does, and the consumer hears so.
func TestALockEndsWhileTheAcknowledgementIsUnderWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 1)
		s.ConfigureGroup("workers", map[string]string{"share.record.lock.duration.ms": "30"})
		core := s.Cores["jobs-0"]
		for i, refused := range []bool{false, true} {
			s.Append("jobs", 0, "v")
			one, two := s.shareConsumer("one"), s.shareConsumer("two")
			if got := one.ranges(one.fetch(one.ask("jobs", long, 0))); len(got) != 1 {
				t.Fatalf("got %v", got)
			}
			before := core.Proposals.Load()
			core.Hold.Store(true)
			say := says(one.ask("jobs", 0), "jobs", int64(i), int64(i), 1)
			correlation := one.send(say)
			s.Eventually(func() bool { return core.Proposals.Load() > before })
			if got := two.ranges(two.fetch(two.ask("jobs", 60, 0))); len(got) > 0 {
				t.Errorf("got %v although it may be done", got)
			}
			if refused {
				core.Refuse.Store(&group.ErrBusy)
			}
			s.Replica("jobs", 0).Core.Tell(requesttest.Resume{})
			code := acknowledged(t, one.receive(correlation, say).(*kmsg.ShareFetchResponse))
			core.Refuse.Store(nil)
			got := two.ranges(two.fetch(two.ask("jobs", 300)))
			if !refused && (code != protocol.None || len(got) > 0) ||
				refused && (code != protocol.CoordinatorNotAvailable || !slices.Equal(got, []handed{{1, 1, 2}})) {
				t.Errorf("refused %v: the consumer hears %v, and the next one gets %v", refused, code, got)
			}
		}
	})
}

// TestAnotherLeader: the memory of the old one is worth nothing. Consumers hear where to go, and what was not
// acknowledged is available again when the partition comes back.
func TestAnotherLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 1)
		s.Register(2, "other", 9092)
		s.Append("jobs", 0, "a", "b", "c")
		one, two := s.shareConsumer("one"), s.shareConsumer("two")
		one.fetch(one.ask("jobs", 0, 0))
		release := says(sated(one.ask("jobs", 0)), "jobs", 0, 1, 1, 2)
		if code := acknowledged(t, one.fetch(release)); code != protocol.None {
			t.Fatalf("got %v", code)
		}
		waiting := two.ask("jobs", long, 0)
		waiting.MaxRecords = 500
		if got := two.ranges(two.fetch(waiting)); !slices.Equal(got, []handed{{1, 1, 2}}) {
			t.Fatalf("got %v", got)
		}
		waiting = two.ask("jobs", long)
		correlation := two.send(waiting)
		s.waited("jobs-0", 1)
		replica := s.Replica("jobs", 0)
		s.Lead(replica, 2, 4)
		for _, answer := range []*kmsg.ShareFetchResponse{
			two.receive(correlation, waiting).(*kmsg.ShareFetchResponse),
			one.fetch(says(one.ask("jobs", long), "jobs", 2, 2, 1)),
		} {
			if len(answer.Topics) != 1 || len(answer.NodeEndpoints) != 1 || answer.NodeEndpoints[0].Host != "other" ||
				answer.Topics[0].Partitions[0].CurrentLeader.LeaderID != 2 {
				t.Errorf("got %+v, want the new leader", answer)
			}
		}
		s.Lead(replica, requesttest.NodeID, requesttest.Epoch)
		three := s.shareConsumer("three")
		if got := three.ranges(three.fetch(three.ask("jobs", long, 0))); !slices.Equal(got, []handed{{1, 1, 2}, {2, 2, 1}}) {
			t.Errorf("got %v, want what was not accepted, with the deliveries that were written", got)
		}
	})
}

// TestRecordsAreDeletedUnderAConsumer: DeleteRecords and retention do not wait for it, and it may acknowledge them.
func TestRecordsAreDeletedUnderAConsumer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 1)
		s.Append("jobs", 0, "a", "b", "c")
		one := s.shareConsumer("one")
		one.fetch(one.ask("jobs", 0, 0))
		s.Replica("jobs", 0).Core.Tell(group.Propose{Request: partition.DeleteRecords{Offset: 2}})
		s.Eventually(func() bool { return s.Replica("jobs", 0).View().Start() == 2 })
		if code := acknowledged(t, one.fetch(says(one.ask("jobs", 0), "jobs", 0, 2, 1))); code != protocol.None {
			t.Errorf("got %v", code)
		}
		if got := s.ShareState("workers", "jobs", 0); got.Start != 3 {
			t.Errorf("the group begins at %d, want 3", got.Start)
		}
	})
}

// TestATopicIsDeletedUnderAGroup: whoever waits for its records hears of it, or waits to the end.
func TestATopicIsDeletedUnderAGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 1)
		one := s.shareConsumer("one")
		ask := one.ask("jobs", 300, 0)
		correlation := one.send(ask)
		s.waited("jobs-0", 1)
		s.DeleteTopic("jobs")
		got := one.receive(correlation, ask).(*kmsg.ShareFetchResponse)
		if len(got.Topics) != 1 || protocol.Code(got.Topics[0].Partitions[0].ErrorCode) != protocol.UnknownTopicID {
			t.Errorf("got %+v, want an unknown topic", got)
		}
	})
}

// TestDeadLetters: what a consumer rejects, and what has had its last attempt, is in the dead-letter topic before it
// is final; a topic that is missing, full or does not allow it keeps the record unfinished until it is unset.
func TestDeadLetters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 1)
		s.CreateTopic("dlq.jobs", 1, map[string]string{"errors.deadletterqueue.group.enable": "true"})
		s.CreateTopic("dlq.closed", 1, nil)
		configs := map[string]string{
			"errors.deadletterqueue.topic.name": "dlq.jobs", "errors.deadletterqueue.copy.record.enable": "true",
			"share.delivery.count.limit": "2",
		}
		s.ConfigureGroup("workers", configs)
		s.Append("jobs", 0, "good", "bad", "worse", "more")
		one := s.shareConsumer("one")
		one.fetch(one.ask("jobs", 0, 0))
		one.fetch(says(sated(one.ask("jobs", 0)), "jobs", 0, 3, 1, 3, 2, 1))
		if got := one.ranges(one.fetch(one.ask("jobs", long))); !slices.Equal(got, []handed{{2, 2, 2}}) {
			t.Fatalf("got %v", got)
		}
		one.fetch(says(one.ask("jobs", 0), "jobs", 2, 2, 2))
		passed := func(want protocol.Offset) {
			t.Helper()
			s.Eventually(func() bool { return s.ShareState("workers", "jobs", 0).Start == want })
		}
		passed(4)
		want := []string{
			"bad topic=jobs partition=0 offset=1 group=workers delivery.count=1 message=Offset rejected by client.",
			"worse topic=jobs partition=0 offset=2 group=workers delivery.count=2 " +
				"message=Offset delivery count exceeded the threshold.",
		}
		if got := lettersIn(t, s, "dlq.jobs"); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		offset := int64(4)
		for _, topic := range []string{"dlq.missing", "dlq.closed", "dlq.jobs", "other"} {
			configs["errors.deadletterqueue.topic.name"] = topic
			s.ConfigureGroup("workers", configs)
			s.DiskLow.Store(topic == "dlq.jobs")
			s.Append("jobs", 0, "bad")
			one.fetch(one.ask("jobs", long))
			one.fetch(says(one.ask("jobs", 0), "jobs", offset, offset, 3))
			if time.Sleep(time.Minute); s.ShareState("workers", "jobs", 0).Start != protocol.Offset(offset) {
				t.Fatalf("the record is archived without its letter in %s", topic)
			}
			configs["errors.deadletterqueue.topic.name"] = ""
			s.ConfigureGroup("workers", configs)
			time.Sleep(15 * time.Second)
			offset++
			passed(protocol.Offset(offset))
		}
		if got := lettersIn(t, s, "dlq.jobs"); len(got) != len(want) {
			t.Errorf("got %q although the disk was full", got)
		}
	})
}

func TestADeadLetterOutlastsAFailedRead(t *testing.T) {
	for failures, want := range map[int32]string{2: "bad topic=jobs", 1000: " topic=jobs"} {
		synctest.Test(t, func(t *testing.T) {
			var left atomic.Int32
			s := serve(t, vfs.NewFaulty(vfs.NewMem(), func(op vfs.Op) error {
				if op.Kind == vfs.OpRead && !strings.Contains(op.Name, "dlq") && left.Add(-1) >= 0 {
					return vfs.ErrInjected
				}
				return nil
			}), conn.Settings{})
			s.CreateTopic("jobs", 1, nil)
			s.CreateTopic("dlq.jobs", 1, map[string]string{"errors.deadletterqueue.group.enable": "true"})
			s.ShareGroups()
			s.InitShares("workers", "jobs", 0, 0)
			s.ConfigureGroup("workers", map[string]string{
				"errors.deadletterqueue.topic.name": "dlq.jobs", "errors.deadletterqueue.copy.record.enable": "true",
			})
			s.Append("jobs", 0, "bad")
			one := s.shareConsumer("one")
			one.fetch(one.ask("jobs", 0, 0))
			left.Store(failures)
			one.fetch(says(sated(one.ask("jobs", 0)), "jobs", 0, 0, 3))
			s.Eventually(func() bool { return s.ShareState("workers", "jobs", 0).Start == 1 })
			if got := lettersIn(t, s, "dlq.jobs"); len(got) != 1 || !strings.HasPrefix(got[0], want) {
				t.Errorf("with %d failed reads: got %q, want %q", failures, got, want)
			}
		})
	}
}

// lettersIn returns the records of a dead-letter topic with their headers.
func lettersIn(t *testing.T, s *server, topic string) []string {
	t.Helper()
	region, err := s.Replica(topic, 0).View().Read(0, 1<<20, true)
	if err != nil {
		t.Fatal(err)
	}
	defer region.Release()
	data := make([]byte, region.Length)
	if _, err := region.ReadAt(data, 0); err != nil {
		t.Fatal(err)
	}
	var all []string
	for len(data) > 0 {
		b, rest, err := batch.Split(data)
		err = errors.Join(err, b.Records(func(r batch.Record) bool {
			text := string(r.Value)
			for _, h := range r.Headers {
				text += " " + strings.TrimPrefix(h.Key, "__dlq.errors.") + "=" + string(h.Value)
			}
			all = append(all, text)
			return true
		}))
		if err != nil {
			t.Fatal(err)
		}
		data = rest
	}
	return all
}

// TestAConsumerThatWaitedAtTheLimitIsWoken: it hears of a record that comes after the limit was left.
func TestAConsumerThatWaitedAtTheLimitIsWoken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 1)
		s.ConfigureGroup("workers", map[string]string{"share.partition.max.record.locks": "2"})
		s.Append("jobs", 0, "a", "b")
		one, two := s.shareConsumer("one"), s.shareConsumer("two")
		one.fetch(one.ask("jobs", 0, 0))
		ask := two.ask("jobs", long, 0)
		correlation := two.send(ask)
		s.waited("jobs-0", 1)
		if code := acknowledged(t, one.fetch(says(one.ask("jobs", 0), "jobs", 0, 1, 1))); code != protocol.None {
			t.Fatal(code)
		}
		s.Append("jobs", 0, "c")
		if got := two.ranges(two.receive(correlation, ask).(*kmsg.ShareFetchResponse)); !slices.Equal(got, []handed{{2, 2, 1}}) {
			t.Errorf("got %v, want the new record", got)
		}
	})
}
