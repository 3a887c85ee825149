package group

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/internal/bufferpool"
)

// pooledRequest has the Preparer write its entry into recycled memory. A release clears that memory, so the
// machines of all tests of a cluster find an entry that is released too early.
type pooledRequest struct {
	text   string
	memory []byte
}

func pooledProposal(text string, token uint64, fillsRequest bool) Propose {
	memory := bufferpool.Take(len(text) + 20)
	p := Propose{Request: pooledRequest{text, memory}, Token: token, Buffer: bufferpool.Own(memory), Pins: len(memory)}
	if !fillsRequest {
		p.Pins *= 100
	}
	return p
}

// writePooled is write with one entry of 1,000 bytes. isReleased is valid until the memory is used again.
func (c *cluster) writePooled(fillsRequest bool) (isReleased func() bool) {
	c.token++
	c.open[c.token] = "wait"
	p := pooledProposal(strings.Repeat("x", 1000), c.token, fillsRequest)
	c.replica(1).core.Propose([]Propose{p})
	c.replica(1).run()
	c.flow()
	return func() bool { return p.Request.(pooledRequest).memory[0] == 0 }
}

func TestAnEntryIsReleasedWhenItLeavesTheTail(t *testing.T) {
	full := NewTailBudget(1 << 20)
	full.Change(0, 3<<20)
	for name, one := range map[string]struct {
		budget             *TailBudget
		fillsRequest, want bool
	}{
		"kept": {nil, true, false}, "copied": {nil, false, true}, "trimmed": {full, true, true},
	} {
		c := threeOn(t, one.budget)
		isReleased := c.writePooled(one.fillsRequest)
		if isReleased() {
			t.Errorf("%s: a young entry was released", name)
		}
		c.rest()
		if c.replica(1).run(); isReleased() != one.want {
			t.Errorf("%s: got released: %t", name, !one.want)
		}
	}
}

func TestAnEntryThatALinkMayHoldIsNotReleased(t *testing.T) {
	c := threeOn(t)
	c.deaf = 3
	isReleased := c.writePooled(false)
	for range 2 * quiesceTicks {
		c.write(1, 10)
		c.elapse(1)
	}
	if isReleased() {
		t.Error("an entry that replica 3 has not acknowledged was released")
	}
}

func TestALaterCopyReleasesNoEntryThatAPeerStillNeeds(t *testing.T) {
	c := threeOn(t)
	late := c.replica(3)
	c.changeLink(c.replica(1), late)
	c.changeLink(c.replica(2), late)
	c.rest()
	for _, fillsRequest := range []bool{true, true, false} {
		c.writePooled(fillsRequest)
		c.rest()
	}
	if c.heal(); len(late.machine.applied) != 3 || c.counts["fetch"] > 0 {
		t.Errorf("the peer has %d of 3 entries after %d snapshots", len(late.machine.applied), c.counts["fetch"])
	}
}

func TestAnEntryThatWasSentTwiceIsNotReleased(t *testing.T) {
	c := threeOn(t)
	leader := c.replica(1)
	c.deaf = 3
	isReleased := c.writePooled(false) // Its first append stays in the link.
	c.deaf = 0
	leader.core.Unreachable(3)
	c.write(1, 10)
	c.rest()
	if leader.run(); isReleased() || len(c.replica(3).machine.applied) != 2 {
		t.Errorf("got released: %t, and %d of 2 entries at the peer", isReleased(), len(c.replica(3).machine.applied))
	}
}
