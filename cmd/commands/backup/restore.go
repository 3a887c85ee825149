package backup

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Restore is chronik-server restore.
type Restore struct {
	session.Flags

	From           string   `name:"from" placeholder:"URL" help:"Bucket of the lost cluster; the nodes of this one have it as remote.url."`
	Topics         []string `name:"topic" sep:"none" placeholder:"NAME" help:"Restore only this topic, into a running cluster; may be repeated."`
	As             string   `name:"as" placeholder:"NEW" help:"With one --topic: give it this name."`
	Until          string   `name:"until" placeholder:"TIME" help:"End each partition before its first record that is later, such as 2h (ago) or 2026-12-24T10:30:05Z."`
	Backup         string   `name:"backup" placeholder:"NAME" help:"Use this backup (default the newest); none restores the records of tiered topics alone."`
	Consistent     bool     `name:"consistent" help:"Restore exactly the state of the backup, without the records that tiered storage has uploaded since."`
	Newest         bool     `name:"newest" help:"Restore all records of tiered storage, even if transactions then come back in part."`
	AllowMissing   bool     `name:"allow-missing" help:"Go on without the records of objects that are lost or damaged."`
	AllowUncovered bool     `name:"allow-uncovered" help:"Restore topics empty whose records the backup never covered."`
	Rehearse       bool     `name:"rehearse" help:"Restore the cluster, and change nothing in the bucket."`
	BucketOnly     bool     `name:"bucket-only" help:"Only take the bucket over: after a rehearsal, or to get it back."`
	TakeOver       bool     `name:"take-over" help:"Take the bucket although its owner still writes."`
	DryRun         bool     `name:"dry-run" help:"Show what would come back and what is missing, and change nothing."`
	Yes            bool     `name:"yes" short:"y" help:"Do not ask."`
}

// Help implements kong.HelpProvider.
func (r *Restore) Help() string {
	return `
To rebuild a lost cluster, start a new one with the same remote.url, keep clients away from it, and run this with
--from. Topics come back with their configs and with the records that the bucket has; so do users, ACLs, quotas and the
committed offsets of groups. The bucket then belongs to the new cluster, and the old one writes nothing to it any more.
That is refused while the old one still writes. --rehearse leaves it the bucket, and --bucket-only gives it back.

Each transaction comes back whole or not at all. So a tiered topic gets the records that were uploaded after the backup
only if none of them is in a transaction; the plan counts them, and --consistent or --newest decides otherwise.

With --topic it brings single topics back into a running cluster, from the newest backup that has them.

It takes the configuration of a node, with -c. When it was interrupted, run it again: it goes on where it stopped.`
}

// Validate is called by kong. It refuses an empty value, such as an unset variable of a script, which would
// otherwise restore something else than was meant.
func (r *Restore) Validate(line *kong.Context) error {
	for _, step := range line.Path {
		if f := step.Flag; f != nil && (f.Name == "until" && r.Until == "" || f.Name == "as" && r.As == "") {
			return fmt.Errorf("--%s is empty", f.Name)
		}
	}
	return nil
}

// request checks the flags.
func (r *Restore) request() (request admin.Restore, err error) {
	request = admin.Restore{
		From: r.From, Backup: r.Backup, DryRun: r.DryRun, AllowMissing: r.AllowMissing, Topics: r.Topics, As: r.As,
		Consistent: r.Consistent, Newest: r.Newest, AllowUncovered: r.AllowUncovered, TakeOver: r.TakeOver,
		Rehearse: r.Rehearse, BucketOnly: r.BucketOnly,
	}
	switch {
	case slices.Contains(r.Topics, ""):
		err = ops.Misuse("--topic needs the name of a topic")
	case len(r.Topics) == 0 && r.As != "":
		err = ops.Misuse("--as goes with --topic")
	case len(r.Topics) == 0 && r.From == "":
		err = ops.Misuse("give --from URL to rebuild a lost cluster, or --topic NAME to bring a topic back")
	case len(r.Topics) > 1 && r.As != "":
		err = ops.Misuse("--as names one topic, so it takes one --topic")
	case r.Until != "":
		request.Until, err = ops.ParseTime(r.Until, time.Now())
	}
	if err == nil {
		if wrong := jobs.RestoreOptions(request).Check(); wrong != nil {
			err = ops.Misuse("%v", wrong)
		}
	}
	return request, err
}

// Run prints the plan, asks for confirmation, runs the restore and prints the restored offsets.
func (r *Restore) Run(s *session.Session) error {
	request, err := r.request()
	if err != nil {
		return err
	}
	node, err := s.Node()
	if err != nil {
		return err
	}
	if !r.Yes || r.DryRun {
		look := request
		look.DryRun = true
		plan, err := run[jobs.Report](s, node, restoring(look))
		if err != nil {
			return r.explained(err)
		}
		if refusal := r.refusal(plan); refusal != nil || r.DryRun || plan.State == jobs.Earlier {
			return cmp.Or(r.print(s, plan), refusal)
		}
		if err := r.confirm(s, plan); err != nil {
			return err
		}
	}
	report, err := run[jobs.Report](s, node, restoring(request))
	if s.Interrupted(err) {
		s.Note("The node goes on with the restore. Repeat the command to wait for it and see the result.")
	}
	if err != nil {
		return r.explained(err)
	}
	return r.print(s, report)
}

func (r *Restore) print(s *session.Session, report *jobs.Report) error {
	switch {
	case s.JSON || !r.BucketOnly:
		return printReport(s, report)
	case report.State == jobs.Restored || report.State == jobs.Earlier:
		return s.Line("%s belongs to this cluster", show.Text(report.Bucket))
	}
	return s.Line("nothing was changed; this cluster would take %s over", show.Text(report.Bucket))
}

// explained adds to a refused login that an interrupted restore may have replaced the password. To
// the command of a refusal it adds the flags that the node does not know.
func (r *Restore) explained(err error) error {
	if nodeapi.StatusOf(err) == http.StatusUnauthorized && len(r.Topics) == 0 {
		return fmt.Errorf("%w. If a restore was begun, the users have their passwords from the backup", err)
	}
	reason, flags, refused := strings.Cut(err.Error(), jobs.AcceptWith)
	if !refused {
		return err
	}
	if r.Yes {
		flags += " --yes"
	}
	return errors.New(reason + jobs.AcceptWith + strings.Join(append([]string{flags}, r.Words()...), " "))
}

// refusal returns why the node would refuse to carry out a plan, or nil.
func (r *Restore) refusal(plan *jobs.Report) error {
	if plan.Refusal == "" {
		return nil
	}
	return r.explained(errors.New(plan.Refusal))
}

// confirm shows a plan, topic by topic, and asks.
func (r *Restore) confirm(s *session.Session, plan *jobs.Report) error {
	if !s.JSON && !r.BucketOnly {
		printSource(s, plan)
		table := s.Table("TOPIC", "PARTITIONS", "REPLICAS", "OFFSETS", "MISSING")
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
	if r.BucketOnly {
		return s.Confirm(false, "Take the bucket away from cluster "+show.Text(plan.Former)+"?")
	}
	if len(r.Topics) > 0 || r.Rehearse {
		return s.Confirm(false, "Restore "+counted(len(plan.Topics), "topic")+"?")
	}
	return s.Confirm(false, fmt.Sprintf("Restore %s, and take the bucket away from cluster %s?",
		counted(len(plan.Topics), "topic"), show.Text(plan.Former)))
}
