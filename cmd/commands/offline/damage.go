package offline

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/cmd/commands/offline/salvage"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// VerifyCommand is chronik-server storage verify.
type VerifyCommand struct {
	JSON bool `name:"json" help:"Print JSON, for programs."`
}

// SalvageCommand is chronik-server storage salvage.
type SalvageCommand struct {
	GiveUp           []string `name:"give-up" placeholder:"TOPIC-PARTITION" help:"Also give up the damaged batches of these replicated or tiered partitions, if no copy is intact."`
	AcceptLostAccess bool     `name:"accept-lost-access" help:"Salvage although lost users, ACLs or settings may let somebody in. --yes does not imply it."`
	DryRun           bool     `name:"dry-run" help:"Only show what would be given up."`
	Yes              bool     `name:"yes" short:"y" help:"Do not ask."`
	JSON             bool     `name:"json" help:"Print JSON, for programs."`
}

// ErrDamaged is the error of storage verify after it has printed a report with findings.
var ErrDamaged = errors.New("the data directory is damaged")

// SalvageOptions returns the options for the directory of a node.
func SalvageOptions(ctx context.Context, fs vfs.FS, settings *config.Config) salvage.Options {
	return salvage.Options{
		FS: fs, Dir: settings.DataDir, WALDir: settings.Storage.WALDir, NodeID: settings.NodeID,
		WALFileBytes: int64(settings.Storage.WALFileBytes), Settings: settings, Disks: settings.Disks()[1:],
		InternalPartitions: map[string]int32{
			image.OffsetsTopic:      settings.Groups.OffsetsPartitions,
			image.TransactionsTopic: settings.Transactions.StatePartitions,
		},
		ListBucket: func(of partitionlog.Origin) ([]partitionlog.RemoteSegment, error) {
			segments, err := listBucket(ctx, fs, settings, of)
			if err != nil {
				err = fmt.Errorf("%w; to do without the records in the bucket, run chronik-server storage salvage "+
					"--give-up %s-%d", err, of.Topic, of.Partition)
			}
			return segments, err
		},
	}
}

// OpenPrefix returns the bucket of a node for a command, which owns nothing in it.
func OpenPrefix(fs vfs.FS, settings *config.Config) (*archive.Prefix, error) {
	remote := &settings.Remote
	if remote.URL == "" {
		return nil, errors.New("remote.url is not set")
	}
	opened, err := bucket.Open(bucket.Options{
		URL: remote.URL, Endpoint: remote.Endpoint, Region: remote.Region, AccessKey: remote.AccessKey,
		SecretKey: remote.SecretKey, CA: remote.CA, Role: remote.Role, FS: fs, Addressing: remote.Addressing,
		SASToken:   remote.SASToken,
		Encryption: remote.Encryption, KMSKeyID: remote.KMSKeyID,
	})
	if err != nil {
		return nil, err
	}
	prefix := archive.NewPrefix(opened, func() string { return "" }, func() bool { return true })
	return prefix, prefix.UseKeys(archive.KeyOptions{
		File: remote.AgeKeyFile, FS: fs, Copy: filepath.Join(settings.DataDir, archive.KeyringFile(opened)),
		ReadOnlyCopy: true,
	})
}

func listBucket(
	ctx context.Context, fs vfs.FS, settings *config.Config, of partitionlog.Origin,
) ([]partitionlog.RemoteSegment, error) {
	prefix, err := OpenPrefix(fs, settings)
	if err != nil {
		return nil, err
	}
	opened := prefix.Bucket()
	defer opened.Rest()
	ownership, err := prefix.ReadOwnership(ctx)
	if err != nil {
		return nil, err
	}
	found, err := archive.Inspect(ctx, opened, ownership, of, archive.Baseline{})
	return found.Segments, err
}

// Run prints the damage of the data directory.
func (*VerifyCommand) Run(s *session.Session, settings *config.Config) error {
	report, err := salvage.Verify(s.Context, SalvageOptions(s.Context, vfs.OS(), settings))
	if err != nil {
		return err
	}
	summary, advice := "no damage was found", "start the node, which repairs it from other copies"
	switch {
	case report.Has(salvage.Lost):
		summary, advice = "data is lost", "restore the files, or keep the rest with chronik-server storage salvage"
	case report.NeedsSalvage:
		summary, advice = "nothing has to be given up", "to repair it, run chronik-server storage salvage"
	case len(report.Findings) > 0:
		summary = "nothing has to be given up"
	}
	err = printDamage(s, report, fmt.Sprintf("%s; partitions read: %d", summary, report.Partitions))
	if err != nil || len(report.Findings) == 0 {
		return err
	}
	return fmt.Errorf("%w; %s", ErrDamaged, advice)
}

// Run shows what would be given up, asks, and salvages the data directory.
func (c *SalvageCommand) Run(s *session.Session, settings *config.Config) error {
	options, run, shown := SalvageOptions(s.Context, vfs.OS(), settings), salvage.Salvage, false
	options.AcceptLostAccess = c.AcceptLostAccess
	for _, name := range c.GiveUp {
		options.GiveUp = append(options.GiveUp, strings.TrimSpace(name))
	}
	options.Confirm = func(plan salvage.Report) error {
		if shown = !s.JSON; shown {
			if err := printDamage(s, plan, planSummary(plan)); err != nil {
				return err
			}
		}
		return s.Confirm(c.Yes, "Salvage "+show.Text(settings.DataDir)+"?")
	}
	if c.DryRun {
		run = salvage.Verify
	}
	report, err := run(s.Context, options)
	done := "the node can be started; the damaged files are in " + show.Text(report.SetAside) +
		", until you delete that folder"
	switch {
	case errors.Is(err, salvage.ErrAccessLost):
		return errors.Join(err, printDamage(s, report, planSummary(report)))
	case err != nil:
		return err
	case !report.NeedsSalvage:
		return printDamage(s, report, "there is nothing to salvage")
	case c.DryRun:
		return printDamage(s, report, planSummary(report)+"; nothing was changed")
	case shown:
		return s.Line("%s", done)
	}
	return printDamage(s, report, done)
}

func planSummary(plan salvage.Report) string {
	what := "nothing"
	if plan.Has(salvage.Lost) {
		what = "what is marked as lost"
	}
	if plan.Has(salvage.Replicated) {
		what += " if all that is marked as replicated has an intact copy"
	}
	return fmt.Sprintf("a salvage gives up %s, and needs %s of free space", what, show.Bytes(plan.NeededBytes))
}

func printDamage(s *session.Session, report salvage.Report, summary string) error {
	if s.JSON {
		return s.Value(report)
	}
	var lines []string
	for _, f := range report.Findings {
		lines = append(lines, show.Text(f.String()))
	}
	for _, note := range report.Notes {
		lines = append(lines, "note: "+show.Text(note))
	}
	return s.Line("%s", strings.Join(append(lines, summary), "\n"))
}
