package groups

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestOneRuleGivesTheLag(t *testing.T) {
	logs := map[string]topicLogs{
		"orders":  {partitions: map[int32]*partitionLog{0: {start: 10, end: 100}, 1: {start: 10, end: 100}}},
		"offline": {partitions: map[int32]*partitionLog{0: {start: -1, end: -1}}},
		"hidden":  {err: kerr.TopicAuthorizationFailed},
		"future":  {err: kerr.UnknownTopicOrPartition},
	}
	at := func(offset int64, reported *int64) []*Position {
		return []*Position{{Topic: "orders", Offset: &offset, Lag: reported}}
	}
	for name, test := range map[string]struct {
		Group
		want string
	}{
		"one commit":             {Group{Positions: at(100, nil)}, "90 records behind"},
		"commit below the start": {Group{Positions: at(3, nil)}, "180 records behind"},
		"commit beyond the end":  {Group{Positions: at(500, nil)}, "90 records behind"},
		"subscription":           {Group{subscribed: []string{"orders", "future"}}, "180 records behind"},
		"share group":            {Group{Positions: at(50, new(int64(5)))}, "95 records behind"},
		"share below the start":  {Group{Positions: at(0, new(int64(100)))}, "180 records behind"},
		"unknown commits":        {Group{subscribed: []string{"orders"}, offsetsErr: errNoAnswer}, "lag unknown"},
		"unknown members":        {Group{Positions: at(100, nil), membersErr: errNoAnswer}, "at least 90 records behind"},
		"hidden topic":           {Group{subscribed: []string{"orders", "hidden"}}, "at least 180 records behind"},
		"no leader":              {Group{subscribed: []string{"orders", "offline"}}, "at least 180 records behind, 1 partition unknown"},
	} {
		test.measure(logs)
		test.sum()
		if _, got, _ := strings.Cut(test.sentence(piped), "members, "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestTheLagCanBeLimitedToOneTopic(t *testing.T) {
	got := onlyTopic([]*Group{
		{Name: "both", Positions: []*Position{{Topic: "a"}, {Topic: "b"}}, subscribed: []string{"c"}},
		{Name: "other", Positions: []*Position{{Topic: "b"}}},
		{Name: "subscriber", subscribed: []string{"a"}},
	}, "a")
	if len(got) != 2 || strings.Join(got[0].topics(), " ") != "a" || got[1].Name != "subscriber" {
		t.Errorf("got %+v", got)
	}
}
