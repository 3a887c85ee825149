package partition

import (
	"encoding/hex"
	"reflect"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// follow makes the partition follow a source, and copies one batch of its leader epoch 9.
func (b *bench) follow() {
	b.t.Helper()
	b.do(ApproachCopy{Target: image.Copy{Phase: image.Following, Since: 4, Cluster: "source"}})
	session, copied := b.do(Follow{}).(Followed).Session, records(2, nil)
	b.do(NoteSource{Session: session, Epoch: new(protocol.LeaderEpoch(9))})
	copied.Stamp(0, 9)
	copied.SetPlace(0)
	b.do(AppendCopied{Batch: copied, During: image.Following, Session: session})
}

func (b *bench) wantCopyState(what string, want CopyState) {
	b.t.Helper()
	b.preparer = b.machine.Lead(6)
	if got := b.do(Follow{}).(Followed).State; !reflect.DeepEqual(got, want) {
		b.t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
	if b.propose(Append{Batch: records(1, nil)}).Err == nil {
		b.t.Errorf("%s: the partition takes a producer's batch", what)
	}
}

func TestSnapshotsAndCheckpointsCarryTheCopyState(t *testing.T) {
	leader, follower := newBench(t), newBench(t)
	leader.follow()
	want := leader.do(Follow{}).(Followed).State
	if want.Last.Next != 2 || want.Last.Epoch != 9 {
		t.Fatalf("got the last batch %+v", want.Last)
	}
	state := follower.restore(leader.snapshotChunks(follower.have()))
	follower.machine.Checkpointed(state)
	follower.wantCopyState("after a snapshot", want)
	follower.machine.Close()
	follower.open(state, false)
	follower.wantCopyState("after a restart", want)
}

// writtenCopyCheckpoint is the checkpoint of the test above, as the first release with mirrors has written it.
const writtenCopyCheckpoint = "ff021c010002000055000000000000000000005500000100010500940adc818d017b226e756d" +
	"626572223a322c227068617365223a22666f6c6c6f77696e67222c2273696e6365223a342c22" +
	"636c7573746572223a22736f75726365222c22736f757263655f65706f6368223a392c226c61" +
	"7374223a7b2262617365223a302c226e657874223a322c2265706f6368223a392c2263726322" +
	"3a3433323733353532332c22636f756e74223a327d7d00001705bb9a"

func TestBytesOfTheCopyStateStayReadable(t *testing.T) {
	written, _ := hex.DecodeString(writtenCopyCheckpoint) // The next step misses the bytes.
	_, tables, err := decodeState(written)
	want := CopyState{
		Number: 2, Phase: image.Following, Since: 4, Cluster: "source", SourceEpoch: 9,
		Last: Fingerprint{Next: 2, Epoch: 9, CRC: records(2, nil).CRC(), Count: 2},
	}
	if err != nil || !reflect.DeepEqual(tables.copy, want) {
		t.Errorf("got %+v, %v, want %+v", tables.copy, err, want)
	}
}
