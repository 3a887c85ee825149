package consumer

import (
	"os"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

// fakeCluster assigns one partition to one member. Its fetches return no records.
type fakeCluster struct {
	*kittest.Seeded
	committed int64
	ends      []int64 // the end of the log at the leader of each epoch
	epoch     int32   // the leader epoch in the metadata, which is the last one after a rotation
	// intercept returns the delay and the error of a call. It may be nil.
	intercept func(kafkaclient.Call) (time.Duration, error)

	member        kit.Address
	children      int // that run now
	started       int
	lastHeartbeat time.Time
}

func startMember(t *testing.T, committed int64, ends ...int64) *fakeCluster {
	f := &fakeCluster{Seeded: kittest.NewSeeded(t, 1), committed: committed, ends: ends}
	child := kit.Func(func(c *kit.Context) {
		switch c.Message().(type) {
		case kit.Started:
			f.children++
			f.started++
		case kit.Stopped:
			f.children--
		}
	})
	f.member = f.System.Spawn("member", Spec(Options{
		Transport: f, Log: new(zerolog.Nop()), Group: "billing", Topics: []string{"orders"},
		Child: func(kafkaclient.Partition) kit.Spec { return kit.Spec{New: func() kit.Actor { return child }} },
	}))
	f.Advance(time.Minute)
	if f.children != 1 {
		t.Fatalf("got %d children, want 1", f.children)
	}
	return f
}

func (f *fakeCluster) Send(call kafkaclient.Call, done func(kmsg.Response, error)) {
	var delay time.Duration
	var err error
	if f.intercept != nil {
		delay, err = f.intercept(call)
	}
	f.Clock.AfterFunc(max(delay, 50*time.Millisecond), func() {
		if err != nil {
			done(nil, err)
			return
		}
		done(f.respond(call.Request), nil)
		if call.Rotate {
			f.epoch = int32(len(f.ends) - 1)
		}
	})
}

func (f *fakeCluster) respond(request kmsg.Request) kmsg.Response {
	id := [16]byte{1}
	response := request.ResponseKind()
	switch r := response.(type) {
	case *kmsg.MetadataResponse:
		r.Brokers = []kmsg.MetadataResponseBroker{{Host: "broker"}}
		r.Topics = []kmsg.MetadataResponseTopic{{
			Topic: new("orders"), TopicID: id,
			Partitions: []kmsg.MetadataResponseTopicPartition{{LeaderEpoch: f.epoch}},
		}}
	case *kmsg.ConsumerGroupHeartbeatResponse:
		f.lastHeartbeat = f.Clock.Now()
		r.MemberEpoch, r.HeartbeatIntervalMillis = 1, 5000
		r.Assignment = &kmsg.ConsumerGroupHeartbeatResponseAssignment{
			Topics: []kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{{TopicID: id, Partitions: []int32{0}}},
		}
	case *kmsg.OffsetFetchResponse:
		r.Groups = []kmsg.OffsetFetchResponseGroup{{Topics: []kmsg.OffsetFetchResponseGroupTopic{
			{Partitions: []kmsg.OffsetFetchResponseGroupTopicPartition{{Offset: f.committed}}},
		}}}
	case *kmsg.OffsetCommitResponse:
		f.committed = request.(*kmsg.OffsetCommitRequest).Topics[0].Partitions[0].Offset
		r.Topics = []kmsg.OffsetCommitResponseTopic{
			{TopicID: id, Partitions: make([]kmsg.OffsetCommitResponseTopicPartition, 1)},
		}
	case *kmsg.FetchResponse:
		if p := request.(*kmsg.FetchRequest).Topics[0].Partitions[0]; p.FetchOffset > f.ends[p.CurrentLeaderEpoch] {
			r.Topics = []kmsg.FetchResponseTopic{{
				TopicID:    id,
				Partitions: []kmsg.FetchResponseTopicPartition{{ErrorCode: int16(protocol.OffsetOutOfRange)}},
			}}
		}
	case *kmsg.ListOffsetsResponse:
		r.Topics = []kmsg.ListOffsetsResponseTopic{{Partitions: make([]kmsg.ListOffsetsResponseTopicPartition, 1)}}
		if p := request.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0]; p.Timestamp == requests.LogEnd {
			r.Topics[0].Partitions[0].Offset = f.ends[p.CurrentLeaderEpoch]
		}
	}
	return response
}

func TestDeposedLeaderDoesNotResetTheOffset(t *testing.T) {
	if f := startMember(t, 100, 90, 100); f.committed != 100 {
		t.Errorf("got the committed offset %d, want 100, which the new leader has", f.committed)
	}
}

func TestOffsetBeyondTheEndIsReset(t *testing.T) {
	if f := startMember(t, 100, 90); f.committed != 0 {
		t.Errorf("got the committed offset %d, want 0", f.committed)
	}
}

// Requests wait for a connection and behind other requests, so an attempt can take longer than its timeout.
func TestMemberThatIsCutOffStopsItsChildrenWithinItsSession(t *testing.T) {
	f := startMember(t, 0, 0)
	f.intercept = func(call kafkaclient.Call) (time.Duration, error) {
		if call.Address == kafkaclient.AnyBroker {
			return 9 * time.Second, nil
		}
		return call.Timeout + 8*time.Second, os.ErrDeadlineExceeded
	}
	f.Advance(f.lastHeartbeat.Add(44 * time.Second).Sub(f.Clock.Now()))
	if f.children != 0 {
		t.Error("the child still runs when the coordinator is about to hand over its partition")
	}
	f.intercept = nil
	if f.Advance(time.Minute); f.children != 1 {
		t.Errorf("got %d children after the network is back, want 1", f.children)
	}
}

func TestMemberKeepsItsChildrenAfterOneServerError(t *testing.T) {
	f := startMember(t, 0, 0)
	f.intercept = func(call kafkaclient.Call) (time.Duration, error) {
		if _, is := call.Request.(*kmsg.ConsumerGroupHeartbeatRequest); !is {
			return 0, nil
		}
		f.intercept = nil
		return 0, protocol.Errorf(protocol.UnknownServerError, "")
	}
	if f.Advance(time.Minute); f.started != 1 || f.children != 1 {
		t.Errorf("got %d starts and %d running children, want 1 and 1", f.started, f.children)
	}
}

// A fetch session leaves out a partition without news, even if the member has lost it and got it back.
func TestEndIsLookedUpIfNoFetchReportsIt(t *testing.T) {
	f := startMember(t, 7, 7)
	var status kafkaclient.MemberStatus
	f.member.Tell(kafkaclient.DescribeMember{
		ReplyTo: kit.AddressFor("test", func(reply any) { status = reply.(kafkaclient.MemberStatus) }),
	})
	if f.Advance(time.Second); len(status.Partitions) != 1 || status.Partitions[0].Lag != 0 {
		t.Errorf("got %+v, want a lag of 0", status)
	}
}
