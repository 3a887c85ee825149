package eventlog

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/storage/vfs"
)

var midnight = time.Unix(1_800_000_000, 0).UTC()

func newStore(t *testing.T) (store, *vfs.Mem) {
	mem := vfs.NewMem()
	if err := vfs.MkdirAllSync(mem, "/data/events"); err != nil {
		t.Fatal(err)
	}
	return store{mem, "/data/events"}, mem
}

func add(t *testing.T, s store, at time.Time, kind events.Kind, text string) {
	t.Helper()
	if _, err := s.append(at, []events.Event{{Time: at, Kind: kind, Text: text}}); err != nil {
		t.Fatal(err)
	}
}

func TestEventsAreKeptForAWeek(t *testing.T) {
	s, _ := newStore(t)
	for hour := range 30 * 24 {
		add(t, s, midnight.Add(time.Duration(hour)*time.Hour), events.NodeCrashed, "")
	}
	if report := s.read(&events.Query{}); len(report.Events) < 7*24 || len(report.Events) > 9*24 || len(report.Gaps) > 0 {
		t.Errorf("got %d events, and the gaps %q", len(report.Events), report.Gaps)
	}
}

func TestAFloodOfRoutineEventsIsBoundedReportedAndPushesOutNoFault(t *testing.T) {
	s, mem := newStore(t)
	foreign, _ := mem.Create("/data/events/routine-0.v2.jsonl")
	_ = foreign.Close()
	add(t, s, midnight, events.NodeCrashed, "")
	for second := range 400 {
		add(t, s, midnight.Add(time.Duration(second)*time.Second), events.GroupRebalanced, strings.Repeat("x", 50<<10))
	}
	space, _ := mem.Free("/")
	report := s.read(&events.Query{Kinds: []events.Kind{events.NodeCrashed}})
	if used := space.Total - space.Free; used > maxFiles*fileBytes+1024 || len(report.Events) != 1 ||
		!strings.Contains(fmt.Sprint(report.Gaps), "had no space for its routine events before") {
		t.Errorf("got %d bytes, %d events and the gaps %q", used, len(report.Events), report.Gaps)
	}
	if _, err := mem.Stat("/data/events/routine-0.v2.jsonl"); err != nil {
		t.Errorf("the file of another version is gone: %v", err)
	}
}

func TestATornLineIsCountedAndCostsNoOther(t *testing.T) {
	s, mem := newStore(t)
	add(t, s, midnight, events.NodeCrashed, "first")
	add(t, s, midnight, events.NodeCrashed, "torn")
	file, _ := mem.OpenReadWrite(s.path(faultsPrefix, midnight.UnixMilli()))
	size, _ := file.Size()
	_ = file.Truncate(size - 10)
	add(t, s, midnight, events.NodeCrashed, "last")
	if report := s.read(&events.Query{}); len(report.Events) != 2 || len(report.Gaps) != 1 {
		t.Errorf("got %+v", report)
	}
}

func TestAPowerFailureNeverLooksLikeAnOrderlyStop(t *testing.T) {
	s, mem := newStore(t)
	if err := s.noteOrderlyStop(); err != nil {
		t.Fatal(err)
	}
	mem = mem.DurableClone()
	first := store{mem, s.dir}.takeLastStop()
	if second := (store{mem.DurableClone(), s.dir}).takeLastStop(); first != orderlyStop || second != abruptStop {
		t.Errorf("got %d and %d", first, second)
	}
}

func TestAUserSeesOnlyWhatTheACLsAllow(t *testing.T) {
	both := []string{"open", "secret"}
	all := []events.Event{
		{Kind: events.LeadersMoved, Text: "moved", Count: 9, Topics: both},
		{Kind: events.RecordsExpired, Text: "expired", Count: 9, Topics: both},
		{Kind: events.MemberExpelled, Text: "expelled", Groups: []string{"open"}},
		{Kind: events.TransactionTimeout, Text: "aborted", Transactions: []string{"open"}, Topics: both},
	}
	for want, allowed := range map[string]acl.Resource{
		"moved": acl.Cluster, "expired (topic open)": acl.Topic("open"), "expelled (group open)": acl.Group("open"),
		"aborted (transactional id open)": acl.TransactionalID("open"),
	} {
		var got []string
		for _, e := range all {
			e.Topics, e.Groups, e.Transactions = slices.Clone(e.Topics), slices.Clone(e.Groups), slices.Clone(e.Transactions)
			if restrict(&e, func(resource acl.Resource) bool { return resource == allowed }) {
				got = append(got, e.Sentence())
			}
		}
		if !slices.Equal(got, []string{want}) {
			t.Errorf("with %v got %q, want %q", allowed, got, want)
		}
	}
}
