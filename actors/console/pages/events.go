package pages

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/events"
)

func addEventsPage() {
	add(page{
		name: "events", path: "/events", title: "Events", place: 5, every: 5 * time.Second, show: showEvents,
	})
}

const (
	// timelineEvents is how many events the timeline lists.
	timelineEvents = 500
	// eventsTimeout bounds the wait for a node that hangs, since the pages are live.
	eventsTimeout = 2 * time.Second
)

// timeline is the events that a form selects.
type timeline struct {
	Since, Until, Topic, Group, Node, Kind string // as they were typed

	Events  []shownEvent // the newest first
	Gaps    []string
	Mistake string // in the form
}

type shownEvent struct {
	events.Event
	Text    string
	Warning bool
}

func showEvents(v *pageRequest) (any, error) {
	field := func(name string) string { return strings.TrimSpace(v.query.Get(name)) }
	t := &timeline{
		Since: cmp.Or(field("since"), "1d"), Until: field("until"), Topic: field("topic"), Group: field("group"),
		Node: field("node"), Kind: field("kind"),
	}
	query, err := t.query(v.query.Get("zone"))
	if err != nil {
		t.Mistake = sentence(err)
		return t, nil
	}
	report := v.events(query)
	if t.Events, t.Gaps = newestFirst(report.Events), sentencesOf(report.Gaps...); report.HasOlder {
		t.Gaps = append(t.Gaps, "There are earlier events. Set Until to see them.")
	}
	return t, nil
}

func (t *timeline) query(zone string) (query events.Query, err error) {
	now, err := nowIn(zone, time.UTC)
	if err != nil {
		return query, err
	}
	query = events.Query{Topic: t.Topic, Group: t.Group, Kinds: events.KindsOf(t.Kind), Limit: timelineEvents}
	if t.Node != "" {
		node, err := strconv.ParseUint(t.Node, 10, 31)
		if query.Node = new(int32(node)); err != nil {
			return query, misuse("the id of a node is a number from 0 on")
		}
	}
	if query.Since, err = ops.ParseTime(t.Since, now); err == nil && t.Until != "" {
		query.Until, err = ops.ParseTime(t.Until, now)
	}
	return query, cmp.Or(err, query.Check())
}

// events returns those that the user may see.
func (v *pageRequest) events(query events.Query) events.Report {
	ctx, cancel := context.WithTimeout(v.ctx, eventsTimeout)
	defer cancel()
	return v.host.Events(ctx, v.who, query)
}

func newestFirst(list []events.Event) (shown []shownEvent) {
	for _, e := range slices.Backward(list) {
		shown = append(shown, shownEvent{e, sentence(errorText(e.Sentence())), e.IsWarning()})
	}
	return shown
}
