package partitionlog

import (
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/wal"
)

func TestFillersAreCopiedOnlyAfterTheRecordsThatAReplicaKeeps(t *testing.T) {
	doubt := &Doubt{Base: 49, Next: 53, IsGivenUp: true}
	shared := &Shared{doubts: map[wal.GroupID][]*Doubt{0: {doubt}}}
	f := &files{shared: shared}
	shared.givenUp = map[*files][]format.OffsetRange{}
	f.setGivenUp([]format.OffsetRange{{Base: 49, Next: 53}})
	shared.AllowCopies(doubt, 51)
	for from, want := range map[protocol.Offset]protocol.Offset{40: 49, 49: protocol.NoOffset, 50: protocol.NoOffset, 51: 60} {
		q := query{from: from, to: 60, isCopied: true}
		if f.avoidGivenUp(&q) != nil {
			q.to = protocol.NoOffset
		}
		if q.to != want {
			t.Errorf("a copy from %d ends at %d, want %d", from, q.to, want)
		}
	}
}
