package chaos

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor"
)

// diagnostics describes a cluster that does not serve: its busy or backlogged actors, and the state of its
// Raft groups.
func (c *campaign) diagnostics() string {
	var text strings.Builder
	for _, n := range c.world.nodes {
		running := n.Running()
		if running == nil {
			fmt.Fprintf(&text, "node %d is down\n", n.id)
			continue
		}
		fmt.Fprintf(&text, "node %d:\n", n.id)
		tellBusy(&text, "", running.Tree())
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		hosted, err := kit.Ask[raftactor.Described](ctx, running.System(), running.Broker().Child("raft"),
			func(replyTo kit.Address) any { return raftactor.Describe{ReplyTo: replyTo} })
		cancel()
		if err != nil {
			fmt.Fprintf(&text, "  %v\n", err)
		}
		for _, one := range hosted.Groups {
			fmt.Fprintf(&text, "  %+v\n", one)
		}
	}
	return text.String()
}

func tellBusy(text *strings.Builder, parent string, nodes []kit.Node) {
	for _, one := range nodes {
		path := parent + "/" + one.Name
		if one.State != kit.Idle || one.Waiting > 0 {
			fmt.Fprintf(text, "  %s is %s, %d messages wait\n", path, one.State, one.Waiting)
		}
		tellBusy(text, path, one.Children)
	}
}
