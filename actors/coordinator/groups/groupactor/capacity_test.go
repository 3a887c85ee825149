package groupactor

import (
	"testing"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
)

func TestAFullNodeTakesNewOffsetsOnlyOfAGroupWithMembers(t *testing.T) {
	s := newScene(t)
	s.core.settings.Account = capacity.NewAccount(1, 1, zerolog.Nop())
	unnamed := commitOf(7, "")
	unnamed.Transaction = &Transaction{ProducerID: 1}
	if code := s.core.refuseNewOffsets(unnamed); code != protocol.InvalidCommitOffsetSize {
		t.Errorf("a group without members got %v", code)
	}
	s.joinAlone("orders")
	if code := s.core.refuseNewOffsets(unnamed); code != protocol.None {
		t.Errorf("the transaction of a member got %v", code)
	}
	unnamed.Transaction = nil
	if code := s.core.refuseNewOffsets(unnamed); code != protocol.InvalidCommitOffsetSize {
		t.Errorf("a commit from outside of the group got %v", code)
	}
}
