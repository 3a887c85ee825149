package events

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func newRecorder() (*Recorder, *time.Time) {
	now := time.Unix(1_800_000_000, 123_456_789)
	return &Recorder{Node: 1, Now: func() time.Time { return now }, Wake: func() {}}, &now
}

func TestThePartsOfAGradualEventAreGathered(t *testing.T) {
	r, now := newRecorder()
	for partition := range 1000 {
		r.Record(Event{Kind: LeadersMoved, Text: "moved", Count: 1, Topics: []string{fmt.Sprint("t", partition%200)}})
		*now = now.Add(5 * time.Millisecond)
	}
	if taken, next := r.Take(false); len(taken) != 0 || next != quietTime-5*time.Millisecond {
		t.Fatalf("got %d events and %v to wait", len(taken), next)
	}
	*now = now.Add(quietTime)
	taken, next := r.Take(false)
	if len(taken) != 1 || next != 0 {
		t.Fatalf("got %d events and %v to wait", len(taken), next)
	}
	if e := taken[0]; e.Count != 1000 || len(e.Topics) != maxNames || !e.Truncated || e.Time.Nanosecond() != 123e6 ||
		!(&Query{Topic: "t199"}).Matches(&e) {
		t.Errorf("got %+v", e)
	}
}

func TestRetentionNamesEveryTopic(t *testing.T) {
	r, _ := newRecorder()
	for topic := range 250 {
		r.Record(Event{Kind: RecordsExpired, Count: 1, Topics: []string{fmt.Sprint("t", topic)}})
	}
	taken, _ := r.Take(true)
	merged := Merge(slices.Concat(taken, taken))
	for topic, want := range map[string]int{"t0": 1, "t249": 1, "other": 0} {
		query := Query{Topic: topic}
		if got := slices.DeleteFunc(slices.Clone(merged), func(e Event) bool { return !query.Matches(&e) }); len(got) != want {
			t.Errorf("%s: got %d events", topic, len(got))
		}
	}
}

func TestAFloodOfOneKindIsBoundedAndLeavesTheOthers(t *testing.T) {
	r, _ := newRecorder()
	for group := range 100_000 {
		r.Record(Event{Kind: MemberExpelled, Cause: strings.Repeat("x", 5000), Count: 1, Groups: []string{fmt.Sprint(group)}})
	}
	r.Record(OfNode(NodeCrashed, 1, "has crashed"))
	taken, _ := r.Take(true)
	var sum int64
	for _, e := range taken {
		if sum += e.Count; len(e.Cause) > maxTextBytes || len(e.Groups) > 1 && e.Cause != "" {
			t.Fatalf("got %+v", e)
		}
	}
	if len(taken) != perMinute+2 || sum != 100_000 || taken[len(taken)-1].Text != "node 1 has crashed" {
		t.Errorf("got %d events that count %d", len(taken), sum)
	}
}

func TestANodeThatWasFrozenBlamesNoPeer(t *testing.T) {
	r, now := newRecorder()
	r.Record(OfNode(LinkDown, 2, "is away"))
	r.Record(Event{Kind: NodePaused, Time: now.Add(-time.Minute)})
	r.Record(OfNode(ISRShrunk, 2, "lags"))
	*now = now.Add(afterPause)
	r.Record(OfNode(LinkDown, 3, "is away"))
	if taken, _ := r.Take(true); len(taken) != 2 || taken[0].Kind != NodePaused || taken[1].Text != "node 3 is away" {
		t.Errorf("got %+v", taken)
	}
}

func TestAClockThatIsSetBackHoldsNoEvent(t *testing.T) {
	r, now := newRecorder()
	r.Record(Event{Kind: LeadersMoved})
	*now = now.Add(-time.Hour)
	if taken, _ := r.Take(false); len(taken) != 1 {
		t.Errorf("got %v", taken)
	}
}

func TestMergeJoinsCopiesAndAccountsButNoRepetitions(t *testing.T) {
	at := func(kind Kind, second int64, seenBy int32) Event {
		return Event{Kind: kind, Time: time.Unix(second, 0), SeenBy: []int32{seenBy}}
	}
	var got []string
	for _, e := range Merge([]Event{
		at(LinkDown, 1, 2), at(LinkDown, 0, 1), at(LinkDown, 5, 1), at(LinkDown, 6, 2), at(LinkDown, 60, 4),
		at(NodePaused, 2, 3), at(NodePaused, 2, 3), at(NodePaused, 3, 3),
	}) {
		got = append(got, fmt.Sprint(e.Time.Unix(), " ", e.Kind, e.SeenBy))
	}
	want := []string{"0 link-down[1 2]", "2 node-paused[3]", "3 node-paused[3]", "5 link-down[1 2]", "60 link-down[4]"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAProblemIsFoundByTheTopicsInItsText(t *testing.T) {
	e := Event{Phase: Begins, Text: "2 partitions have no leader, in orders, a-b; node 1 cannot serve clicks-12: no"}
	for topic, want := range map[string]bool{"orders": true, "a-b": true, "clicks": true, "order": false, "a": false} {
		if got := (&Query{Topic: topic}).Matches(&e); got != want {
			t.Errorf("%s: got %t", topic, got)
		}
	}
}

func TestEachKindIsDefinedOnce(t *testing.T) {
	seen := map[Kind]bool{}
	for at, row := range slices.Concat(Occurrences, Problems) {
		isProblem := at >= len(Occurrences)
		if seen[row.Kind] || row.Means == "" || isProblem != (row.Cost != "") || isProblem && row.Advice+row.Manual == "" {
			t.Errorf("got the row %+v", row)
		}
		seen[row.Kind] = true
	}
}
