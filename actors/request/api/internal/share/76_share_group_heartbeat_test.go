package share

import (
	"testing"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/protocol"
)

// Kafka's tools print these words, and the code is the same for both.
func TestAGroupOfAnotherTypeIsToldFromNone(t *testing.T) {
	for want, result := range map[string]any{
		"Group g not found.":            nil,
		"Group g is not a share group.": groupactor.OtherType{},
	} {
		one := common.CoordinatorCall{Key: "g", Code: protocol.GroupIDNotFound, Result: result}
		if got := *errorMessage(&one); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
