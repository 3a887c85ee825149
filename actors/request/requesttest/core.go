package requesttest

import (
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Core replaces the Raft core of a replica: it commits proposals at once.
type Core struct {
	// Hold makes the core queue proposals until it receives Resume.
	Hold atomic.Bool
	// Refuse, if set, is the error with which every proposal fails.
	Refuse atomic.Pointer[error]
	// Nonsense makes the core reply with a result of the wrong type, on which the caller panics.
	Nonsense atomic.Bool
	// Unapplied makes the core prepare proposals and apply none, like a leader whose disk is slow.
	Unapplied atomic.Bool
	// Proposals counts the proposals.
	Proposals atomic.Int64

	machine  *partition.Machine
	preparer applier.Preparer
	index    uint64
	held     []group.Propose
}

// Resume makes a core that holds proposals commit them and go on.
type Resume struct{}

// Receive implements kit.Actor.
func (c *Core) Receive(context *kit.Context) {
	switch m := context.Message().(type) {
	case kit.Stopped:
		c.machine.Close()
	case group.Propose:
		c.Proposals.Add(1)
		if c.Hold.Load() {
			c.held = append(c.held, m)
			return
		}
		m.ReplyTo.Tell(c.commit(m))
	case Resume:
		c.Hold.Store(false)
		for _, one := range c.held {
			one.ReplyTo.Tell(c.commit(one))
		}
		c.held = nil
	}
}

func (c *Core) commit(m group.Propose) group.Proposed {
	if refusal := c.Refuse.Load(); refusal != nil {
		return group.Proposed{Token: m.Token, Err: *refusal}
	}
	if c.Nonsense.Load() {
		return group.Proposed{Token: m.Token, Result: "nonsense"}
	}
	if confirm, is := m.Request.(group.Confirm); is {
		if confirm.Term != 0 && confirm.Term != uint64(Epoch) {
			return group.Proposed{Token: m.Token, Err: group.ErrNotLeader{Term: uint64(Epoch)}}
		}
		return group.Proposed{Token: m.Token}
	}
	prepared := c.preparer.Prepare(m.Request)
	if prepared.Err != nil || prepared.Data == nil || c.Unapplied.Load() {
		return group.Proposed{Token: m.Token, Result: prepared.Answer, Err: prepared.Err}
	}
	c.index++
	results, err := c.machine.Apply([]applier.Entry{{Term: Epoch, Index: c.index, Data: prepared.Data}})
	if err != nil {
		return group.Proposed{Token: m.Token, Err: err}
	}
	return group.Proposed{Token: m.Token, Result: results[0]}
}
