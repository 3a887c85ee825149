package coordinator

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestHeartbeatsNeedARecentLeadershipCheck(t *testing.T) {
	r := reads{confirmed: time.Unix(100, 0)}
	for _, body := range []any{
		&kmsg.HeartbeatRequest{}, &kmsg.ConsumerGroupHeartbeatRequest{MemberEpoch: 1}, &kmsg.StreamsGroupHeartbeatRequest{MemberEpoch: 1},
	} {
		for age, want := range map[time.Duration]bool{time.Second: false, heartbeatLease: true, -time.Hour: true} {
			if got := r.needsCheck(body, r.confirmed.Add(age)); got != want {
				t.Errorf("%T after %v: got %t", body, age, got)
			}
		}
	}
}
