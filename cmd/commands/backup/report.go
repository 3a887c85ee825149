package backup

import (
	"fmt"
	"strings"

	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/show"
)

// maxRanges bounds the missing ranges in one row of the table; JSON has all.
const maxRanges = 5

// printReport prints the planned or restored offsets of each partition.
func printReport(s *session.Session, report *jobs.Report) error {
	if s.JSON {
		return s.Value(report)
	}
	printSource(s, report)
	table := s.Table("TOPIC", "PARTITION", "START", "END", "NEXT", "MISSING")
	for _, topic := range report.Topics {
		for _, p := range topic.Partitions {
			table.Row(topic.Name, p.Partition, p.Start, p.End, p.Next, show.Marked(ranges(p.Missing), s.Odd))
		}
	}
	if err := table.End(); err != nil {
		return err
	}
	printNotes(s, report)
	there, missing := counts(report.Topics...)
	sum := fmt.Sprintf("%s with %s; known to be missing: %s", counted(len(report.Topics), "topic"),
		counted(there, "offset"), show.Count(missing))
	if leftOut := newerLeftOut(report); leftOut > 0 {
		sum += fmt.Sprintf("; tiered records from after the backup that are left out: %s", show.Count(leftOut))
	}
	switch report.State {
	case jobs.Restored:
		return s.Line("restored %s", sum)
	case jobs.Rehearsed:
		return s.Line("the bucket was not changed; restored %s", sum)
	case jobs.Verified:
		return s.Line("read and checked %s of records, and found %s; a restore would bring %s",
			show.Bytes(report.ReadBytes), counted(len(report.Problems), "problem"), sum)
	case jobs.Earlier:
		return s.Line("nothing was changed; this cluster has restored %s", sum)
	case jobs.Interrupted:
		return s.Line("nothing was changed; a restore was begun and is not complete: %s", sum)
	}
	return s.Line("nothing was changed; a restore would bring %s", sum)
}

// printSource prints the backup that is used. A write error is ignored here, since later lines report it.
func printSource(s *session.Session, report *jobs.Report) {
	if report.Former != "" && report.State == jobs.Planned {
		_ = s.Line("the bucket belongs to cluster %s", show.Text(report.Former))
	}
	if one := report.Backup; one != nil {
		_ = s.Line("backup %s in %s, of %s", show.Text(one.Name), show.Text(report.Bucket), show.Ago(one.Time))
		_ = s.Line("%s\n", contents(one))
		return
	}
	for _, topic := range report.Topics {
		if topic.Backup != "" {
			_ = s.Line("topic %s is from backup %s", show.Text(topic.Name), show.Text(topic.Backup))
		}
	}
}

// printNotes prints the notes and problems of a report. Later lines report any write error.
func printNotes(s *session.Session, report *jobs.Report) {
	_ = s.Line("")
	for _, note := range report.Notes {
		_ = s.Line("%s", show.Text(note))
	}
	for _, object := range report.Ignored {
		_ = s.Line("%s has no index and is left out. It stays in the bucket; see backup orphans.",
			show.Text(object))
	}
	for _, problem := range report.Problems {
		_ = s.Line("%s", s.Bad("! "+show.Text(problem)))
	}
	_ = s.Line("Of the records that were written after the backup, only tiered ones can come back.")
}

func newerLeftOut(report *jobs.Report) (records int64) {
	for _, topic := range report.Topics {
		if !topic.NewerRestored {
			records += topic.NewerRecords
		}
	}
	return records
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
	for _, one := range all[:min(len(all), maxRanges)] {
		text := fmt.Sprint(one.Start)
		if one.End-1 > one.Start {
			text += fmt.Sprint("-", one.End-1)
		}
		texts = append(texts, text)
	}
	if more := len(all) - maxRanges; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more, see --json", more))
	}
	return strings.Join(texts, ", ")
}
