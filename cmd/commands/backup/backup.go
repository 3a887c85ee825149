package backup

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Backup is chronik-server backup.
type Backup struct {
	session.Flags

	Action string `arg:"" optional:"" enum:"write,list,verify,orphans" default:"write" help:"write, list, verify or orphans."`
	List   bool   `name:"list" help:"The same as backup list."`
	Backup string `name:"backup" placeholder:"NAME" help:"With verify: check this backup (default the newest)."`
	Remove bool   `name:"remove" help:"With orphans: remove the listed objects."`
	Yes    bool   `name:"yes" short:"y" help:"Do not ask."`
}

// Help implements kong.HelpProvider.
func (b *Backup) Help() string {
	return `
A cluster with remote.url writes a backup by itself every remote.backup_interval. It has topics, configs, users, ACLs,
quotas, committed offsets of groups, and the records of the topics that remote.backup_topics names.

  backup          writes a backup now
  backup list     lists the backups in the bucket
  backup verify   rehearses a restore: reads and checks every object, and stores the result
  backup orphans  lists the objects that this cluster neither uses nor removes by itself

It takes the configuration of a node, with -c.`
}

// Run does what the action says.
func (b *Backup) Run(s *session.Session) error {
	switch {
	case b.Backup != "" && b.Action != "verify":
		return ops.Misuse("--backup goes with backup verify")
	case b.Remove && b.Action != "orphans":
		return ops.Misuse("--remove goes with backup orphans")
	case b.List && (b.Action == "verify" || b.Action == "orphans"):
		return ops.Misuse("--list does not go with backup %s", b.Action)
	}
	node, err := s.Node()
	switch {
	case err != nil:
		return err
	case b.List || b.Action == "list":
		return list(s, node)
	case b.Action == "verify":
		return b.verify(s, node)
	case b.Action == "orphans":
		return b.orphans(s, node)
	}
	written, err := run[jobs.Written](s, node, writing)
	if err == nil {
		err = printWritten(s, written)
	}
	if err == nil && len(written.Unsaved) > 0 {
		return fmt.Errorf("backup %s is not complete: %s", written.Name, strings.Join(written.Unsaved, "; "))
	}
	return err
}

func (b *Backup) verify(s *session.Session, node *nodeapi.Client) error {
	path := "/admin/backups/verify?backup=" + url.QueryEscape(b.Backup)
	report, err := run[jobs.Report](s, node, call{method: http.MethodPost, path: path})
	if err == nil {
		err = printReport(s, report)
	}
	if err == nil && len(report.Problems) > 0 {
		return fmt.Errorf("the backup cannot be restored whole: %s, such as %s",
			counted(len(report.Problems), "problem"), report.Problems[0])
	}
	return err
}

func printWritten(s *session.Session, written *jobs.Written) error {
	if s.JSON {
		return s.Value(written)
	}
	if !written.Complete() {
		s.Note("%s", gaps(&written.Summary))
	}
	if open := written.Unstable; len(open) > 0 {
		s.Note("Open transactions are not in the backup. They have records in %s, such as %s.",
			counted(len(open), "partition"), open[0])
	}
	if written.NotPruned != "" {
		s.Note("Old backups were not removed: %s", written.NotPruned)
	}
	lines := []string{
		fmt.Sprintf("backup %s is in %s: %s", show.Text(written.Name), show.Text(written.Bucket),
			contents(&written.Summary)),
	}
	if len(written.Unsaved) == 0 {
		lines = append(lines, fmt.Sprintf("it has %s of records besides tiered storage; %s were uploaded now",
			show.Bytes(written.RecordBytes), show.Bytes(written.UploadedBytes)))
		lines = append(lines, show.Coverage(written.NewestRecord,
			show.Topics{Names: written.Uncovered, Count: len(written.Uncovered)},
			show.Topics{Names: written.TieredOnly, Count: len(written.TieredOnly)})...)
	}
	return s.Line("%s", strings.Join(lines, "\n"))
}

// contents says what a backup has.
func contents(one *jobs.Summary) string {
	text := fmt.Sprintf("%s (%s tiered) with %s, %s, %s, %s, %s", counted(one.Topics, "topic"),
		show.Count(int64(one.Tiered)), counted(one.Partitions, "partition"), counted(one.Groups, "group"),
		counted(one.Users, "user"), counted(one.ACLs, "ACL"), counted(one.Quotas, "quota"))
	if one.Tenants > 0 {
		text += ", " + counted(one.Tenants, "tenant")
	}
	return text
}

// gaps describes the partitions and groups that did not respond during a backup.
func gaps(one *jobs.Summary) string {
	text := fmt.Sprintf("%s and %s did not answer; the backup has their offsets from the one before.",
		counted(one.CarriedPartitions, "partition"), counted(one.CarriedGroups, "group"))
	if one.Unlisted {
		text += " New groups may be missing, since some coordinators did not answer."
	}
	return text
}

func list(s *session.Session, node *nodeapi.Client) error {
	found, err := run[jobs.Listing](s, node, listing)
	switch {
	case err != nil:
		return err
	case s.JSON:
		return s.Value(found)
	case len(found.Backups) == 0:
		return s.Line("%s has no backups", show.Text(found.Bucket))
	}
	table := s.Table("BACKUP", "TIME", "TOPICS", "PARTITIONS", "GROUPS", "USERS",
		s.Wording("SIZE", "SIZE WITHOUT TIERED"), "STATE")
	for i := range found.Backups {
		one := &found.Backups[i]
		size, state := show.Right(show.Bytes(one.Bytes+one.RecordBytes)), show.Marked("ok", nil)
		if one.Problem != "" {
			s.Note("%s", one.Problem)
			none := show.Right("-")
			table.Row(one.Name, "-", none, none, none, none, size, show.Marked("unreadable", s.Bad))
			continue
		}
		switch {
		case one.Damage != "":
			state = show.Marked("damaged", s.Bad)
		case one.Inconsistent != "":
			state = show.Marked("inconsistent", s.Bad)
		case len(one.Unsaved) > 0:
			state = show.Marked("lacks some records", s.Bad)
		case !one.Complete():
			state = show.Marked("some offsets are older", s.Odd)
		case !one.Cut:
			state = show.Marked("ok (not one cut)", s.Odd)
		}
		table.Row(one.Name, formatTime(one.Time), one.Topics, one.Partitions, one.Groups, one.Users, size, state)
	}
	if err := table.End(); err != nil {
		return err
	}
	noteVerification(s, found.Verification)
	return nil
}

func noteVerification(s *session.Session, last *jobs.Verification) {
	if last == nil {
		return
	}
	if !last.Time.IsZero() {
		s.Note("Backup %s was verified %s, with the checksums of %s of %s.", show.Text(last.Backup),
			show.Ago(last.Time), show.Bytes(last.ReadBytes), show.Bytes(last.TotalBytes))
	}
	for _, problem := range last.Problems {
		s.Note("The verification has failed: %s", show.Text(problem))
	}
}

func formatTime(at time.Time) string { return at.UTC().Format(time.DateTime) + " UTC" }
