package shares

import (
	"errors"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
)

// offsets is the number of offsets of a model.
const offsets = 60

// model is a group that keeps what is known of each offset by itself.
type model struct {
	epoch int32
	start protocol.Offset
	known [offsets]*Batch // First and Last are not used
}

// batches returns what a State should have.
func (m *model) batches() []Batch {
	var all []Batch
	for at, one := range m.known {
		if one == nil {
			continue
		}
		if n := len(all) - 1; n >= 0 && all[n] == (Batch{all[n].First, protocol.Offset(at - 1), one.State, one.Deliveries}) {
			all[n].Last++
		} else {
			all = append(all, Batch{protocol.Offset(at), protocol.Offset(at), one.State, one.Deliveries})
		}
	}
	return all
}

func (m *model) write(start protocol.Offset, changes []Batch) {
	for _, b := range changes {
		for at := b.First; at <= b.Last; at++ {
			m.known[at] = &b
		}
	}
	m.start = max(m.start, start)
	for at := range max(0, m.start) {
		m.known[at] = nil
	}
}

// changesOf returns random batches, ascending and without overlaps.
func changesOf(rng *rand.Rand) []Batch {
	var changes []Batch
	for at := rng.IntN(offsets); at < offsets && len(changes) < 5; at += rng.IntN(6) {
		last := min(at+rng.IntN(8), offsets-1)
		state := []RecordState{Available, Acknowledged, Archiving, Archived}[rng.IntN(4)]
		changes = append(changes, Batch{protocol.Offset(at), protocol.Offset(last), state, int16(rng.IntN(3))})
		at = last + 1
	}
	return changes
}

// TestTablesAgreeWithASimpleModel runs random commands. A table must know of each offset what came last, whatever
// was read, copied, encoded or applied again in between, and what was read must stay as it was.
func TestTablesAgreeWithASimpleModel(t *testing.T) {
	for seed := range uint64(500) {
		rng := rand.New(rand.NewPCG(seed, 7))
		var table Table
		tail := table.Tail()
		groups := map[string]*model{}
		var all []*Command
		type seen struct{ state, copied *State }
		var reads []seen
		for range 80 {
			name := string(rune('a' + rng.IntN(3)))
			m := groups[name]
			var c *Command
			var err error
			switch n := rng.IntN(20); {
			case m == nil || n == 0:
				epoch, start := int32(rng.IntN(4)), protocol.Offset(rng.IntN(10)-1)
				c, err = tail.Init(name, epoch, start)
				if m != nil && epoch < m.epoch {
					if protocol.CodeOf(err) != protocol.FencedStateEpoch {
						t.Fatalf("seed %d: got %v for epoch %d after %d", seed, err, epoch, m.epoch)
					}
					continue
				}
				if m == nil || epoch > m.epoch || start >= 0 {
					groups[name] = &model{epoch: epoch, start: start}
				} else if c != nil {
					t.Fatalf("seed %d: a repetition changes something", seed)
				}
			case n == 1:
				c = tail.Delete(name)
				delete(groups, name)
			default:
				start, changes := protocol.Offset(rng.IntN(offsets/2)-20), changesOf(rng)
				start = max(start, -1)
				c, err = tail.Write(name, m.epoch, start, changes)
				m.write(start, changes)
			}
			if err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			if c != nil {
				decoded, err := Decode(c.Encode(nil))
				if err != nil || !reflect.DeepEqual(decoded, commandAs(c)) {
					t.Fatalf("seed %d: got %+v, %v back from %+v", seed, decoded, err, c)
				}
				all = append(all, decoded)
				table.Apply(decoded)
			}
			switch rng.IntN(8) {
			case 0: // a restart
				if table, err = DecodeTable(table.Encode(nil)); err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
			case 1: // the log again
				for _, old := range all[rng.IntN(len(all)):] {
					table.Apply(old)
				}
			case 2:
				table = table.Clone()
			case 3:
				if state := table.Read(name); state != nil {
					copied := *state
					copied.Batches = slices.Clone(state.Batches)
					reads = append(reads, seen{state, &copied})
				}
			}
			for name, m := range groups {
				got := table.Read(name)
				want := &State{m.epoch, m.start, m.batches()}
				if !reflect.DeepEqual(got, want) {
					t.Fatalf("seed %d: got %+v of %s, want %+v", seed, got, name, want)
				}
				if progress, _ := table.Progress(name); progress.Complete != want.Complete() {
					t.Fatalf("seed %d: got %+v of %s, want %d complete", seed, progress, name, want.Complete())
				}
			}
			if table.Len() != len(groups) {
				t.Fatalf("seed %d: got %d groups, want %d", seed, table.Len(), len(groups))
			}
			for _, one := range reads {
				if !reflect.DeepEqual(one.state, one.copied) {
					t.Fatalf("seed %d: what was read has changed from %+v to %+v", seed, one.copied, one.state)
				}
			}
		}
	}
}

// commandAs returns a command as Decode returns it.
func commandAs(c *Command) *Command {
	same := *c
	if c.Kind == Delete {
		same.Start = -1
	}
	if len(same.Batches) == 0 {
		same.Batches = nil
	}
	return &same
}

// TestNoGroupsTakeNoRoom: nearly all partitions have none, and there may be ten thousand of them.
func TestNoGroupsTakeNoRoom(t *testing.T) {
	var table Table
	if n := testing.AllocsPerRun(100, func() {
		copied, tail := table.Clone(), table.Tail()
		if copied.Number() != 0 || tail.Knows("a") {
			t.Error("an empty table has something")
		}
	}); n != 0 {
		t.Errorf("got %v allocations, want none", n)
	}
}

