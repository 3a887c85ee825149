package consumer

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/grouptest"
)

// TestAssignmentIsRepeatedUntilReported plays a member that loses a response and, like librdkafka after a
// timeout, continues with heartbeats that have only its id and epoch.
func TestAssignmentIsRepeatedUntilReported(t *testing.T) {
	type step struct{ call, want string } // An empty want accepts any response.
	for name, steps := range map[string][]step{
		"revoked partitions": {
			{"hb m1 2", "member=m1 epoch=2 [a:0,1]"},
			{"hb m1 2 owned=a:0,1,2,3", "member=m1 epoch=2 [a:0,1]"},
			{"hb m1 2 owned=a:0,1", "member=m1 epoch=3"},
			{"hb m1 3", "member=m1 epoch=3"},
		},
		"added partitions": {
			{"hb m1 2 owned=a:0,1", ""},
			{"hb m2 3", "member=m2 epoch=3 [a:2,3]"},
			{"hb m2 3", "member=m2 epoch=3 [a:2,3]"},
			{"hb m2 3 owned=a:2,3", "member=m2 epoch=3"},
			{"hb m2 3", "member=m2 epoch=3"},
		},
		"added partitions, then a new epoch": {
			{"hb m1 2 owned=a:0,1", ""},
			{"hb m2 3", "member=m2 epoch=3 [a:2,3]"},
			{"hb m3 0 names=b", ""},
			{"hb m2 3", "member=m2 epoch=4 [a:2,3]"},
		},
		"new coordinator": {
			{"restore", ""},
			{"hb m1 2", "member=m1 epoch=2 [a:0,1]"},
			{"hb m1 2 owned=a:0,1", "member=m1 epoch=3"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := &player{t: t, now: time.Unix(1000, 0), topics: newCluster(), log: grouptest.Log{}}
			for _, call := range []string{
				"group", "topic a 4", "hb m1 0 names=a", "hb m1 2 owned=a:0,1,2,3", "hb m2 0 names=a",
				"hb m1 2", // The response revokes partitions 2 and 3.
			} {
				p.call(call)
			}
			for i, s := range steps {
				if got := p.call(s.call)[0]; s.want != "" && got != s.want {
					t.Fatalf("step %d, %s: got %q, want %q", i, s.call, got, s.want)
				}
			}
		})
	}
}
