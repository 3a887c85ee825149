package window

import (
	"slices"
	"testing"
	"unsafe"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

var usual = Limits{Records: 2000, Deliveries: 5}

// tens says that the log consists of batches of ten records.
func tens(o protocol.Offset) protocol.Offset { return (o/10 + 1) * 10 }

func take(w *Window, to protocol.Offset, most int, by SessionID) []Range {
	return w.Acquire(AcquireRequest{To: to, MaxRecords: most, Holder: by, Until: 100, EndOf: tens}, usual)
}

func commit(w *Window) { w.Commit(w.NextWrite().Number) }

// TestARecordInFlightCostsLessThan100Bytes: even if each record has another fate than its neighbours.
func TestARecordInFlightCostsLessThan100Bytes(t *testing.T) {
	if unsafe.Sizeof(run{}) > 24 {
		t.Errorf("a run has %d bytes", unsafe.Sizeof(run{}))
	}
	w := Open(&shares.State{})
	limits := Limits{Records: 4000, Deliveries: 5}
	for w.InFlight() < 3900 { // of two records one is accepted, and the other one has a lock of its own
		at := w.End()
		w.Acquire(AcquireRequest{To: at + 2, MaxRecords: 2, Exact: true, Holder: 1, Until: int64(at), EndOf: tens}, limits)
		w.Acknowledge(1, []Acknowledgement{{First: at + 1, Last: at + 1, Type: Accept}}, limits, 0)
	}
	commit(w)
	if bytes := cap(w.runs) * int(unsafe.Sizeof(run{})) / w.InFlight(); bytes > 100 {
		t.Errorf("a record in flight takes %d bytes", bytes)
	}
}

// TestAPoisonedRecordEndsAlone: of 100 records that fail together, the consumer of the last attempt has one.
func TestAPoisonedRecordEndsAlone(t *testing.T) {
	w := Open(&shares.State{})
	for attempt, want := range []int{100, 100, 100, 50, 1} {
		got := 0
		for _, r := range take(w, 100, 100, 1) {
			got += int(r.Last-r.First) + 1
			if r.Deliveries != int16(attempt+1) {
				t.Errorf("attempt %d is told as %d", attempt+1, r.Deliveries)
			}
		}
		if got != want {
			t.Errorf("attempt %d has %d records, want %d", attempt+1, got, want)
		}
		w.Leave(1, usual)
		commit(w)
	}
	if w.Start() != 1 || w.InFlight() != 99 {
		t.Errorf("after the last attempt the window begins at %d with %d records, want 1 and 99", w.Start(), w.InFlight())
	}
}

// TestBatchesAreTakenWhole: unless the client wants no more than it asks for.
func TestBatchesAreTakenWhole(t *testing.T) {
	w := Open(&shares.State{})
	if got := take(w, 100, 15, 1); !slices.Equal(got, []Range{{0, 19, 1}}) {
		t.Errorf("got %v", got)
	}
	exact := w.Acquire(AcquireRequest{To: 100, MaxRecords: 15, Exact: true, Holder: 1, EndOf: tens}, usual)
	if !slices.Equal(exact, []Range{{20, 34, 1}}) {
		t.Errorf("got %v", exact)
	}
	parts := w.Acquire(AcquireRequest{To: 70, MaxRecords: 100, BatchSize: 12, Holder: 1, EndOf: tens}, usual)
	if !slices.Equal(parts, []Range{{35, 49, 1}, {50, 69, 1}}) {
		t.Errorf("got %v", parts)
	}
}

// TestNobodyGetsWhatIsHidden: records of aborted transactions are final without having been acquired.
func TestNobodyGetsWhatIsHidden(t *testing.T) {
	w := Open(&shares.State{})
	got := w.Acquire(AcquireRequest{To: 50, Skipped: []Span{{0, 9}, {20, 29}}, MaxRecords: 100, Holder: 1, EndOf: tens}, usual)
	if !slices.Equal(got, []Range{{10, 19, 1}, {30, 49, 1}}) {
		t.Errorf("got %v", got)
	}
	if write := w.NextWrite(); write.Start != 10 || len(write.Batches) != 1 {
		t.Errorf("got %+v, want 0 to 9 to be passed and 20 to 29 to be archived", write)
	}
}

// TestNothingIsHandedOutPastTheLimit: but what comes back is, however many there are.
func TestNothingIsHandedOutPastTheLimit(t *testing.T) {
	w := Open(&shares.State{})
	few := Limits{Records: 20, Deliveries: 5}
	ask := AcquireRequest{To: 100, MaxRecords: 100, Holder: 1, EndOf: tens}
	if got := w.Acquire(ask, few); !slices.Equal(got, []Range{{0, 19, 1}}) {
		t.Errorf("got %v", got)
	}
	if got := w.Acquire(ask, few); got != nil {
		t.Errorf("got %v past the limit", got)
	}
	w.Acknowledge(1, []Acknowledgement{{First: 5, Last: 9, Type: Release}}, few, 0)
	if got := w.Acquire(ask, few); got != nil {
		t.Errorf("got %v before the release was durable", got)
	}
	commit(w)
	if got := w.Acquire(ask, few); !slices.Equal(got, []Range{{5, 9, 2}}) {
		t.Errorf("got %v", got)
	}
}

// TestARefusedWriteIsNotPassedByTheNext: the start offset of a write that is accepted lies before the records of
// one that is still under way, and may be refused.
func TestARefusedWriteIsNotPassedByTheNext(t *testing.T) {
	w := Open(&shares.State{})
	take(w, 20, 20, 1)
	w.Acknowledge(1, []Acknowledgement{{First: 0, Last: 9, Type: Accept}}, usual, 0)
	first := w.NextWrite()
	w.Acknowledge(1, []Acknowledgement{{First: 10, Last: 19, Type: Accept}}, usual, 0)
	second := w.NextWrite()
	if first.Start != 10 || second.Start != 0 {
		t.Errorf("got the starts %d and %d, want 10 and 0", first.Start, second.Start)
	}
	w.Rollback(first.Number)
	w.Commit(second.Number)
	if w.Start() != 0 || w.InFlight() != 10 {
		t.Errorf("the window begins at %d with %d records, want those of the refused write", w.Start(), w.InFlight())
	}
}

// TestRetentionPassesRecordsInFlight: they are gone, and acknowledging them does no harm.
func TestRetentionPassesRecordsInFlight(t *testing.T) {
	w := Open(&shares.State{})
	take(w, 40, 40, 1)
	w.Acknowledge(1, []Acknowledgement{{First: 0, Last: 9, Type: Accept}}, usual, 0)
	write := w.NextWrite()
	w.AdvanceStart(25)
	if w.Start() != 25 || w.InFlight() != 15 {
		t.Errorf("the window begins at %d with %d records, want 25 and 15", w.Start(), w.InFlight())
	}
	all := []Acknowledgement{{First: 10, Last: 19, Type: Accept}, {First: 20, Last: 39, Type: Accept}}
	if code := w.Acknowledge(1, all, usual, 0); code != protocol.None {
		t.Errorf("got %v for records of which some are gone", code)
	}
	w.Commit(write.Number)
	commit(w)
	if w.AdvanceStart(60); w.Start() != 60 || w.End() != 60 || w.Next() != 60 || w.Runs() != 0 {
		t.Errorf("got %d to %d, want an empty window at 60", w.Start(), w.End())
	}
}

// BenchmarkConsumers: 100 consumers take 20 records each and accept them, with two writes under way.
func BenchmarkConsumers(b *testing.B) {
	b.ReportAllocs()
	w := Open(&shares.State{})
	var before uint16
	for i := 0; b.Loop(); i++ {
		at := w.End()
		w.Acquire(AcquireRequest{To: at + 20, MaxRecords: 20, Holder: SessionID(i%100 + 1), Until: int64(i), EndOf: tens}, usual)
		if i < 90 {
			continue
		}
		first := at - 90*20
		w.Acknowledge(SessionID((i-90)%100+1), []Acknowledgement{{First: first, Last: first + 19, Type: Accept}}, usual, 0)
		next := w.NextWrite().Number
		w.Commit(before)
		before = next
	}
}

func TestARefusedWriteRepeatsTheEndOfAnArchivingAndTheStart(t *testing.T) {
	w := OpenSparse(0)
	w.ResumeArchiving(3, 1, Limits{})
	w.FinishArchiving(3, 3)
	w.Rollback(w.NextWrite().Number)
	again := w.NextWrite()
	if w.Commit(again.Number); len(again.Batches) != 1 || len(w.TakeSettled()) != 1 {
		t.Fatalf("got %+v after the refusal, want the archived record", again)
	}
	for range 2 {
		if w.MoveStart(9); !w.Changed() {
			t.Fatal("the start is not written")
		}
		w.Rollback(w.NextWrite().Number)
	}
}
