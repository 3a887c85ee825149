package requesttest

import (
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
)

// WaitCounter is a proxy for the actor of a replica that counts the Wait and Unwait messages.
type WaitCounter struct {
	Waits, Unwaits atomic.Int64

	to kit.Address
}

// Receive implements kit.Actor.
func (w *WaitCounter) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started, kit.Stopping, kit.Stopped:
	case partition.Wait:
		w.to.Tell(m)
		w.Waits.Add(1)
	case partition.Unwait:
		w.to.Tell(m)
		w.Unwaits.Add(1)
	default:
		w.to.Tell(m)
	}
}
