package backup

import (
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/admin"
	"github.com/chronik-go/chronik/actors/backup/jobs"
	"github.com/chronik-go/chronik/commands/session"
	"github.com/chronik-go/chronik/commands/show"
)

// mostRanges bounds the missing ranges in one row of the table; JSON has all.
const mostRanges = 5

// Restore is chronik-server restore.
type Restore struct {
	session.Flags

	From   string `name:"from" required:"" placeholder:"URL" help:"Bucket of the old cluster; the nodes of this one have it as remote.url."`
	Backup string `name:"backup" placeholder:"NAME" help:"Use this backup (default the newest that can be read); none restores the records alone."`
	DryRun bool   `name:"dry-run" help:"Show what would come back and what is missing, and change nothing."`
	Yes    bool   `name:"yes" short:"y" help:"Do not ask."`
}

// Help implements kong.HelpProvider.
func (r *Restore) Help() string {
	return `
Start a new cluster with the remote.url of the old one, keep clients away from it, and run this with the
configuration of one of its nodes (-c). Topics come back with their configs and with the records that were
uploaded; so do users, ACLs, quotas and the positions of groups. Records stay in the bucket and are read from there.

The bucket then belongs to the new cluster, and the old one writes nothing to it any more. When the command was
interrupted, run it again: it goes on where it stopped.`
}

// Run shows the plan, asks, restores, and says which offsets are there.
func (r *Restore) Run(s *session.Session) error {
	node, err := s.Node()
	if err != nil {
		return err
	}
	request := admin.Restore{From: r.From, Backup: r.Backup, DryRun: r.DryRun}
	if !r.Yes && !r.DryRun {
		look := admin.Restore{From: r.From, Backup: r.Backup, DryRun: true}
		plan, err := run[jobs.Report](s, node, restoring(look))
		if err != nil {
			return err
		}
		if plan.State == jobs.Earlier {
			return printReport(s, plan)
		}
		if err := confirm(s, plan); err != nil {
			return err
		}
	}
	report, err := run[jobs.Report](s, node, restoring(request))
	if s.Interrupted(err) && !r.DryRun {
		s.Note("The node goes on with the restore. Repeat the command to wait for it and see the result.")
	}
	if err != nil {
		return err
	}
	return printReport(s, report)
}

// confirm shows a plan, topic by topic, and asks.
func confirm(s *session.Session, plan *jobs.Report) error {
	if !s.JSON {
		printSource(s, plan)
		table := s.Table("TOPIC", "PARTITIONS", "COPIES", "OFFSETS", "MISSING")
		for _, topic := range plan.Topics {
			there, missing := counts(topic)
			table.Row(topic.Name, len(topic.Partitions), topic.Copies, show.Right(show.Count(there)),
				show.Right(show.Count(missing)))
		}
		if err := table.End(); err != nil {
			return err
		}
		printNotes(s, plan)
	}
	if plan.State == jobs.Interrupted {
		return s.Confirm(false, "Go on with the restore that was begun?")
	}
	return s.Confirm(false, fmt.Sprintf("Restore %s, and take the bucket away from cluster %s for good?",
		counted(len(plan.Topics), "topic"), show.Text(plan.Former)))
}

// printReport shows what comes back or has, partition by partition.
func printReport(s *session.Session, report *jobs.Report) error {
	if s.JSON {
		return s.Value(report)
	}
	printSource(s, report)
	table := s.Table("TOPIC", "PARTITION", "START", "END", "MISSING")
	for _, topic := range report.Topics {
		for _, p := range topic.Partitions {
			table.Row(topic.Name, p.Partition, p.Start, p.End, show.Marked(ranges(p.Missing), s.Odd))
		}
	}
	if err := table.End(); err != nil {
		return err
	}
	printNotes(s, report)
	there, missing := counts(report.Topics...)
	sum := fmt.Sprintf("%s with %s; known to be missing: %s", counted(len(report.Topics), "topic"),
		counted(there, "offset"), show.Count(missing))
	switch report.State {
	case jobs.Restored:
		return s.Line("restored %s", sum)
	case jobs.Earlier:
		return s.Line("nothing was changed; this cluster has restored %s", sum)
	case jobs.Interrupted:
		return s.Line("nothing was changed; a restore was begun and is not complete: %s", sum)
	}
	return s.Line("nothing was changed; a restore would bring %s", sum)
}

// printSource says where things come from. The lines after it meet the same error, if there is one.
func printSource(s *session.Session, report *jobs.Report) {
	if one := report.Backup; one != nil {
		_ = s.Line("backup %s in %s, of %s (%s ago)", show.Text(one.Name), show.Text(report.Bucket),
			moment(one.Time), show.Time(time.Since(one.Time).Round(time.Second)))
		_ = s.Line("%s\n", contents(one))
	}
}

// printNotes says what does not come back as it was. The lines after it meet the same error, if there is one.
func printNotes(s *session.Session, report *jobs.Report) {
	_ = s.Line("")
	for _, note := range report.Notes {
		_ = s.Line("%s", show.Text(note))
	}
	_ = s.Line("Records that were written after the backup and not uploaded are lost too; how many is unknown.")
}

func counts(topics ...*jobs.Topic) (there, missing int64) {
	for _, topic := range topics {
		for i := range topic.Partitions {
			some, lost := topic.Partitions[i].Counts()
			there, missing = there+some, missing+lost
		}
	}
	return there, missing
}

// ranges writes offsets with the first and the last of each range: "7, 100-199".
func ranges(all []jobs.Range) string {
	var texts []string
	for _, one := range all[:min(len(all), mostRanges)] {
		text := fmt.Sprint(one.Start)
		if one.End-1 > one.Start {
			text += fmt.Sprint("-", one.End-1)
		}
		texts = append(texts, text)
	}
	if more := len(all) - mostRanges; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more, see --json", more))
	}
	return strings.Join(texts, ", ")
}
