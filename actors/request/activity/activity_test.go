package activity

import (
	"strconv"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/storage/wal"
)

var (
	start   = time.Unix(1_000_000, 0)
	billing = evidence.Client{ID: "billing", Host: "10.0.0.1"}
	orders  = &partition.Replica{Topic: "orders", Group: 1}
)

func fetchesOf(table *Table, now time.Time, client evidence.Client) ([]evidence.Fetch, bool) {
	return table.Fetches(now, NewClients([]evidence.Client{client}), map[string]bool{"orders": true})
}

func TestAFetchTakesNoLockAndAllocatesNothing(t *testing.T) {
	table := new(Table)
	reader, fetch := table.Open(billing, ""), Fetch{Behind: true}
	reader.Fetched(start, orders, fetch)
	table.mutex.Lock()
	reader.mutex.Lock()
	if allocations := testing.AllocsPerRun(100, func() { fetch.Offset++; reader.Fetched(start, orders, fetch) }); allocations > 0 {
		t.Errorf("got %v allocations", allocations)
	}
}

func TestAReportSaysSinceWhenRecordsHaveComeAndHidesOtherHosts(t *testing.T) {
	table := new(Table)
	reader := table.Open(billing, "")
	reader.Fetched(start, orders, Fetch{Offset: 5})
	reader.Fetched(start.Add(time.Minute), orders, Fetch{Offset: 6})
	reader.Fetched(start.Add(61*time.Second), orders, Fetch{Offset: 9, Committed: true, Wait: time.Second})
	want := evidence.Fetch{
		Client: evidence.Client{ID: "billing"}, Partition: evidence.Partition{Topic: "orders"}, Idle: time.Second,
		Offset: 9, Committed: true, Served: true, From: 5, Busy: 3 * time.Second,
	}
	got, _ := fetchesOf(table, start.Add(63*time.Second), evidence.Client{ID: "billing", Host: "10.0.0.2"})
	if len(got) != 1 || got[0] != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got, _ := fetchesOf(table, start, evidence.Client{ID: "other", Host: billing.Host}); len(got) > 0 {
		t.Errorf("got %+v for another client id", got)
	}
}

func TestCursorsAreBoundedAndGivenBack(t *testing.T) {
	table := new(Table)
	greedy, late := table.Open(evidence.Client{ID: "greedy"}, ""), table.Open(billing, "")
	replica := &partition.Replica{Topic: "other"}
	for group := range wal.GroupID(maxCursors + 10) {
		replica.Group = group
		greedy.Fetched(start, replica, Fetch{})
	}
	late.Fetched(start, orders, Fetch{})
	if got, incomplete := fetchesOf(table, start, billing); len(got) > 0 || !incomplete || table.cursors.Load() != maxCursors {
		t.Errorf("got %+v, incomplete: %t, with %d cursors", got, incomplete, table.cursors.Load())
	}
	if greedy.Fetched(start.Add(2*retention), replica, Fetch{}); table.cursors.Load() != 1 {
		t.Errorf("got %d cursors after the retention", table.cursors.Load())
	}
	greedy.Close()
	greedy.Close()
	if greedy.Fetched(start, orders, Fetch{}); table.cursors.Load() != 0 {
		t.Errorf("got %d cursors after Close", table.cursors.Load())
	}
}

func TestIncidentsAreBoundedAndExpire(t *testing.T) {
	table := new(Table)
	for i := range 5 * maxIncidents {
		table.Denied(start, Denial{Topic: strconv.Itoa(i)})
	}
	denials, _ := table.Incidents(start)
	if _, kept := denials[Denial{Topic: strconv.Itoa(5*maxIncidents - 1)}]; !kept || len(denials) > 2*maxIncidents {
		t.Errorf("got %d denials, with the last: %t", len(denials), kept)
	}
	if denials, _ = table.Incidents(start.Add(2 * retention)); len(denials) > 0 {
		t.Errorf("got %d old denials", len(denials))
	}
}

// BenchmarkFetched measures what a fetch of 1,000 partitions pays for each of them.
func BenchmarkFetched(b *testing.B) {
	reader, replicas := new(Table).Open(billing, ""), make([]*partition.Replica, 1000)
	for i := range replicas {
		replicas[i] = &partition.Replica{Topic: "orders", Group: wal.GroupID(i + 1)}
	}
	fetch := Fetch{Behind: true}
	for i := 0; b.Loop(); i++ {
		fetch.Offset++
		reader.Fetched(start, replicas[i%len(replicas)], fetch)
	}
}
