package groupactor

import (
	"fmt"

	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/internal/evidence"
)

// This file describes what the coordinator does to a group, for the event log.

// noteRebalanceEvent notes one cause of a rebalance.
func (c *core) noteRebalanceEvent(cause evidence.Rebalance) {
	e := events.Event{
		Kind: events.GroupRebalanced, Text: "a group rebalances", Key: "group", Count: 1, Groups: []string{c.id},
	}
	member := fmt.Sprintf("member %s (client %s at %s)", cause.Name, cause.ID, cause.Host)
	switch cause.Cause {
	case evidence.SessionTimeout:
		e.Kind, e.Cause = events.MemberExpelled, member+" has sent no heartbeat within its session timeout"
	case evidence.RebalanceTimeout:
		e.Kind, e.Cause = events.MemberExpelled, member+" has not completed a rebalance in time"
	default:
		e.Cause = fmt.Sprintf("%s has %s", member, cause.Cause)
	}
	if e.Kind == events.MemberExpelled {
		e.Text = "members were removed from a group, which rebalances"
	}
	if cause.Reason != "" {
		e.Cause += ": " + cause.Reason
	}
	c.events = append(c.events, e)
}

// noteExpiry notes that committed offsets are about to be deleted.
func (c *core) noteExpiry(partitions int) {
	if partitions > 0 {
		c.events = append(c.events, events.Event{
			Kind: events.OffsetsExpired, Text: "committed offsets were deleted", Count: int64(partitions),
			Cause: "no member has used them for longer than their retention", Groups: []string{c.id},
		})
	}
}
