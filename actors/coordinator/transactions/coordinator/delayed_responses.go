package coordinator

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// maxResponseDelay is how long an EndTxn response waits for the transaction markers to be written.
const maxResponseDelay = 200 * time.Millisecond

// delayedResponses holds EndTxn responses while their markers are being written, at most one per
// transactional id. Kafka responds as soon as the outcome is decided, so a client that then reads its
// committed offsets or records may not find them yet.
type delayedResponses struct{ waiting kit.Pending[string, answer] }

func (h *delayedResponses) add(now time.Time, id string, one answer) {
	if one.ticket != 0 {
		h.waiting.Add(id, one, now.Add(maxResponseDelay))
	}
}

// release sends the delayed EndTxn response of a transactional id, if there is one.
func (c *core) release(id string) {
	if one, delayed := c.delayed.waiting.Take(id); delayed {
		c.answers = append(c.answers, one)
	}
}

// releaseExpired sends the responses that have waited for maxResponseDelay because a partition is slow or has
// no leader. The outcome of their transactions is already durable.
func (c *core) releaseExpired(now time.Time) {
	c.answers = append(c.answers, c.delayed.waiting.Expire(now)...)
}
