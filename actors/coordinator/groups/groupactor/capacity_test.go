package groupactor

import (
	"testing"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
)

func TestAFullNodeTakesNewOffsetsOnlyOfAGroupWithMembers(t *testing.T) {
	s := newScene(t)
	full := capacity.NewAccount(1, 1, zerolog.Nop())
	s.core.settings.Account = full
	unnamed := commitOf(7, "")
	unnamed.Transaction = &Transaction{ProducerID: 1}
	if code := s.core.refuseNewOffsets(unnamed); code != protocol.InvalidCommitOffsetSize {
		t.Errorf("a group without members got %v", code)
	}
	s.core.settings.Account = nil // That account has no room for a member either.
	s.joinAlone("orders")
	s.core.settings.Account = full
	if code := s.core.refuseNewOffsets(unnamed); code != protocol.None {
		t.Errorf("the transaction of a member got %v", code)
	}
	unnamed.Transaction = nil
	if code := s.core.refuseNewOffsets(unnamed); code != protocol.InvalidCommitOffsetSize {
		t.Errorf("a commit from outside of the group got %v", code)
	}
}
