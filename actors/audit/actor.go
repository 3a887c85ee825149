package audit

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Name is the name of the actor.
const Name = "audit"

// reportEvery is the interval at which the number of omitted events is logged.
const reportEvery = time.Minute

// Options are the parts that the actor works with.
type Options struct {
	Node     int32
	Recorder *Recorder // whose events come to the actor
	Topic    *Topic
	Log      zerolog.Logger
}

// Actor writes the audit log. See the package comment for its card.
type Actor struct {
	options     Options
	limits      *limits
	nextReport  kit.Reminder
	topicWriter *topicWriter
}

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{options: options} },
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case *recorded:
		a.onRecorded(c, m)
	case report:
		a.onReport(c)
	case flush:
		a.topicWriter.onFlush(c)
	case overdue:
		a.topicWriter.onOverdue(c, m)
	case metadata.Submitted:
		a.topicWriter.onSubmitted(c, m)
	case group.Proposed:
		a.topicWriter.onProposed(c, m)
	case link.Returned:
		a.topicWriter.onReturned(c, m)
	case link.Incoming:
		a.topicWriter.onIncoming(c, m)
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	a.limits = newLimits()
	a.topicWriter = newTopicWriter(a.options.Topic, a.options.Node)
	a.checkLost(c)
}

// onRecorded logs an event, or only counts the event if it exceeds a rate limit.
func (a *Actor) onRecorded(c *kit.Context, m *recorded) {
	if a.limits.allow(m.Kind, m.Host, c.Now()) {
		one := recordOf(&m.Event)
		a.record(c, m.Kind, &one)
	} else {
		a.scheduleReport(c)
	}
	a.checkLost(c)
	m.settle()
}

func (a *Actor) record(c *kit.Context, kind Kind, one *Record) {
	one.Node, one.Number = a.options.Node, a.options.Recorder.number.Add(1)
	one.write(c.Log(), kind)
	if !a.topicWriter.add(c, one) {
		a.options.Recorder.unwritten.Add(1)
		a.scheduleReport(c)
	}
}

// checkLost schedules a report if events were dropped before they reached the actor or the topic.
func (a *Actor) checkLost(c *kit.Context) {
	if a.options.Recorder.hasLost() {
		a.scheduleReport(c)
	}
}

func (a *Actor) scheduleReport(c *kit.Context) {
	if !a.nextReport.IsSet() {
		a.nextReport.Set(c, reportEvery, report{})
	}
}

// onReport logs how many events were omitted since the last report.
func (a *Actor) onReport(c *kit.Context) {
	a.nextReport.Stop()
	for _, one := range a.limits.report(c.Now()) {
		a.omit(c, one)
	}
	for kind := range kinds {
		if lost := a.options.Recorder.lost(kind); lost > 0 {
			a.omit(c, omission{source{kind: kind}, lost})
			c.Guard(func() { a.options.Recorder.reported(kind, lost) })
		}
	}
	if lost := a.options.Recorder.unwritten.Swap(0); lost > 0 {
		c.Log().Warn().Uint64("count", lost).Msg("events are in the log but not in the topic " + image.AuditTopic)
	}
}

func (a *Actor) omit(c *kit.Context, one omission) {
	a.record(c, one.kind, &Record{
		Time: c.Now().UTC(), Kind: one.kind.String(), Host: one.host, Outcome: omitted, Count: one.count,
	})
}
