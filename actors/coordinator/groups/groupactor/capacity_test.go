package groupactor

import (
	"strings"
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

func TestAFullNodeRefusesLongMetadataOnlyWhereItGrows(t *testing.T) {
	s := newScene(t)
	expect := func(metadataBytes int, want protocol.Code) {
		t.Helper()
		ticket := s.ask(commitOf(7, strings.Repeat("m", metadataBytes)))
		if got := s.commit(protocol.None)[ticket].result.([]protocol.Code)[0]; got != want {
			t.Errorf("metadata of %d bytes got %v, want %v", metadataBytes, got, want)
		}
	}
	s.core.settings.MaxMetadataBytes = 4096
	expect(1000, protocol.None)
	s.core.settings.Account = capacity.NewAccount(1, 1, zerolog.Nop())
	expect(4000, protocol.InvalidCommitOffsetSize)
	expect(1000, protocol.None)
	expect(0, protocol.None)
	expect(usualMetadataBytes, protocol.None)
}
