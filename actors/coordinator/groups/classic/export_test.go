package classic

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A group was given back in the middle of a rebalance: one member has all, and the other one nothing. Both
// are told to join again after a while, once.
func TestAdoptedGroupSharesEvenlyInTheEnd(t *testing.T) {
	now := time.Unix(1000, 0)
	from := Exported{Generation: 3, Uneven: true}
	for _, id := range []string{"a", "b"} {
		from.Members = append(from.Members, ExportedMember{
			ID: id, Session: time.Hour, Rebalance: time.Minute,
			Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "p"}},
		})
	}
	g, _ := Adopt("g", from, &Settings{}, now)
	g.Begin(now)
	if due := now.Add(maxUnbalancedTime); !g.Next().Equal(due) {
		t.Fatalf("got %s for the next look, want %s", g.Next(), due)
	}
	if g.Tick(now.Add(maxUnbalancedTime - time.Second)); g.State() != Stable {
		t.Errorf("got %s before the time", g.State())
	}
	if g.Tick(now.Add(maxUnbalancedTime)); g.State() != PreparingRebalance {
		t.Errorf("got %s, want the members to join again", g.State())
	}
	if next, joinBy := g.Next(), now.Add(maxUnbalancedTime+time.Minute); !next.Equal(joinBy) {
		t.Errorf("got %s for the next look, want the end of the rebalance, %s", next, joinBy)
	}
}
