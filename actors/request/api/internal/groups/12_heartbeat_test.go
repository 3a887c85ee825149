package groups

import (
	"testing"

	"github.com/chronik-go/chronik/protocol"
)

func TestClassicMembersGetARetriableCodeDuringALoad(t *testing.T) {
	for code, want := range map[protocol.Code]protocol.Code{
		protocol.CoordinatorLoadInProgress: protocol.CoordinatorNotAvailable,
		protocol.UnknownMemberID:           protocol.UnknownMemberID,
	} {
		if got := classicMemberCode(code); got != want {
			t.Errorf("%s: got %s, want %s", code, got, want)
		}
	}
}
