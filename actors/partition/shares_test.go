package partition

import (
	"encoding/hex"
	"errors"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// accepted returns the request of a share consumer that has accepted one record.
func accepted(at protocol.Offset) WriteShares {
	return WriteShares{Group: "workers", StateEpoch: 1, Epoch: 5, Start: -1, Batches: []shares.Batch{
		{First: at, Last: at, State: shares.Acknowledged, Deliveries: 1},
	}}
}

// do proposes a request and applies it, unless it is answered without.
func (b *bench) do(request any) any {
	b.t.Helper()
	p := b.propose(request)
	if p.Err != nil {
		b.t.Fatal(p.Err)
	}
	if p.Data == nil {
		return p.Answer
	}
	return b.apply(p.Data)
}

// readShares returns what the machine knows of the share group, nil for nothing.
// It also checks that the replica has published the same progress.
func (b *bench) readShares() *shares.State {
	b.t.Helper()
	state, want := b.machine.shares.Read("workers"), shares.Progress{Start: protocol.NoOffset}
	if state != nil {
		want = shares.Progress{Start: state.Start, Complete: state.Complete()}
	}
	if got := b.machine.replica.ShareProgress("workers"); got != want {
		b.t.Errorf("got the published progress %+v, want %+v", got, want)
	}
	return state
}

// capture returns a state for a restart.
func (b *bench) capture() []byte {
	b.t.Helper()
	flush, err := b.machine.Capture()
	if err != nil {
		b.t.Fatal(err)
	}
	state, err := flush()
	if err != nil {
		b.t.Fatal(err)
	}
	return state
}

// TestShareGroupsAreInitializedReadWrittenAndForgotten is the life of a group as its leader sees it.
func TestShareGroupsAreInitializedReadWrittenAndForgotten(t *testing.T) {
	b := newBench(t)
	if got := b.do(ReadShares{Group: "workers"}); got != (SharesRead{nil, 5}) {
		t.Errorf("got %+v before the first group, want nothing", got)
	}
	if got := b.do(InitShares{Group: "workers", StateEpoch: 1, Start: -1}); got != (SharesInited{}) {
		t.Errorf("got %+v, want it initialized", got)
	}
	if got, want := b.do(ReadShares{Group: "workers"}), (SharesRead{&shares.State{Epoch: 1, Start: -1}, 5}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := b.do(accepted(3)); got != (SharesWritten{}) {
		t.Errorf("got %+v, want it written", got)
	}
	if again := b.propose(InitShares{Group: "workers", StateEpoch: 1, Start: -1}); again.Data != nil || !again.Confirm {
		t.Errorf("got %+v for a repetition, want nothing to propose", again)
	}
	if got := b.readShares(); len(got.Batches) != 1 {
		t.Errorf("got %+v, want one record accepted", got)
	}
	b.do(InitShares{Group: "workers", StateEpoch: 2, Start: 0})
	if got := b.readShares(); len(got.Batches) != 0 || got.Epoch != 2 {
		t.Errorf("got %+v of a group that begins anew, want nothing", got)
	}
	for range 2 {
		if got := b.do(DeleteShares{Group: "workers"}); got != (SharesDeleted{}) {
			t.Errorf("got %+v, want it deleted", got)
		}
		if got := b.readShares(); got != nil {
			t.Errorf("got %+v of a deleted group, want nothing", got)
		}
	}
}

// TestOnlyTheCurrentOwnerWritesTheStateOfRecords: whoever holds an older state would undo what came after it.
func TestOnlyTheCurrentOwnerWritesTheStateOfRecords(t *testing.T) {
	b := newBench(t)
	if p := b.propose(accepted(3)); code(p.Err) != protocol.InvalidRequest || !p.Confirm {
		t.Errorf("got %+v before the group is initialized, want INVALID_REQUEST, confirmed", p)
	}
	b.do(InitShares{Group: "workers", StateEpoch: 1, Start: 0})
	late := accepted(3)
	late.Epoch = 4
	if p := b.propose(late); !errors.As(p.Err, new(group.ErrNotLeader)) {
		t.Errorf("got %+v for an old leader epoch, want NOT_LEADER", p)
	}
	b.propose(InitShares{Group: "workers", StateEpoch: 2, Start: 0}) // on its way
	if p := b.propose(accepted(3)); code(p.Err) != protocol.FencedStateEpoch {
		t.Errorf("got %+v for an old state epoch, want FENCED_STATE_EPOCH", p)
	}
	if p := b.propose(InitShares{Group: "workers", StateEpoch: 1, Start: 0}); code(p.Err) != protocol.FencedStateEpoch {
		t.Errorf("got %+v for an old state epoch, want FENCED_STATE_EPOCH", p)
	}
}

// TestShareGroupsSurviveARestartAtAnyPoint restarts a machine at each of its checkpoints, and applies everything
// again from there and from before: the state of the records ends the same.
func TestShareGroupsSurviveARestartAtAnyPoint(t *testing.T) {
	b := newBench(t)
	type point struct {
		state []byte
		at    int
	}
	var entries [][]byte
	points := []point{{nil, 0}}
	add := func(request any) {
		p := b.propose(request)
		if p.Err != nil {
			t.Fatal(p.Err)
		}
		b.apply(p.Data)
		entries = append(entries, p.Data)
		points = append(points, point{b.capture(), len(entries)})
	}
	add(Append{Batch: records(20, nil)})
	add(InitShares{Group: "workers", StateEpoch: 1, Start: 0})
	for at := range protocol.Offset(6) {
		add(accepted(2 * at))
		add(Append{Batch: records(1, nil)})
	}
	add(WriteShares{Group: "workers", StateEpoch: 1, Epoch: 5, Start: 5})
	add(InitShares{Group: "others", StateEpoch: 7, Start: -1})
	add(DeleteShares{Group: "others"})
	want := b.readShares()
	for _, rebuild := range []bool{true, false} {
		for i := len(points) - 1; i > 0; i-- {
			b.machine.Close()
			b.open(points[i].state, rebuild)
			for _, data := range entries[points[i].at:] {
				b.apply(data)
			}
			for _, data := range entries {
				if isShares(data) {
					b.apply(data) // what came before the checkpoint, too
				}
			}
			if got := b.readShares(); !reflect.DeepEqual(got, want) {
				t.Fatalf("from entry %d on: got %+v, want %+v", points[i].at, got, want)
			}
			b.preparer = b.machine.Lead(5)
			b.do(InitShares{Group: "more", StateEpoch: 1}) // the next number is right
		}
	}
}

// TestACopyBringsTheShareGroups to a replica that was away, in few and in many chunks. They count from the
// checkpoint on; a copy that is given up before changes nothing.
func TestACopyBringsTheShareGroups(t *testing.T) {
	leader, follower := newBench(t), newBench(t)
	both := func(request any) {
		data := leader.propose(request).Data
		leader.apply(data)
		follower.apply(data)
	}
	both(Append{Batch: records(20, nil)})
	both(InitShares{Group: "workers", StateEpoch: 1, Start: 0})
	both(accepted(1))
	before := follower.readShares()
	missed := leader.propose(accepted(5)).Data
	leader.apply(missed)
	leader.do(Append{Batch: records(3, nil)})
	want := leader.readShares()

	follower.restore(leader.snapshotChunks(follower.have()))
	if got := follower.readShares(); !reflect.DeepEqual(got, before) {
		t.Errorf("got %+v before the checkpoint, want %+v", got, before)
	}
	chunks := leader.snapshotChunks(follower.have())
	for i, chunk := range chunks[:len(chunks)-1] { // given up
		if err := follower.machine.Restore(chunk, i == 0); err != nil {
			t.Fatal(err)
		}
	}
	state := follower.restore(chunks)
	follower.machine.Checkpointed(state)
	follower.apply(missed)
	if got := follower.readShares(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	next := leader.propose(accepted(7)).Data
	leader.apply(next)
	follower.apply(next)
	if got, want := follower.readShares(), leader.readShares(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v after the next entry, want %+v", got, want)
	}
	follower.machine.Close()
	follower.open(state, false)
	if got := follower.readShares(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v after a restart, want %+v", got, want)
	}
}

// TestDamagedShareGroupsOfACopyAreRefused: another source may do better.
func TestDamagedShareGroupsOfACopyAreRefused(t *testing.T) {
	leader, follower := newBench(t), newBench(t)
	leader.do(InitShares{Group: "workers", StateEpoch: 1, Start: 0})
	chunks := leader.snapshotChunks(nil)
	last := len(chunks) - 1
	for i, chunk := range chunks[:last] {
		if err := follower.machine.Restore(chunk, i == 0); err != nil {
			t.Fatal(err)
		}
	}
	damaged := append([]byte(nil), chunks[last]...)
	damaged[4] ^= 1
	if err := follower.machine.Restore(damaged, false); !errors.Is(err, partitionlog.ErrBadSnapshot) {
		t.Errorf("got %v, want a refusal", err)
	}
	half := seal(append([]byte{sealMark, sealVersion, 0}, chunks[last][3:7]...))
	if err := follower.machine.Restore(half, false); err != nil {
		t.Fatal(err)
	}
	if _, err := follower.machine.Restored(); !errors.Is(err, partitionlog.ErrBadSnapshot) {
		t.Errorf("got %v without the last chunk, want a refusal", err)
	}
	follower.machine.Checkpointed(follower.restore(chunks))
	if got := follower.readShares(); got == nil {
		t.Error("got nothing from a whole copy")
	}
}

// TestASeedKeepsTheShareGroups: a group has lost its majority in the middle of a copy. The seed goes on with what its
// own log says of the records, which may be older than the records themselves.
func TestASeedKeepsTheShareGroups(t *testing.T) {
	leader, seed := newBench(t), newBench(t)
	for _, request := range []any{
		Append{Batch: records(20, nil)}, InitShares{Group: "workers", StateEpoch: 1}, accepted(1),
	} {
		data := leader.propose(request).Data
		leader.apply(data)
		seed.apply(data)
	}
	adopted := leader.propose(accepted(2)).Data // in the log of the seed, and not applied yet
	leader.apply(adopted)
	leader.do(accepted(3)) // nobody else has that
	leader.do(Append{Batch: records(5, nil)})
	for i, chunk := range leader.snapshotChunks(seed.have())[:2] { // the header and the records
		if err := seed.machine.Restore(chunk, i == 0); err != nil {
			t.Fatal(err)
		}
	}
	seed.replica.Former, seed.replica.FirstTerm = []wal.GroupID{6}, 100
	if _, err := seed.machine.Apply([]applier.Entry{{Term: 5, Index: 4, Data: adopted}, {Term: 101, Index: 5}}); err != nil {
		t.Fatal(err)
	}
	seed.preparer = seed.machine.Lead(101)
	next := accepted(4)
	next.Epoch = 101
	seed.do(next)
	want := []shares.Batch{
		{First: 1, Last: 2, State: shares.Acknowledged, Deliveries: 1},
		{First: 4, Last: 4, State: shares.Acknowledged, Deliveries: 1},
	}
	if got := seed.readShares().Batches; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// TestWithoutShareGroupsNothingChanges: older programs read checkpoints and snapshots of partitions that never had
// any.
func TestWithoutShareGroupsNothingChanges(t *testing.T) {
	b := newBench(t)
	b.do(Append{Batch: records(20, nil)})
	if state := b.capture(); state[0] == sealMark {
		t.Errorf("got checkpoint % x, want that of the log", state)
	}
	for _, chunk := range b.snapshotChunks(nil) {
		if isTablesChunk(chunk) {
			t.Errorf("got chunk % x, want none of share groups", chunk)
		}
	}
}

// TestShareCommandsAndBatchesGetTheirOwnResults: both are applied together, in an order of their own.
func TestShareCommandsAndBatchesGetTheirOwnResults(t *testing.T) {
	for seed := range uint64(50) {
		rng := rand.New(rand.NewPCG(seed, 1))
		b := newBench(t)
		b.do(Append{Batch: records(1, nil)})
		b.do(InitShares{Group: "workers", StateEpoch: 1, Start: 0})
		var entries []applier.Entry
		var want []any
		next := protocol.Offset(1)
		for i := range uint64(12) {
			request, result := any(accepted(0)), any(SharesWritten{})
			switch rng.IntN(5) {
			case 0, 1:
				request = Append{Batch: records(2, nil)}
				result = Appended{BaseOffset: next, AppendTime: -1}
				next += 2
			case 2:
				entries = append(entries, applier.Entry{Term: 5, Index: 100 + i})
				want = append(want, nil)
				continue
			}
			entries = append(entries, applier.Entry{Term: 5, Index: 100 + i, Data: b.propose(request).Data})
			want = append(want, result)
		}
		got, err := b.machine.Apply(entries)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: got %+v, %v, want %+v", seed, got, err, want)
		}
	}
}

// TestBytesOfShareGroupsStayReadable has a command, a checkpoint and a chunk as they were first written. Whoever
// changes their form raises its version, and goes on reading these.
func TestBytesOfShareGroupsStayReadable(t *testing.T) {
	b := newBench(t)
	written := func(text string) []byte {
		data, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	b.apply(written(writtenInit))
	b.apply(written(writtenWrite))
	want := &shares.State{Epoch: 1, Start: 2, Batches: []shares.Batch{
		{First: 3, Last: 4, State: shares.Acknowledged, Deliveries: 1},
		{First: 9, Last: 9, State: shares.Available, Deliveries: 2},
	}}
	if got := b.readShares(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v from the commands, want %+v", got, want)
	}
	_, table, err := decodeState(written(writtenCheckpoint))
	if err != nil || !reflect.DeepEqual(table.shares.Read("workers"), want) {
		t.Errorf("got %+v, %v from the checkpoint, want %+v", table.shares.Read("workers"), err, want)
	}
	var incoming incomingTables
	if err := incoming.take(written(writtenChunk)); err != nil || !reflect.DeepEqual(incoming.tables.shares.Read("workers"), want) {
		t.Errorf("got %+v, %v from the chunk, want %+v", incoming.tables, err, want)
	}
}

const (
	writtenInit       = "ff0103010107776f726b6572730200"
	writtenWrite      = "ff0103020207776f726b657273030203010a040010"
	writtenCheckpoint = "ff011a010000000000000000000000000000000001010000008b315d85" +
		"020107776f726b65727302030203010a040010668d045b"
	writtenChunk = "ff0101020107776f726b65727302030203010a040010c2df2490"
)

// BenchmarkApply compares what one record costs that is appended with one that is accepted.
func BenchmarkApply(b *testing.B) {
	bench := newBench(b)
	bench.do(InitShares{Group: "workers", StateEpoch: 1, Start: 0})
	for name, request := range map[string]func(i int) any{
		"Append": func(int) any {
			return Append{Batch: batch.Build(batch.Options{}, batch.Record{Value: make([]byte, 1024)})}
		},
		"WriteShares": func(i int) any {
			one := accepted(protocol.Offset(2 * i))
			one.Start = max(0, protocol.Offset(2*i)-2000)
			return one
		},
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for i := range b.N {
				bench.apply(bench.propose(request(i)).Data)
			}
		})
	}
}
