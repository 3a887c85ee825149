package groups

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/internal/show"
)

// What follows --to is understood as people write it.
func TestTargets(t *testing.T) {
	now := time.Date(2026, 12, 24, 8, 30, 0, 0, time.UTC)
	for text, want := range map[string]target{
		"start": {kind: toStart}, " Earliest ": {kind: toStart}, "END": {kind: toEnd},
		"0": {kind: toOffset}, "12": {kind: toOffset, number: 12},
		"+5": {kind: byRecords, number: 5}, "-5": {kind: byRecords, number: -5},
		"2 131": {kind: toOffset, number: 2131},
		"2h":    {kind: toTimestamp, moment: now.Add(-2 * time.Hour)},
	} {
		if got, err := parseTarget(text, now); err != nil || got != want {
			t.Errorf("%q: got %+v, %v, want %+v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "then", "1.5", "99999999999999999999"} {
		if got, err := parseTarget(text, now); !ops.IsMisuse(err) {
			t.Errorf("%q: got %+v, %v, want a misuse", text, got, err)
		}
	}
}

// Partitions are read and written as ranges.
func TestPartitionsAsRanges(t *testing.T) {
	got, err := parseSelection("orders:0-2, 7")
	if err != nil || got.topic != "orders" || len(got.partitions) != 4 || !got.partitions[7] {
		t.Errorf("got %+v, %v", got, err)
	}
	for _, text := range []string{"", ":1", "a:", "a:x", "a:2-1", "a:-1", "a:0-9999999", "a:99999999999"} {
		if got, err := parseSelection(text); err == nil {
			t.Errorf("%q: got %+v, want an error", text, got)
		}
	}
	if got := show.Ranges([]int32{0, 1, 2, 5, 7, 8}, ","); got != "0-2,5,7-8" {
		t.Errorf("got %s", got)
	}
}

// A move never leaves the partition, and counts only records that there are.
func TestMovesCountRecords(t *testing.T) {
	p := Position{Offset: new(int64(2)), Start: new(int64(5)), End: new(int64(20))}
	for then, want := range map[int64]Move{
		0: {Then: 5}, 8: {Then: 8, Skipped: 3}, 99: {Then: 20, Skipped: 15},
	} {
		want.Now = p.Offset
		if got := p.moved(then); got != want {
			t.Errorf("to %d: got %+v, want %+v", then, got, want)
		}
	}
	*p.Offset = 30 // the topic was made anew
	if got := p.moved(15); got.Repeated != 5 || got.Skipped != 0 {
		t.Errorf("got %+v", got)
	}
}

// Whatever is typed after --to and --topic is taken or refused as a misuse, and never means a place before the
// first record.
func FuzzSeek(f *testing.F) {
	for _, text := range []string{"start", "-5", "2h", "orders:0-3,7", "a:-", "a:4294967296", "@1", ":"} {
		f.Add(text)
	}
	now := time.Date(2026, 12, 24, 8, 30, 0, 0, time.UTC)
	f.Fuzz(func(t *testing.T, text string) {
		to, err := parseTarget(text, now)
		if err != nil && !ops.IsMisuse(err) || err == nil && to.kind == toOffset && to.number < 0 {
			t.Errorf("--to %q: got %+v, %v", text, to, err)
		}
		chosen, err := parseSelection(text)
		if err != nil && !ops.IsMisuse(err) || err == nil && chosen.topic == "" {
			t.Errorf("--topic %q: got %q, %v", text, chosen.topic, err)
		}
		for partition := range chosen.partitions {
			if partition < 0 {
				t.Errorf("--topic %q: got partition %d", text, partition)
			}
		}
	})
}

// A group has nothing left to read only if that is known of all its partitions.
func TestUnknownLagIsNotNone(t *testing.T) {
	one := Group{Positions: []*Position{{Lag: new(int64(0))}, {Partition: 1}}}
	one.sum()
	if got, want := one.sentence(piped), "lag unknown"; !strings.HasSuffix(got, want) || one.Lag != nil {
		t.Errorf("got %q, want %q at its end", got, want)
	}
}

// A group whose coordinator moves while the nodes are asked is in the responses of two of them, and listed once.
func TestAGroupThatMovesIsListedOnce(t *testing.T) {
	answer := func(node int32, names ...string) kgo.ResponseShard {
		listed := kmsg.NewPtrListGroupsResponse()
		for _, name := range names {
			one := kmsg.NewListGroupsResponseGroup()
			one.Group = name
			listed.Groups = append(listed.Groups, one)
		}
		return kgo.ResponseShard{Meta: kgo.BrokerMetadata{NodeID: node}, Resp: listed}
	}
	groups, err := new(cluster).listed([]kgo.ResponseShard{answer(1, "moves", "stays"), answer(2, "another", "moves")})
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, one := range groups {
		names = append(names, one.Name)
	}
	if got := strings.Join(names, " "); got != "another moves stays" {
		t.Errorf("got %s", got)
	}
}

func TestTheAgeIsAskedForAgainAfterAnEmptyAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers := [][]kmsg.FetchResponseTopicPartition{nil, {{HighWatermark: 9}}, {{RecordBatches: []byte("batch")}}}
		leader := logreader.RequestFunc(func(context.Context, kmsg.Request) (kmsg.Response, error) {
			next := answers[0]
			answers = answers[1:]
			return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: next}}}, nil
		})
		got, err := fetchBatch(t.Context(), logreader.Reader{Leader: leader}, 0, logreader.Options{})
		if err != nil || string(got.RecordBatches) != "batch" {
			t.Errorf("got %+v, %v", got, err)
		}
	})
}

func TestAListWithoutTheAnswerOfANodeIsIncomplete(t *testing.T) {
	c := &cluster{quiet: true}
	if _, err := c.listed([]kgo.ResponseShard{{Resp: kmsg.NewPtrListGroupsResponse()}, {Err: errNoAnswer}}); err != nil {
		t.Fatal(err)
	}
	for patterns, complete := range map[string]bool{"": false, "billing shop-*": false, "billing": true} {
		if err := c.checkComplete(strings.Fields(patterns)); (err == nil) != complete {
			t.Errorf("group list %s: got %v", patterns, err)
		}
	}
}
