package metadata

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// draining is the state of decommissioning a broker, whose replicas are being moved away. The broker keeps
// running meanwhile, and must not be assigned witnesses: neither those that have just left it, nor that of
// a partition which drops to two replicas without it. Only the controller has this state, and only while
// the Drain request keeps being repeated.
//
// The broker's replicas stay until their replacements have caught up. If a replacement is on an unavailable
// broker, another broker is chosen after unavailableLimit. Otherwise no broker could be removed or replaced
// until the unavailable one is back.
type draining struct {
	broker    int32
	until     time.Time
	looked    time.Time           // when the brokers were last checked
	downSince map[int32]time.Time // since when each broker has been unavailable
}

// drainExpiry is how long a Drain stays in effect. It is longer than the interval at which Drain is
// repeated.
const drainExpiry = 5 * time.Second

// noteDrain records the broker of a Drain request. It is not called for a rejected request.
func (e *draining) noteDrain(c *kit.Context, plan any) {
	if drain, is := plan.(controller.Drain); is {
		e.broker, e.until = drain.Broker, c.Now().Add(drainExpiry)
	}
}

// unavailableLimit is how long a drain waits for an unavailable destination. The data replicated there so
// far then has to be replicated again elsewhere, so the limit must be longer than a restart.
const unavailableLimit = 30 * time.Second

// away returns the brokers that have been unavailable for unavailableLimit. It samples availability at each
// Drain request, and starts over if the requests pause for more than drainExpiry.
func (e *draining) away(now time.Time, brokers []*image.Broker, available func(int32) bool) (away []int32) {
	before := e.downSince
	if now.Sub(e.looked) > drainExpiry {
		before = nil
	}
	e.looked, e.downSince = now, make(map[int32]time.Time)
	for _, broker := range brokers {
		if available(broker.ID) {
			continue
		}
		since, noted := before[broker.ID]
		if !noted {
			since = now
		}
		e.downSince[broker.ID] = since
		if now.Sub(since) >= unavailableLimit {
			away = append(away, broker.ID)
		}
	}
	return away
}

// avoidDrained returns request, changed so that an AssignWitnesses puts no witness on the broker being
// drained.
func (e *draining) avoidDrained(c *kit.Context, request any) any {
	r, is := request.(controller.AssignWitnesses)
	if !is || r.Avoid != controller.NoBroker || !c.Now().Before(e.until) {
		return request
	}
	r.Avoid = e.broker
	return r
}
