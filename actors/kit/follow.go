package kit

import "time"

// followPause is how often a follower looks for the successor of an actor that has ended.
const followPause = 50 * time.Millisecond

// Follow sends a message, such as a subscription, to an actor and later to each of its successors. It is for
// an actor that depends on another's state, which that loses when it is replaced. Only an Address from Child
// has successors. The follower receives no Terminated for the actor.
func (c *Context) Follow(target Address, message any) {
	defer c.cell.release(c.cell.hold())
	f := &follower{cell: c.cell, target: target, message: message}
	c.cell.followers = append(c.cell.followers, f)
	f.ask()
}

// follower is one use of Follow. It belongs to the turns of its cell, and is the system message of its timer.
type follower struct {
	cell    *cell
	target  Address
	message any
	asked   *cell // the incarnation that has got the message, until it ends
	timer   Timer
}

// ask watches the target before it sends the message, so that no restart goes unnoticed.
func (f *follower) ask() {
	_, isNamed := f.target.to.(namedActor)
	switch f.asked = f.target.cell(); {
	case f.cell.phase != alive:
	case !isNamed:
		f.asked = nil
		f.target.Tell(f.message)
	case f.asked == nil:
		f.askLater()
	default:
		f.cell.watch(f.asked)
		f.asked.deliver(f.message)
	}
}

func (f *follower) askLater() {
	if f.asked = nil; f.cell.phase != alive {
		return
	}
	f.timer = f.cell.system.clock.AfterFunc(followPause, func() { f.cell.mailbox.PostSystemMessage(f) })
}

// followSuccessor reports whether the actor follows one that has ended, and then waits for its successor.
func (c *cell) followSuccessor(ended recipient) (follows bool) {
	for _, f := range c.followers {
		if f.asked != nil && recipient(f.asked) == ended {
			follows = true
			f.askLater()
		}
	}
	return follows
}
