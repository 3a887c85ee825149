package resync

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/kit"
)

func TestAnInboxYieldsLostMessagesOnceAndInOrder(t *testing.T) {
	var inbox Inbox[int]
	lost := 0
	address := inbox.Address(kit.AddressFor("actor", func(any) { lost++ }))
	for _, message := range []any{1, "other", 2} {
		address.Tell(message)
	}
	var handled []int
	for range 2 {
		inbox.Drain(nil, func(_ *kit.Context, message int) { handled = append(handled, message) })
	}
	if lost != 3 || !slices.Equal(handled, []int{1, 2}) {
		t.Errorf("passed on %d and handled %v, want 3 and [1 2]", lost, handled)
	}
}
