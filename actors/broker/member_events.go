package broker

import (
	"cmp"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

const (
	// In each eventWindow, the first maxSingleEvents of a kind are reported at once. Further ones are merged
	// into one for each partition, which is reported at the end of the window.
	eventWindow     = time.Second
	maxSingleEvents = 100
	// maxQueuedEvents bounds the events that wait for a slow subscriber. Further ones are only logged.
	maxQueuedEvents = 4096
)

// eventMessages has the log message of each kind of event.
var eventMessages = map[EventKind]string{
	Unanswered:    "the child has not responded to its batch with Done yet",
	TimedOut:      "an actor has not responded in time; replacing it",
	Crashed:       "an actor has panicked or stopped; replacing it",
	Retried:       "an actor has asked for another attempt",
	RequestFailed: "a partition cannot advance; trying again",
	DeadLettered:  "a record was given up and goes to the dead-letter topic",
	GivenUp:       "a job was given up, and there is no dead-letter topic",
	RecordsLost:   "records at the group's position are gone; continuing with those that exist",
	Recovered:     "a partition advances again",
}

// eventReporter logs the events of a member and publishes them on the host's EventStream. Subscribers run in
// the goroutine that publishes, and may block or panic, so that goroutine is not the actor's.
type eventReporter struct {
	group   string
	singles map[EventKind]int // in the current window; nil between windows
	merged  []MemberEvent
	queue   chan MemberEvent // nil before the first event
	dropped int              // since the queue was last not full
}

func (r *eventReporter) report(c *kit.Context, event MemberEvent) {
	event.Group, event.Count = r.group, max(event.Count, 1)
	if r.singles == nil {
		r.singles = make(map[EventKind]int)
		c.After(eventWindow, kafkaclient.Continuation(r.endWindow))
	}
	// No event overtakes a merged one of its partition, so the last event tells the partition's state.
	waits := slices.ContainsFunc(r.merged, func(e MemberEvent) bool { return e.Partition == event.Partition })
	if r.singles[event.Kind] < maxSingleEvents && !waits {
		r.singles[event.Kind]++
		r.emit(c, event)
		return
	}
	at := slices.IndexFunc(r.merged, func(e MemberEvent) bool {
		return e.Kind == event.Kind && e.Partition == event.Partition
	})
	if at >= 0 {
		count := event.Count
		event = r.merged[at]
		event.Count += count
		r.merged = slices.Delete(r.merged, at, at+1)
	}
	r.merged = append(r.merged, event)
}

func (r *eventReporter) endWindow(c *kit.Context) {
	for _, event := range r.merged {
		r.emit(c, event)
	}
	r.singles, r.merged = nil, nil
}

// close reports the merged events. The goroutine ends when it has published all events.
func (r *eventReporter) close(c *kit.Context) {
	if r.endWindow(c); r.queue != nil {
		close(r.queue)
		r.queue = nil
	}
}

func (r *eventReporter) emit(c *kit.Context, event MemberEvent) {
	logEvent(c.Log(), event)
	if r.queue == nil {
		r.queue = make(chan MemberEvent, maxQueuedEvents)
		go publishEvents(c.System().Host(), c.Log(), r.queue)
	}
	select {
	case r.queue <- event:
		r.dropped = 0
	default:
		if r.dropped++; r.dropped == 1 {
			c.Log().Error().Msg("a subscriber of the event stream blocks; further events are only logged")
		}
	}
}

func logEvent(log *zerolog.Logger, event MemberEvent) {
	level := zerolog.WarnLevel
	switch event.Kind {
	case RequestFailed, DeadLettered, GivenUp, RecordsLost:
		level = zerolog.ErrorLevel
	}
	line := log.WithLevel(level).Err(event.Err).Str("event", string(event.Kind))
	if event.Partition != (Partition{}) {
		line = line.Str("topic", event.Partition.Topic).Int32("partition", event.Partition.Index)
	}
	line.Int64("offset", event.Offset).Int("attempt", event.Attempt).Int("count", event.Count).
		Msg(cmp.Or(eventMessages[event.Kind], string(event.Kind)))
}
