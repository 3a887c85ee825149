package conn_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// shareConsumer is a member of a share group with a connection of its own.
type shareConsumer struct {
	*client
	group, member string
	epoch         int32
}

func (s *server) shareConsumer(member string) *shareConsumer {
	return &shareConsumer{client: s.dial(), group: "workers", member: member}
}

// handed is a range of records that a consumer got, or what it says about them.
type handed struct {
	first, last int64
	count       int16
}

func (w *shareConsumer) ask(topic string, wait int32, partitions ...int32) *kmsg.ShareFetchRequest {
	r := kmsg.NewPtrShareFetchRequest()
	r.Version, r.GroupID, r.MemberID, r.ShareSessionEpoch = 2, &w.group, &w.member, w.epoch
	r.MaxWaitMillis, r.MinBytes, r.MaxBytes, r.MaxRecords, r.BatchSize = wait, 1, 1<<20, 500, 500
	if w.epoch++; len(partitions) > 0 {
		r.Topics = append(r.Topics, kmsg.ShareFetchRequestTopic{TopicID: requesttest.TopicID(topic)})
	}
	for _, p := range partitions {
		r.Topics[0].Partitions = append(r.Topics[0].Partitions, kmsg.ShareFetchRequestTopicPartition{Partition: p})
	}
	return r
}

func (w *shareConsumer) fetch(r *kmsg.ShareFetchRequest) *kmsg.ShareFetchResponse {
	w.t.Helper()
	return w.roundTrip(r).(*kmsg.ShareFetchResponse)
}

// ranges returns the records of the only partition in an answer, and checks that their batches came with them.
func (w *shareConsumer) ranges(r *kmsg.ShareFetchResponse) []handed {
	w.t.Helper()
	if r.ErrorCode != 0 {
		w.t.Fatalf("got %v for a fetch", protocol.Code(r.ErrorCode))
	}
	if len(r.Topics) == 0 {
		return nil
	}
	p := r.Topics[0].Partitions[0]
	if p.ErrorCode != 0 || p.AcknowledgeErrorCode != 0 {
		w.t.Fatalf("got %v and %v", protocol.Code(p.ErrorCode), protocol.Code(p.AcknowledgeErrorCode))
	}
	there := map[int64]bool{}
	for rest := p.Records; len(rest) > 0; {
		b, more, err := batch.Split(rest)
		if err != nil || b == nil {
			w.t.Fatalf("got a broken batch: %v", err)
		}
		for o := b.BaseOffset(); o <= b.LastOffset(); o++ {
			there[int64(o)] = true
		}
		rest = more
	}
	var all []handed
	for _, one := range p.AcquiredRecords {
		for o := one.FirstOffset; o <= one.LastOffset; o++ {
			if !there[o] {
				w.t.Errorf("record %d was handed out and is not in the answer", o)
			}
		}
		all = append(all, handed{one.FirstOffset, one.LastOffset, one.DeliveryCount})
	}
	return all
}

// says adds an acknowledgement of a partition to a fetch.
func says(r *kmsg.ShareFetchRequest, topic string, first, last int64, outcomes ...int8) *kmsg.ShareFetchRequest {
	if len(r.Topics) == 0 {
		r.Topics = append(r.Topics, kmsg.ShareFetchRequestTopic{TopicID: requesttest.TopicID(topic)})
		r.Topics[0].Partitions = append(r.Topics[0].Partitions, kmsg.ShareFetchRequestTopicPartition{})
	}
	p := &r.Topics[0].Partitions[0]
	p.AcknowledgementBatches = append(p.AcknowledgementBatches, kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
		FirstOffset: first, LastOffset: last, AcknowledgeTypes: outcomes,
	})
	return r
}

// sated makes a fetch take no records. One that releases a record may else get that very one again.
func sated(r *kmsg.ShareFetchRequest) *kmsg.ShareFetchRequest {
	r.MaxRecords = 0
	return r
}

func shareServer(t *testing.T, partitions int32) *server {
	s := serve(t, vfs.NewMem(), conn.Settings{})
	s.CreateTopic("jobs", partitions, nil)
	s.ShareGroups()
	for p := range partitions {
		s.InitShares("workers", "jobs", p, 0)
	}
	return s
}

