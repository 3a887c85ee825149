package groupactor

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

const day = 24 * time.Hour // offsets are kept for one here

// keepsFor checks that an offset is there until just before some time has passed from now on, and then gone.
func (s *scene) keepsFor(wait time.Duration) {
	s.t.Helper()
	s.core.expire(s.now.Add(wait - time.Second))
	s.commit(protocol.None)
	if _, known := s.core.offsets.Get(orders); !known {
		s.t.Fatalf("got no offset, want it kept for %s", wait)
	}
	s.core.expire(s.now.Add(wait))
	s.commit(protocol.None)
	if _, known := s.core.offsets.Get(orders); known {
		s.t.Fatalf("got an offset, want it gone after %s", wait)
	}
}

// joinAlone puts the only member into a classic group and returns its id. The session is an hour.
func (s *scene) joinAlone(topic string) string {
	s.t.Helper()
	join := joinOf("")
	subscription := kmsg.NewConsumerMemberMetadata()
	subscription.Topics = []string{topic}
	join.SessionTimeoutMillis, join.Protocols[0].Metadata = 3_600_000, subscription.AppendTo(nil)
	one := s.ask(join)
	joined := s.commit(protocol.None)[one].result.(*kmsg.JoinGroupResponse)
	sync := kmsg.NewPtrSyncGroupRequest()
	sync.MemberID, sync.Generation = joined.MemberID, joined.Generation
	s.ask(sync)
	s.commit(protocol.None)
	s.mustBe("classic", "Stable")
	return joined.MemberID
}

func (s *scene) leaveClassic(id string) {
	leave := kmsg.NewPtrLeaveGroupRequest()
	leave.MemberID = id
	s.ask(leave)
	s.commit(protocol.None)
	s.mustBe("classic", "Empty")
}

func (s *scene) commitAs(id string, epoch int32, retention time.Duration) {
	s.t.Helper()
	commit := commitOf(7, "")
	commit.Version, commit.Generation, commit.MemberID = 9, epoch, id
	commit.Items[0].Retention = retention
	one := s.ask(commit)
	if got := s.commit(protocol.None)[one]; got.code != protocol.None {
		s.t.Fatalf("got %s for a commit", got.code)
	}
}

// A member has nothing to read for days, so that it commits nothing, and is restarted. Whatever its protocol,
// the time begins when it left, also for an offset whose commit named a time of its own.
func TestOffsetsAreKeptFromWhenTheLastMemberLeft(t *testing.T) {
	for _, test := range []struct {
		retention, want time.Duration
	}{{-1, day}, {time.Hour, time.Hour}} {
		s := newScene(t)
		id := s.joinAlone("orders")
		s.commitAs(id, 1, test.retention)
		s.now = s.now.Add(10 * day)
		s.core.expire(s.now)
		s.leaveClassic(id)
		s.keepsFor(test.want)

		topics := newCluster(t)
		topics.create("orders", 3)
		s = newScene(t)
		s.core.settings.Image = func() *image.Image { return topics.image }
		s.ask(heartbeatOf("m1", 0))
		s.commit(protocol.None)
		s.commitAs("m1", firstEpoch, test.retention)
		s.now = s.now.Add(10 * day)
		s.core.expire(s.now)
		s.ask(heartbeatOf("m1", -1))
		s.commit(protocol.None)
		s.mustBe("consumer", "Empty")
		s.keepsFor(test.want)
	}
}

// The next coordinator goes by the time of the record that begins the epoch in which nobody is there, and by
// that of its own beginning if it does not know that.
func TestNextCoordinatorKnowsSinceWhenNobodyIsThere(t *testing.T) {
	for _, known := range []bool{true, false} {
		s := newScene(t)
		s.ask(heartbeatOf("m1", 0))
		s.commit(protocol.None)
		s.commitAs("m1", firstEpoch, -1)
		s.now = s.now.Add(10 * day)
		s.ask(heartbeatOf("m1", -1))
		s.commit(protocol.None)
		if known {
			s.log.Since = s.now
		}
		s.log.Offsets = s.core.offsets
		s.now = s.now.Add(time.Hour)
		s.reload()
		if known {
			s.keepsFor(day - time.Hour)
		} else {
			s.keepsFor(day)
		}
	}
}

// A program that chooses its partitions by itself commits under the name of a group that had members once.
func TestOffsetsOfProgramsThatAreNoMembersAreKeptFromTheirCommit(t *testing.T) {
	s := newScene(t)
	s.leaveClassic(s.joinAlone("orders"))
	s.now = s.now.Add(10 * day)
	s.commitAs("", -1, -1)
	s.keepsFor(day)

	s = newScene(t)
	s.ask(heartbeatOf("m1", 0))
	s.ask(heartbeatOf("m1", -1))
	s.commit(protocol.None)
	s.now = s.now.Add(10 * day)
	s.commitAs("", -1, -1)
	s.keepsFor(day)
}

// A group goes on without a topic, by mistake perhaps, that it has read for long without a new record.
func TestOffsetsAreKeptFromWhenTheirTopicWasGivenUp(t *testing.T) {
	s := newScene(t)
	id := s.joinAlone("orders")
	s.commitAs(id, 1, -1)
	s.now = s.now.Add(10 * day)
	s.leaveClassic(id)
	s.joinAlone("payments")
	s.keepsFor(day)

	s = newScene(t)
	s.core.settings.Consumer.Session = 100 * day
	s.ask(heartbeatOf("m1", 0))
	s.commit(protocol.None)
	s.commitAs("m1", firstEpoch, -1)
	s.now = s.now.Add(10 * day)
	other := heartbeatOf("m1", firstEpoch)
	other.SubscribedTopicNames = []string{"payments"}
	one := s.ask(other)
	s.mustHeartbeat(s.commit(protocol.None)[one], protocol.None)
	s.keepsFor(day)
}