// TestRecordStatesTakeFewBytes has the worst case, in which no two neighbours are the same.
func TestRecordStatesTakeFewBytes(t *testing.T) {
	const inFlight = 2000
	var table Table
	tail := table.Tail()
	init, _ := tail.Init("workers", 1, 0)
	table.Apply(init)
	for at := range protocol.Offset(inFlight) {
		one := Batch{First: at, Last: at, State: Available, Deliveries: 1}
		if at%2 == 0 {
			one.State = Acknowledged
		}
		c, err := tail.Write("workers", 1, -1, []Batch{one})
		if err != nil {
			t.Fatal(err)
		}
		table.Apply(c)
	}
	if n := len(table.Read("workers").Batches); n != inFlight {
		t.Fatalf("got %d batches, want %d", n, inFlight)
	}
	if room := cap(table.Read("workers").Batches) * int(reflect.TypeFor[Batch]().Size()) / inFlight; room > 50 {
		t.Errorf("got %d bytes of memory for each record, want 50 at most", room)
	}
	if size := len(table.Encode(nil)); size > 3*inFlight+50 {
		t.Errorf("got %d bytes in a checkpoint, want 3 for each of %d records", size, inFlight)
	}
	all, err := tail.Write("workers", 1, inFlight, nil)
	if err != nil {
		t.Fatal(err)
	}
	table.Apply(all)
	if state := table.Read("workers"); state.Batches != nil || state.Start != inFlight {
		t.Errorf("got %+v, want nothing left once all is done", state)
	}
}

// TestBatchesThatAreNoneAreRefused: brokers of other makes may send anything.
func TestBatchesThatAreNoneAreRefused(t *testing.T) {
	var tail Tail
	if _, err := tail.Write("unknown", 0, 0, nil); protocol.CodeOf(err) != protocol.InvalidRequest {
		t.Errorf("got %v for a group that was never initialized, want INVALID_REQUEST", err)
	}
	if _, err := tail.Init("workers", 4, -1); err != nil {
		t.Fatal(err)
	}
	for name, changes := range map[string][]Batch{
		"overlap":        {{First: 3, Last: 5}, {First: 5, Last: 6}},
		"descend":        {{First: 7, Last: 8}, {First: 3, Last: 4}},
		"end too early":  {{First: 5, Last: 4}},
		"are below zero": {{First: -1, Last: 4}},
		"are held":       {{First: 1, Last: 4, State: Acquired}},
		"have no state":  {{First: 1, Last: 4, State: 5}},
		"have no count":  {{First: 1, Last: 4, Deliveries: -1}},
	} {
		if _, err := tail.Write("workers", 4, 0, changes); protocol.CodeOf(err) != protocol.InvalidRequest {
			t.Errorf("got %v for batches that %s, want INVALID_REQUEST", err, name)
		}
	}
	if _, err := tail.Write("workers", 3, 0, nil); protocol.CodeOf(err) != protocol.FencedStateEpoch {
		t.Errorf("got %v for an old state epoch, want FENCED_STATE_EPOCH", err)
	}
}

// TestAPartitionTakesOnlySoManyGroups: each costs room in every checkpoint.
func TestAPartitionTakesOnlySoManyGroups(t *testing.T) {
	var tail Tail
	for i := range maxGroups + 1 {
		_, err := tail.Init(string(rune(i+0x10000)), 0, 0)
		if refused := err != nil; refused != (i == maxGroups) {
			t.Fatalf("group %d: got %v", i, err)
		}
	}
	if tail.Delete(string(rune(0x10000))); tail.Knows(string(rune(0x10000))) {
		t.Error("a deleted group is known")
	}
	if _, err := tail.Init("another", 0, 0); err != nil {
		t.Errorf("got %v, want room for another one", err)
	}
}

func FuzzDecode(f *testing.F) {
	write := Command{Number: 3, Kind: Write, Group: "a", Start: 4, Batches: []Batch{{First: 5, Last: 9, State: 2, Deliveries: 1}}}
	f.Add(write.Encode(nil))
	f.Add((&Command{Number: 1, Kind: Init, Group: "a", Epoch: 7, Start: -1}).Encode(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := Decode(data)
		if err != nil {
			if !errors.Is(err, ErrFormat) {
				t.Fatal(err)
			}
			return
		}
		again, err := Decode(c.Encode(nil))
		if err != nil || !reflect.DeepEqual(again, c) {
			t.Fatalf("got %+v, %v back from %+v", again, err, c)
		}
	})
}

func FuzzDecodeTable(f *testing.F) {
	var table Table
	tail := table.Tail()
	init, _ := tail.Init("a", 1, 2)
	table.Apply(init)
	write, _ := tail.Write("a", 1, 2, []Batch{{First: 5, Last: 9, State: 2, Deliveries: 1}})
	table.Apply(write)
	f.Add(table.Encode(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		table, err := DecodeTable(data)
		if err != nil {
			return
		}
		again, err := DecodeTable(table.Encode(nil))
		if err != nil || !reflect.DeepEqual(again, table) {
			t.Fatalf("got %+v, %v back from %+v", again, err, table)
		}
	})
}

func TestScatteredBatchesCoalesceAcrossChunks(t *testing.T) {
	const count = 10 * maxChunk
	var s batchSet
	order := rand.New(rand.NewPCG(1, 1)).Perm(count)
	for i, at := range order {
		s.set(Batch{First: protocol.Offset(at), Last: protocol.Offset(at), State: Acknowledged})
		if all := s.list(); len(all) != s.count || !validBatches(all, 0) || (&State{Batches: all}).Complete() != int64(i+1) {
			t.Fatalf("after %d offsets: got %v", i+1, all)
		}
	}
	if got := s.list(); !slices.Equal(got, []Batch{{Last: count - 1, State: Acknowledged}}) {
		t.Fatalf("got %v", got)
	}
}