// TestConsumersShareThePartition: each record goes to one of them, and what one releases to the other.
func TestConsumersShareThePartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 1)
		s.Append("jobs", 0, "a", "b", "c")
		s.Append("jobs", 0, "d", "e")
		one, two := s.shareConsumer("one"), s.shareConsumer("two")
		ask := one.ask("jobs", 0, 0)
		ask.MaxRecords = 2
		if got := one.ranges(one.fetch(ask)); !slices.Equal(got, []handed{{0, 2, 1}}) {
			t.Fatalf("the first consumer got %v, want the first batch", got)
		}
		if got := two.ranges(two.fetch(two.ask("jobs", 0, 0))); !slices.Equal(got, []handed{{3, 4, 1}}) {
			t.Fatalf("the second consumer got %v, want the rest", got)
		}
		waiting := two.ask("jobs", long)
		correlation := two.send(waiting)
		answer := one.fetch(says(sated(one.ask("jobs", long)), "jobs", 0, 2, 1, 2, 1))
		if got := one.ranges(answer); len(got) > 0 {
			t.Fatalf("the first consumer got %v", got)
		}
		got := two.ranges(two.receive(correlation, waiting).(*kmsg.ShareFetchResponse))
		if !slices.Equal(got, []handed{{1, 1, 2}}) {
			t.Fatalf("the second consumer got %v, want what the first has released", got)
		}
	})
}

// TestARecordLimitCutsABatch: a consumer with share.acquire.mode=record_limit gets no more records than it asks for.
func TestARecordLimitCutsABatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const recordLimit = 1
		s := shareServer(t, 1)
		s.Append("jobs", 0, "a", "b", "c")
		one, two := s.shareConsumer("one"), s.shareConsumer("two")
		ask := one.ask("jobs", 0, 0)
		ask.MaxRecords, ask.ShareAcquireMode = 2, recordLimit
		if got := one.ranges(one.fetch(ask)); !slices.Equal(got, []handed{{0, 1, 1}}) {
			t.Fatalf("the first consumer got %v, want two records", got)
		}
		if got := two.ranges(two.fetch(two.ask("jobs", 0, 0))); !slices.Equal(got, []handed{{2, 2, 1}}) {
			t.Fatalf("the second consumer got %v, want the rest of the batch", got)
		}
	})
}

// TestAWaitingConsumerIsWokenByAnAppend, in whatever partition, and only one is.
func TestAWaitingConsumerIsWokenByAnAppend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 3)
		one := s.shareConsumer("one")
		for i := range int32(5) {
			ask := one.ask("jobs", long, 0, 1, 2)
			correlation := one.send(ask)
			s.Append("jobs", i%3, "v")
			got := one.ranges(one.receive(correlation, ask).(*kmsg.ShareFetchResponse))
			if len(got) != 1 || got[0].count != 1 {
				t.Fatalf("fetch %d got %v, want the new record", i, got)
			}
		}
	})
}

// TestRecordsOfADeadConsumerComeBack: when its connection ends, another one gets them, for the second time.
func TestRecordsOfADeadConsumerComeBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 1)
		s.Append("jobs", 0, "a", "b")
		one, two := s.shareConsumer("one"), s.shareConsumer("two")
		if got := one.ranges(one.fetch(one.ask("jobs", 0, 0))); len(got) != 1 {
			t.Fatalf("got %v", got)
		}
		ask := two.ask("jobs", long, 0)
		correlation := two.send(ask)
		_ = one.Close()
		got := two.ranges(two.receive(correlation, ask).(*kmsg.ShareFetchResponse))
		if !slices.Equal(got, []handed{{0, 1, 2}}) {
			t.Fatalf("got %v, want both records again", got)
		}
	})
}

