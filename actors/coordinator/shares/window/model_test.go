package window

import (
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

// record is what the model knows of one offset, without any runs.
type record struct {
	state    shares.RecordState
	previous shares.RecordState
	count    int16
	holder   SessionID
	until    int64
	write    uint16
}

// model does what a window does, offset by offset.
type model struct {
	*testing.T
	w       *Window
	random  *rand.Rand
	records map[protocol.Offset]*record
	limits  Limits
	durable shares.State // what the log has
	open    []Write      // under way, oldest first
	now     int64
}

const logEnd = 500

// TestWindowDoesWhatEachRecordWould proves that runs are only a short way of writing: whatever is taken,
// acknowledged, expired, committed or refused in any order, each offset is in the state that it would be in by
// itself, and a new leader that reads what is durable misses no record that is not final.
func TestWindowDoesWhatEachRecordWould(t *testing.T) {
	for seed := range uint64(40) {
		m := &model{
			T: t, random: rand.New(rand.NewPCG(seed, 1)), records: map[protocol.Offset]*record{},
			limits: Limits{Records: 50, Deliveries: 4, HasDLQ: seed%2 == 0},
		}
		m.w = Open(&m.durable)
		for range 400 {
			m.step()
			m.compare(seed)
		}
	}
}

func (m *model) at(offset protocol.Offset) *record {
	if m.records[offset] == nil {
		m.records[offset] = &record{}
	}
	return m.records[offset]
}

func (m *model) step() {
	switch m.random.IntN(8) {
	case 0, 1, 2:
		m.take()
	case 3, 4:
		m.acknowledge()
	case 5:
		m.now += int64(m.random.IntN(20))
		m.release(func(r *record) bool { return r.until <= m.now })
		m.w.Expire(m.now, m.limits)
	case 6:
		who := SessionID(1 + m.random.IntN(3))
		if m.random.IntN(4) == 0 {
			m.release(func(r *record) bool { return r.holder == who })
			m.w.Leave(who, m.limits)
		}
	case 7:
		m.finish()
	}
	if m.w.Changed() {
		m.open = append(m.open, m.w.NextWrite())
	}
}

func (m *model) take() {
	who := SessionID(1 + m.random.IntN(3))
	t := AcquireRequest{
		To: min(m.w.Next()+protocol.Offset(1+m.random.IntN(40)), logEnd), Holder: who, Until: m.now + 30,
		MaxRecords: 1 + m.random.IntN(20), Exact: m.random.IntN(2) == 0, BatchSize: m.random.IntN(6),
		EndOf: func(o protocol.Offset) protocol.Offset { return (o/5 + 1) * 5 }, // batches of five
	}
	total := 0
	for _, taken := range m.w.Acquire(t, m.limits) {
		for o := taken.First; o <= taken.Last; o++ {
			r := m.at(o)
			if r.state != shares.Available || r.write != 0 {
				m.Fatalf("%d was acquired in state %d", o, r.state)
			}
			r.state, r.holder, r.until = shares.Acquired, who, t.Until
			if r.count++; r.count != taken.Deliveries {
				m.Fatalf("%d is delivered for the %d. time, and the consumer hears %d", o, r.count, taken.Deliveries)
			}
			total++
		}
	}
	if t.Exact && total > t.MaxRecords {
		m.Fatalf("got %d records, want %d at most", total, t.MaxRecords)
	}
}

func (m *model) acknowledge() {
	by, first := SessionID(1+m.random.IntN(3)), m.w.Start()+protocol.Offset(m.random.IntN(30))
	var all []Acknowledgement
	for range 1 + m.random.IntN(3) {
		last := first + protocol.Offset(m.random.IntN(4))
		all = append(all, Acknowledgement{First: first, Last: last, Type: AckType(m.random.IntN(5))})
		first = last + 1
	}
	allowed := true
	for _, a := range all {
		for o := a.First; o <= a.Last; o++ {
			r := m.at(o)
			allowed = allowed && r.state == shares.Acquired && r.holder == by
		}
	}
	if code := m.w.Acknowledge(by, all, m.limits, m.now+30); (code == protocol.None) != allowed {
		m.Fatalf("got %v for %v, want it to be allowed: %v", code, all, allowed)
	}
	for _, a := range all {
		for o := a.First; o <= a.Last && allowed; o++ {
			switch r := m.at(o); a.Type {
			case Renew:
				r.until = m.now + 30
			case Release:
				m.giveUp(r)
			default:
				m.transition(r, map[AckType]shares.RecordState{
					Gap: shares.Archived, Accept: shares.Acknowledged, Reject: m.grave(),
				}[a.Type])
			}
		}
	}
}

func (m *model) grave() shares.RecordState {
	if m.limits.HasDLQ {
		return shares.Archiving
	}
	return shares.Archived
}

func (m *model) transition(r *record, to shares.RecordState) {
	r.previous, r.state, r.write = r.state, to, m.w.write
}

func (m *model) giveUp(r *record) {
	if r.count >= m.limits.Deliveries {
		m.transition(r, m.grave())
		return
	}
	m.transition(r, shares.Available)
}

func (m *model) release(which func(*record) bool) {
	for _, r := range m.records {
		if r.state == shares.Acquired && which(r) {
			m.giveUp(r)
		}
	}
}

// finish ends the oldest write, and buries what has been through the dead-letter topic then.
func (m *model) finish() {
	if len(m.open) == 0 {
		return
	}
	write := m.open[0]
	m.open = m.open[1:]
	refused := m.random.IntN(5) == 0
	for _, r := range m.records {
		if r.write == write.Number {
			if r.write = 0; refused && r.previous == shares.Archiving {
				r.write = m.w.write
			} else if refused {
				r.state = r.previous
			}
		}
	}
	if refused {
		m.w.Rollback(write.Number)
		return
	}
	m.keep(write)
	for _, dlqRange := range m.w.Commit(write.Number) {
		for o := dlqRange.First; o <= dlqRange.Last; o++ {
			m.transition(m.at(o), shares.Archived)
		}
		m.w.FinishArchiving(dlqRange.First, dlqRange.Last)
	}
}

// keep does what the partition does with a write.
func (m *model) keep(write Write) {
	m.durable.Start = max(m.durable.Start, write.Start)
	states := map[protocol.Offset]shares.Batch{}
	for _, b := range append(m.durable.Batches, write.Batches...) {
		for o := max(b.First, m.durable.Start); o <= b.Last; o++ {
			states[o] = b
		}
	}
	m.durable.Batches = nil
	for o := m.durable.Start; o < logEnd; o++ {
		if b, known := states[o]; known {
			m.durable.Batches = append(m.durable.Batches, shares.Batch{
				First: o, Last: o, State: b.State, Deliveries: b.Deliveries,
			})
		}
	}
}

func (m *model) compare(seed uint64) {
	m.Helper()
	inflight := 0
	for o := m.w.Start(); o < m.w.End(); o++ {
		r, got := m.at(o), m.w.runs[m.w.at(o)]
		if got.state != r.state || got.write != r.write || !got.isFinal() && got.count != r.count ||
			got.isAcquired() && (got.holder != r.holder || m.w.unpackDeadline(got.until) != r.until) {
			m.Fatalf("seed %d: %d is %+v, want %+v", seed, o, got, *r)
		}
		if !got.isFinal() {
			inflight++
		}
	}
	if inflight != m.w.InFlight() {
		m.Fatalf("seed %d: %d records are in flight, and the window counts %d", seed, inflight, m.w.InFlight())
	}
	heir := Open(&m.durable)
	for o, r := range m.records {
		final := isFinal(r.state) && r.write == 0
		switch {
		case o < m.w.Start() && !final && r.count > 0:
			m.Fatalf("seed %d: the window has passed %d in state %d", seed, o, r.state)
		case o < heir.Start() && !final && r.count > 0:
			m.Fatalf("seed %d: a new leader has passed %d, which is in state %d", seed, o, r.state)
		}
	}
}
