package groups

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/evidence"
)

// example is a group whose member has fetched up to offset 20 for a minute, and has committed 5.
type example struct {
	group   *Group
	seen    *observations
	history *evidence.History
	fetch   *evidence.Fetch // nil: there is none
}

var (
	app    = evidence.Client{ID: "app", Host: "10.0.0.1"}
	orders = evidence.Partition{Topic: "orders"}
)

func diagnosed(change func(*example)) *Group {
	e := &example{
		group: &Group{
			Name: "billing", State: "Stable", Positions: []*Position{{Topic: "orders", Offset: new(int64(5))}},
			Members: []Member{{ID: "m", Client: app.ID, Host: app.Host, Partitions: map[string][]int32{"orders": {0}}}},
		},
		seen:    newObservations(),
		history: &evidence.History{Observed: time.Hour, Commits: []evidence.Commit{{Partition: orders, Still: time.Minute}}},
		fetch:   &evidence.Fetch{Client: app, Partition: orders, Offset: 20, From: 5, Busy: time.Minute, Served: true},
	}
	change(e)
	if e.seen.histories[e.group.Name] = e.history; e.fetch != nil {
		e.seen.addReport(1, &evidence.Report{Fetches: []evidence.Fetch{*e.fetch}})
	}
	e.group.measure(map[string]topicLogs{"orders": {partitions: map[int32]*partitionLog{0: {end: 20}}}})
	e.group.sum()
	e.group.diagnose(e.seen)
	return e.group
}

// rebalanced gives the example one cause each second, the last of them age ago.
func rebalanced(age time.Duration, causes ...evidence.Cause) func(*example) {
	return func(e *example) {
		e.history.Commits[0].Still = 0
		for i, cause := range causes {
			e.history.Rebalances = append(e.history.Rebalances, evidence.Rebalance{
				Member: evidence.Member{Client: app}, Cause: cause, Epoch: int32(i),
				Age: age + time.Duration(len(causes)-1-i)*time.Second,
			})
		}
	}
}

// replaced has one member after the other leave, and another join in its place.
func replaced(e *example, pairs ...[2]string) {
	var causes []evidence.Cause
	for range pairs {
		causes = append(causes, evidence.Left, evidence.Joined)
	}
	rebalanced(0, causes...)(e)
	for i := range e.history.Rebalances {
		e.history.Rebalances[i].Name = pairs[i/2][i%2]
	}
}