// TestMistakesOfConsumers: each has Kafka's error, and none harms the records of others.
func TestMistakesOfConsumers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 1)
		s.Append("jobs", 0, "a", "b", "c", "d")
		one, two := s.shareConsumer("one"), s.shareConsumer("two")
		if got := one.fetch(says(one.ask("jobs", 0, 0), "jobs", 0, 0, 1)); protocol.Code(got.ErrorCode) != protocol.InvalidRequest {
			t.Errorf("got %v for an acknowledgement that opens a session", protocol.Code(got.ErrorCode))
		}
		if got := two.fetch(two.ask("jobs", 0)); got.ErrorCode != 0 {
			t.Errorf("got %v for a session without partitions", protocol.Code(got.ErrorCode))
		}
		one.epoch = 0
		if got := one.ranges(one.fetch(one.ask("jobs", 0, 0))); !slices.Equal(got, []handed{{0, 3, 1}}) {
			t.Fatalf("got %v", got)
		}
		for _, wrong := range []struct {
			who         *shareConsumer
			first, last int64
			outcomes    []int8
			want        protocol.Code
		}{
			{two, 0, 1, []int8{1}, protocol.InvalidRecordState}, // another's
			{one, 0, 4, []int8{1}, protocol.InvalidRequest},     // never handed out
			{one, 1, 0, []int8{1}, protocol.InvalidRequest},     // backwards
			{one, 0, 3, []int8{1, 1}, protocol.InvalidRequest},  // neither one nor all
			{one, 0, 0, []int8{9}, protocol.InvalidRequest},     // unheard of
			{one, 0, 0, []int8{4}, protocol.InvalidRequest},     // a renewal that is not announced
			{one, 0, 1, []int8{1}, protocol.None},               //
			{one, 0, 1, []int8{1}, protocol.None},               // passed already: without effect
			{one, 3, 3, []int8{1}, protocol.None},               //
			{one, 3, 3, []int8{1}, protocol.InvalidRecordState}, // twice
			{one, 2, 3, []int8{2}, protocol.InvalidRecordState}, // all or nothing
			{one, 2, 2, []int8{1}, protocol.None},               //
			{one, 0, 3, []int8{0, 1, 2, 3}, protocol.None},      // all passed
			{two, 100, 100, []int8{1}, protocol.InvalidRequest}, //
		} {
			got := wrong.who.fetch(says(wrong.who.ask("jobs", 0), "jobs", wrong.first, wrong.last, wrong.outcomes...))
			if len(got.Topics) != 1 || protocol.Code(got.Topics[0].Partitions[0].AcknowledgeErrorCode) != wrong.want {
				t.Errorf("%d to %d as %v by %s: got %+v, want %v", wrong.first, wrong.last, wrong.outcomes, wrong.who.member,
					got.Topics, wrong.want)
			}
		}
		one.epoch += 5
		if got := one.fetch(one.ask("jobs", 0)); protocol.Code(got.ErrorCode) != protocol.InvalidShareSessionEpoch {
			t.Errorf("got %v for a wrong epoch", protocol.Code(got.ErrorCode))
		}
		three := s.shareConsumer("three")
		three.epoch = 1
		if got := three.fetch(three.ask("jobs", 0)); protocol.Code(got.ErrorCode) != protocol.ShareSessionNotFound {
			t.Errorf("got %v without a session", protocol.Code(got.ErrorCode))
		}
	})
}

// TestALockEnds: a consumer that says nothing loses its records, and what it says afterwards is refused.
func TestALockEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 1)
		s.ConfigureGroup("workers", map[string]string{"share.record.lock.duration.ms": "50"})
		s.Append("jobs", 0, "a")
		one, two := s.shareConsumer("one"), s.shareConsumer("two")
		if got := one.fetch(one.ask("jobs", 0, 0)); got.AcquisitionLockTimeoutMillis != 50 {
			t.Errorf("a lock of 50 ms is told as %d", got.AcquisitionLockTimeoutMillis)
		}
		begun := time.Now()
		if got := two.ranges(two.fetch(two.ask("jobs", long, 0))); !slices.Equal(got, []handed{{0, 0, 2}}) {
			t.Fatalf("got %v, want the record for the second time", got)
		}
		if took := time.Since(begun); took < 50*time.Millisecond {
			t.Errorf("the lock of 50 ms has ended after %v", took)
		}
		late := one.fetch(says(one.ask("jobs", 0), "jobs", 0, 0, 1))
		if got := protocol.Code(late.Topics[0].Partitions[0].AcknowledgeErrorCode); got != protocol.InvalidRecordState {
			t.Errorf("got %v for an acknowledgement that comes too late", got)
		}
	})
}

