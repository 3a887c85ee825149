package backup

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/backup/jobs"
	"github.com/chronik-go/chronik/commands/nodeapi"
	"github.com/chronik-go/chronik/commands/session"
	"github.com/chronik-go/chronik/commands/show"
)

// Backup is chronik-server backup.
type Backup struct {
	session.Flags

	List bool `name:"list" help:"Write nothing; read the backups in the bucket and list them."`
}

// Help implements kong.HelpProvider.
func (b *Backup) Help() string {
	return `
A cluster with remote.url writes a backup by itself every remote.backup_interval. Records are not in it: those of
topics with remote.storage.enable=true are in the bucket anyway, and those of other topics are not kept.

It takes the configuration of a node, with -c.`
}

// Run writes a backup, or lists them.
func (b *Backup) Run(s *session.Session) error {
	node, err := s.Node()
	if err != nil {
		return err
	}
	if b.List {
		return list(s, node)
	}
	written, err := run[jobs.Written](s, node, writing)
	if err != nil {
		return err
	}
	if s.JSON {
		return s.Value(written)
	}
	if !written.Complete() {
		s.Note("%s", gaps(&written.Summary))
	}
	if written.NotPruned != "" {
		s.Note("Old backups were not removed: %s", written.NotPruned)
	}
	return s.Line("backup %s is in %s: %s", show.Text(written.Name), show.Text(written.Bucket),
		contents(&written.Summary))
}

// contents says what a backup has.
func contents(one *jobs.Summary) string {
	return fmt.Sprintf("%s (%s tiered) with %s, %s, %s, %s, %s", counted(one.Topics, "topic"),
		show.Count(int64(one.Tiered)), counted(one.Partitions, "partition"), counted(one.Groups, "group"),
		counted(one.Users, "user"), counted(one.ACLs, "ACL"), counted(one.Quotas, "quota"))
}

// gaps says what did not answer.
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
	table := s.Table("BACKUP", "TIME", "TOPICS", "PARTITIONS", "GROUPS", "USERS", "SIZE", "STATE")
	for i := range found.Backups {
		one := &found.Backups[i]
		size, state := show.Right(show.Bytes(one.Bytes)), show.Marked("ok", nil)
		if one.Problem != "" {
			s.Note("%s", one.Problem)
			none := show.Right("-")
			table.Row(one.Name, "-", none, none, none, none, size, show.Marked("unreadable", s.Bad))
			continue
		}
		if !one.Complete() {
			state = show.Marked("some offsets are older", s.Odd)
		}
		table.Row(one.Name, moment(one.Time), one.Topics, one.Partitions, one.Groups, one.Users, size, state)
	}
	return table.End()
}

func moment(at time.Time) string { return at.UTC().Format(time.DateTime) + " UTC" }
