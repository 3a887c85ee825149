package producer

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/kit"
)

func TestReplacementFailsOnlyTheCallersThatStillWait(t *testing.T) {
	var failed []uint64
	replyTo := kit.AddressFor("caller", func(reply any) { failed = append(failed, reply.(Sent).Token) })
	owed := &owedReplies{blocks: map[uint64]*replyBlock{}}
	for token := uint64(1000); token < 1200; token++ {
		issued := caller{replyTo, owed.add(caller{replyTo, token})}
		if token%150 != 0 && token != 1199 && owed.settle(issued) != token {
			t.Fatalf("token %d was not restored", token)
		}
	}
	owed.holdings.Close()
	if !slices.Equal(failed, []uint64{1050, 1199}) || len(owed.blocks) != 2 {
		t.Errorf("got failures for %v and %d blocks, want 1050 and 1199 in two", failed, len(owed.blocks))
	}
}