// TestALockEndsAfterTheClockWasSetBack: also if it had been wrong by more than a window can tell apart.
func TestALockEndsAfterTheClockWasSetBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const wrong = 100 * 24 * time.Hour
		s := shareServer(t, 1)
		s.Append("jobs", 0, "a")
		one, two := s.shareConsumer("one"), s.shareConsumer("two")
		s.ConfigureGroup("workers", map[string]string{"share.record.lock.duration.ms": "200"})
		s.Clock.Jump(wrong)
		one.fetch(one.ask("jobs", 0, 0))
		s.Clock.Jump(-wrong)
		if got := two.ranges(two.fetch(two.ask("jobs", long, 0))); !slices.Equal(got, []handed{{0, 0, 2}}) {
			t.Fatalf("got %v, want the record for the second time", got)
		}
		if got := one.ranges(one.fetch(one.ask("jobs", long))); !slices.Equal(got, []handed{{0, 0, 3}}) {
			t.Errorf("got %v, want it back from a lock that has begun since", got)
		}
	})
}

// TestShareAcknowledge: it moves on the epoch of the session, and its last one ends it.
func TestShareAcknowledge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 1)
		s.Append("jobs", 0, "a", "b")
		one, two := s.shareConsumer("one"), s.shareConsumer("two")
		one.fetch(one.ask("jobs", 0, 0))
		say := func(epoch int32, offset int64, want protocol.Code) {
			t.Helper()
			r := kmsg.NewPtrShareAcknowledgeRequest()
			r.Version, r.GroupID, r.MemberID, r.ShareSessionEpoch = 2, &one.group, &one.member, epoch
			topic := kmsg.ShareAcknowledgeRequestTopic{TopicID: requesttest.TopicID("jobs")}
			topic.Partitions = []kmsg.ShareAcknowledgeRequestTopicPartition{{
				AcknowledgementBatches: []kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{{
					FirstOffset: offset, LastOffset: offset, AcknowledgeTypes: []int8{1},
				}},
			}}
			r.Topics = append(r.Topics, topic)
			if got := one.roundTrip(r).(*kmsg.ShareAcknowledgeResponse); protocol.Code(got.ErrorCode) != want {
				t.Errorf("epoch %d: got %v, want %v", epoch, protocol.Code(got.ErrorCode), want)
			}
		}
		say(0, 0, protocol.InvalidShareSessionEpoch)
		say(1, 0, protocol.None)
		say(1, 0, protocol.InvalidShareSessionEpoch)
		say(-1, 0, protocol.None)
		say(2, 0, protocol.ShareSessionNotFound)
		if got := two.ranges(two.fetch(two.ask("jobs", long, 0))); !slices.Equal(got, []handed{{1, 1, 2}}) {
			t.Errorf("got %v, want what the session had in hand at its end", got)
		}
	})
}

// TestShareFetchAsksForItsPermissions: a consumer may read its group and the topic, or gets nothing.
func TestShareFetchAsksForItsPermissions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shareServer(t, 1)
		s.Append("jobs", 0, "a")
		s.Allow(acl.Describe, acl.Group("workers"))
		one := s.shareConsumer("one")
		if got := one.fetch(one.ask("jobs", 0, 0)); protocol.Code(got.ErrorCode) != protocol.GroupAuthorizationFailed {
			t.Errorf("got %v without the group", protocol.Code(got.ErrorCode))
		}
		s.Allow(acl.Read, acl.Group("workers"))
		one.epoch = 0
		got := one.fetch(one.ask("jobs", 0, 0))
		if len(got.Topics) != 1 || protocol.Code(got.Topics[0].Partitions[0].ErrorCode) != protocol.TopicAuthorizationFailed {
			t.Errorf("got %+v without the topic", got)
		}
		s.Allow(acl.Read, acl.Topic("jobs"))
		if got := one.ranges(one.fetch(one.ask("jobs", 0))); len(got) != 1 {
			t.Errorf("got %v with both", got)
		}
	})
}
