package jobs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/internal/spelling"
)

// AcceptWith precedes the flags of the command with which a refusal ends.
const AcceptWith = "To accept that, run: chronik-server restore"

// refusal collects the losses that the operator has not accepted, so that one command accepts them all.
type refusal struct {
	reasons   []string
	accepting RestoreOptions
}

func (f *refusal) add(format string, values ...any) {
	f.reasons = append(f.reasons, fmt.Sprintf(format, values...))
}

// err returns nil if nothing is refused.
func (f *refusal) err() error {
	if len(f.reasons) == 0 {
		return nil
	}
	return fmt.Errorf("%s. %s %s", strings.Join(f.reasons, "; and "), AcceptWith, f.accepting.flags())
}

// addProblems refuses to go on without records that the bucket should have.
func (f *refusal) addProblems(problems []string) {
	if len(problems) > 0 && !f.accepting.AllowMissing {
		f.accepting.AllowMissing = true
		f.add("some records cannot be restored: %s. Put the objects back, choose another --backup, or go on "+
			"without the records with --allow-missing", spelling.List(problems, "; ", maxNamed))
	}
}

// addFallback refuses to take an older backup in the place of one that cannot be read.
func (f *refusal) addFallback(older string, problem error) {
	if f.accepting.Backup == "" {
		f.accepting.Backup = older
		f.add("%v, and --backup %s lacks what was written since", problem, older)
	}
}

// isExcluded reports whether somebody has decided that a backup lacks the records of a topic.
func isExcluded(m *manifest.Manifest, topic *manifest.Topic) bool {
	_, chosen := kafkaconfig.BackupChoice(topic.Configs)
	return !topic.Covered && (chosen || slices.ContainsFunc(m.Settings, func(s manifest.Setting) bool {
		return s.Key == "remote.backup_topics" && s.Origin != policy.FromDefault
	}))
}

// addUncovered refuses to restore topics without records that nobody has decided to do without.
func (f *refusal) addUncovered(topics []*Topic) {
	var names []string
	for _, topic := range topics {
		var there, missing int64
		for i := range topic.Partitions {
			some, lost := topic.Partitions[i].Counts()
			there, missing = there+some, missing+lost
		}
		if topic.InBackup && !topic.Covered && !topic.excluded && there == 0 && missing > 0 {
			names = append(names, topic.Name)
		}
	}
	if len(names) > 0 && !f.accepting.AllowUncovered && !f.accepting.AllowMissing {
		f.accepting.AllowUncovered = true
		f.add("the backup never covered these topics, so they would come back empty: %s", named(names))
	}
}

// checkProblems refuses the problems that show while records are loaded.
func (r *restore) checkProblems(problems []string) error {
	f := refusal{accepting: r.opts}
	f.addProblems(problems)
	return f.err()
}

// concludePlan returns the refusal of a plan. A dry run has it in its report instead.
func (r *restore) concludePlan() error {
	r.summarize(nil)
	r.refusal.addUncovered(r.report.Topics)
	r.refusal.addProblems(r.report.Problems)
	err := r.refusal.err()
	if err != nil && r.opts.DryRun {
		r.report.Refusal, err = err.Error(), nil
	}
	return err
}

// flags returns the options as the flags of the command, without --dry-run.
func (o RestoreOptions) flags() string {
	var words []string
	text := func(flag, value string) {
		if strings.HasPrefix(value, "-") { // As a word of its own it would be taken for a flag.
			words = append(words, flag+"="+spelling.ShellWord(value))
		} else if value != "" {
			words = append(words, flag, spelling.ShellWord(value))
		}
	}
	text("--from", o.From)
	for _, topic := range o.Topics {
		text("--topic", topic)
	}
	text("--as", o.As)
	text("--backup", o.Backup)
	if !o.Until.IsZero() {
		text("--until", o.Until.UTC().Format(time.RFC3339Nano))
	}
	for _, one := range []struct {
		flag string
		set  bool
	}{
		{"--consistent", o.Consistent}, {"--newest", o.Newest}, {"--rehearse", o.Rehearse},
		{"--bucket-only", o.BucketOnly}, {"--allow-uncovered", o.AllowUncovered},
		{"--allow-missing", o.AllowMissing}, {"--take-over", o.TakeOver},
	} {
		if one.set {
			words = append(words, one.flag)
		}
	}
	return strings.Join(words, " ")
}