func TestAReasonNeedsEvidence(t *testing.T) {
	const joined, again, left = evidence.Joined, evidence.Rejoined, evidence.Left
	blockAt := func(e *example, age float64) {
		e.fetch.Offset, e.fetch.Committed = 5, true
		e.seen.blocked[topicPartition{"orders", 0}] = &transactions.Blocked{
			LastStable: 5, End: 20, Transaction: transactions.Transaction{AgeSeconds: &age},
		}
	}
	for name, test := range map[string]struct {
		change func(*example)
		want   string
	}{
		"no commit":                          {func(*example) {}, "not committing"},
		"a recent commit":                    {func(e *example) { e.history.Commits[0].Still = time.Second }, ""},
		"commits once a minute":              {func(e *example) { e.history.Commits[0].Interval = time.Minute }, ""},
		"the first records for long":         {func(e *example) { e.fetch.Busy = time.Second }, ""},
		"records after its last fetch":       {func(e *example) { e.fetch.Offset = 5 }, ""},
		"the same records again":             {func(e *example) { e.fetch.Offset, e.fetch.Behind = 5, true }, "not committing"},
		"another address at the leader":      {func(e *example) { e.fetch.Host = "" }, "not committing"},
		"an old fetch":                       {func(e *example) { e.fetch.Idle = time.Minute }, "not fetching"},
		"the fetch of another client":        {func(e *example) { e.fetch.ID = "other" }, "not fetching"},
		"a last offset that may be a marker": {func(e *example) { *e.group.Positions[0].Offset = 19 }, ""},
		"a storage error":                    {func(e *example) { e.fetch.Code = kerr.KafkaStorageError.Code }, "fetch error"},
		"a seek beyond the end": {func(e *example) {
			e.fetch.Offset, e.fetch.Code = 99, kerr.OffsetOutOfRange.Code
		}, "offset out of range"},
		"a silent node": {func(e *example) { e.fetch, e.seen.silentNodes = nil, []string{"node 2"} }, "?"},
		"Apache Kafka": {func(e *example) {
			e.fetch, e.history, e.seen.historyErrs["billing"] = nil, nil, errNoEvidence
		}, "?"},
		"unknown members":     {func(e *example) { e.group.Members, e.group.membersErr = nil, errNoAnswer }, "?"},
		"no owner":            {func(e *example) { e.group.Members[0].Partitions, e.fetch = nil, nil }, "unassigned"},
		"idle":                {func(e *example) { e.group.Members, *e.group.Positions[0].Offset = nil, 20 }, ""},
		"a long transaction":  {func(e *example) { blockAt(e, 60) }, "open transaction"},
		"a brief transaction": {func(e *example) { blockAt(e, 1) }, ""},
		"read_uncommitted":    {func(e *example) { blockAt(e, 60); e.fetch.Offset, e.fetch.Committed = 20, false }, "not committing"},
		"a cooperative start": {rebalanced(0, joined, joined, again, joined, again, joined, again), ""},
		"one restart":         {rebalanced(0, joined, left, joined), ""},
		"a crash loop":        {rebalanced(0, joined, left, joined, evidence.SessionTimeout, joined), "rebalances"},
		"enforced rebalances": {rebalanced(0, joined, again, again, again), "rebalances"},
		"a past crash loop":   {rebalanced(time.Minute, joined, left, joined, left, joined), ""},
		"a throttle has ended the session": {func(e *example) {
			rebalanced(0, joined, evidence.SessionTimeout)(e)
			e.group.Members = nil
			e.seen.addReport(1, &evidence.Report{Throttles: []evidence.Throttle{{Client: app, Quota: "consumer_byte_rate"}}})
		}, "quota, no members"},
		"a rolling deployment": {func(e *example) {
			replaced(e, [2]string{"a", "d"}, [2]string{"b", "e"}, [2]string{"c", "f"})
		}, ""},
		"members drop out in turn, and none commits": {func(e *example) {
			replaced(e, [2]string{"a", "d"}, [2]string{"b", "e"}, [2]string{"c", "f"})
			e.history.Commits[0].Still = time.Minute
		}, "rebalances"},
		"a successor drops out": {func(e *example) { replaced(e, [2]string{"a", "b"}, [2]string{"b", "c"}) }, "rebalances"},
		"a new record just after a change of the leader": {func(e *example) {
			e.fetch, e.group.Positions[0].TimeLag = nil, new(1.0)
		}, ""},
		"a timestamp in the future": {func(e *example) { e.group.Positions[0].TimeLag = new(0.0) }, "not committing"},
		"a fetch that is left over on a former leader": {func(e *example) {
			e.history.Commits[0].Interval, e.history.Commits[0].Still = time.Minute, 3*time.Minute
			e.fetch.Idle = 20 * time.Second
			e.seen.addReport(2, &evidence.Report{Fetches: []evidence.Fetch{{Client: app, Partition: orders, Offset: 5, Idle: time.Hour}}})
		}, ""},
		"rare commits in another partition": {func(e *example) {
			e.group.Members[0].Partitions["other"] = []int32{0}
			e.history.Commits = append(e.history.Commits, evidence.Commit{
				Partition: evidence.Partition{Topic: "other"}, Still: 20 * time.Second, Interval: 25 * time.Second,
			})
		}, ""},
		"a read_committed group with the same client id": {func(e *example) {
			blockAt(e, 60)
			*e.group.Positions[0].Offset, e.history.Commits[0].Still = 15, time.Second
			e.seen.addReport(1, &evidence.Report{Fetches: []evidence.Fetch{{Client: app, Partition: orders, Offset: 20}}})
		}, ""},
		"read_uncommitted on Apache Kafka": {func(e *example) {
			blockAt(e, 60)
			*e.group.Positions[0].Offset = 15
			e.fetch, e.history, e.seen.historyErrs["billing"] = nil, nil, errNoEvidence
		}, "?"},
		"an old denial with the same client id": {func(e *example) {
			e.seen.addReport(1, &evidence.Report{Denials: []evidence.Denial{{Client: app, Group: "billing", Age: 30 * time.Minute}}})
		}, "not committing"},
		"an outsider is denied": {func(e *example) {
			e.history.Commits[0].Still = 0
			e.seen.addReport(1, &evidence.Report{Denials: []evidence.Denial{{Client: evidence.Client{ID: "x"}, Group: "billing"}}})
		}, ""},
	} {
		if g := diagnosed(test.change); summarize([]*Group{g})[0].Stuck() != test.want {
			t.Errorf("%s: got %+v and %q, want %q", name, g.Reasons, g.Unchecked, test.want)
		}
	}
}

func TestNamesStayTextInReasons(t *testing.T) {
	const hostile = "a; rm -rf \x1b[2J\n"
	for _, change := range []func(*example){
		func(e *example) { e.group.Members[0].Client, e.group.Members[0].ID = hostile, hostile },
		func(e *example) { e.group.Name, e.group.Members = hostile, nil },
	} {
		reason := diagnosed(change).Reasons[0]
		if text := fmt.Sprint(reason.Summary, reason.Facts); strings.ContainsAny(text, "\x1b\n") || strings.Contains(reason.Advice, "rm -rf") {
			t.Errorf("got %q and %q", text, reason.Advice)
		}
	}
}

func TestAServerWithoutEvidenceIsRecognized(t *testing.T) {
	kafka := func(context.Context, kmsg.Request) (kmsg.Response, error) {
		return kmsg.NewPtrDescribeGroupsResponse(), nil
	}
	if report, err := askNode(t.Context(), kafka, &evidence.Query{}); !errors.Is(err, errNoEvidence) {
		t.Errorf("got %+v, %v", report, err)
	}
}

func TestGroupsAreDescribedIfASilentNodeIsAskedForTheirCoordinators(t *testing.T) {
	calls := 0
	describe := func(_ context.Context, names ...string) ([]string, error) {
		if calls++; calls == 1 {
			return nil, &kadm.ShardErrors{AllFailed: true}
		}
		return names, nil
	}
	found, err := describeTwice(&cluster{ctx: t.Context(), unlisted: errNoAnswer}, describe, []string{"billing"})
	if err != nil || len(found) != 1 {
		t.Errorf("got %q, %v", found, err)
	}
}
