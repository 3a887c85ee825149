package backup

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// heartbeatDue says that it is time to show in the bucket that the cluster runs.
type heartbeatDue struct{}

// heartbeatEnded is the last message of the task that does so.
type heartbeatEnded struct{}

// IsReply implements kit.Reply: the actor may have stopped.
func (heartbeatEnded) IsReply() {}

// heartbeatTimeout is how long the next heartbeat waits for the one before.
const heartbeatTimeout = time.Minute

// onHeartbeatDue writes a heartbeat on the controller. A bucket that fails is reported by the probes.
func (a *Actor) onHeartbeatDue(c *kit.Context) {
	node := a.options.Node
	if node.Env.Controller() == node.Env.NodeID && c.Now().Sub(a.heartbeatBegan).Abs() >= heartbeatTimeout {
		a.heartbeatBegan = c.Now()
		a.tasks.Go(c, node.WriteHeartbeat, func(error) any { return heartbeatEnded{} })
	}
}
