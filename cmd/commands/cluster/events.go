package cluster

import (
	"context"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/internal/show"
)

type eventsCommand struct {
	Since string   `name:"since" default:"1d" placeholder:"TIME" help:"Begin at this time, such as 12h ago or \"2026-12-24 10:30\" (default 1d)."`
	Until string   `name:"until" placeholder:"TIME" help:"End at this time."`
	Topic string   `name:"topic" placeholder:"NAME" help:"Print only the events about this topic."`
	Group string   `name:"group" placeholder:"ID" help:"Print only the events about this group."`
	Node  *int32   `name:"node" placeholder:"ID" help:"Print only the events about this node."`
	Kind  []string `name:"kind" placeholder:"KIND,..." help:"Print only the events of these kinds."`
}

func (e *eventsCommand) query(now time.Time) (query events.Query, err error) {
	query = events.Query{Topic: e.Topic, Group: e.Group, Node: e.Node, Kinds: events.KindsOf(e.Kind...)}
	if query.Since, err = ops.ParseTime(e.Since, now); err == nil && e.Until != "" {
		query.Until, err = ops.ParseTime(e.Until, now)
	}
	if err == nil && query.Check() != nil {
		err = ops.Misuse("%v", query.Check())
	}
	return query, err
}

func (e *eventsCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	query, err := e.query(time.Now())
	if err != nil {
		return err
	}
	report, err := node.Events(ctx, query)
	if err != nil {
		return err
	}
	if out.JSON {
		return out.Value(report)
	}
	printEvents(out, &report, query.Since)
	return nil
}

// eventTime is the format of the times, which are local.
const eventTime = "2006-01-02 15:04:05.000"

func printEvents(out *show.Printer, report *events.Report, since time.Time) {
	if len(report.Events) == 0 {
		printLine(out, "there is no such event that you may see since %s",
			since.Local().Format(time.DateTime+" MST"))
	} else {
		table := out.Table("TIME ("+report.Events[0].Time.Local().Format("MST")+")", "KIND", "SEEN BY", "EVENT")
		for _, e := range report.Events {
			var kind any = string(e.Kind)
			if e.IsWarning() {
				kind = show.Marked(kind, out.Odd)
			}
			table.Row(e.Time.Local().Format(eventTime), kind, show.IDs(e.SeenBy, ","), e.Sentence())
		}
		_ = table.End() // It fails only if the reader has gone.
	}
	if report.HasOlder {
		printLine(out, "incomplete: only the newest events are listed; --until shows earlier ones")
	}
	for _, gap := range report.Gaps {
		printLine(out, "incomplete: %s", gap)
	}
}
