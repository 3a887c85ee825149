package imports

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Command is chronik-server import.
type Command struct {
	session.Flags
	From

	Topics    []string `arg:"" optional:"" name:"topic" help:"Names or patterns such as 'orders-*' (default all)."`
	Except    []string `name:"except" placeholder:"TOPIC" help:"Leave out these topics; patterns too."`
	Without   []string `name:"without" enum:"configs,acls,groups" placeholder:"PART" help:"Leave out configs, acls or groups."`
	Replicas  int      `name:"replication-factor" aliases:"copies" short:"r" placeholder:"N" help:"Number of replicas of each partition (default as in the source, up to the number of nodes)."`
	AtOnce    int      `name:"at-once" default:"8" placeholder:"N" help:"Copy so many partitions at the same time (default 8); each takes some 10 MiB of memory."`
	Unchecked bool     `name:"unchecked" help:"Do not read all copied records again to compare them."`
	Yes       bool     `name:"yes" short:"y" help:"Do not ask."`
}

// Help implements kong.HelpProvider.
func (c *Command) Help() string {
	return `
Topics are copied with their partitions, offsets, times and configs, and groups go on where they are. Records that
are written meanwhile are copied too, up to the time that is printed in the end. When the command was interrupted,
run it again: it goes on where it stopped.

To move to the new cluster: run the command while everything works, as often as you like. Then stop what writes to
the old one, run it once more, which is quick, and start clients with the new address.

It takes a user who may do everything in the new cluster (ClusterAction on the cluster among it), and who may
read topics, groups and configs in the old one.`
}

// The parts that can be left out.
const (
	configsPart = "configs"
	aclsPart    = "acls"
	groupsPart  = "groups"
)

func (r *run) wants(part string) bool { return !slices.Contains(r.command.Without, part) }

// Run shows what there is to copy, asks, and copies it.
func (c *Command) Run(s *session.Session) error {
	if c.AtOnce < 1 || c.Replicas < 0 {
		return ops.Misuse("--at-once and --replication-factor take numbers from 1 on")
	}
	outer := s.Context
	ctx, abort := context.WithCancelCause(outer)
	s.Context = ctx
	defer func() { s.Context = outer }()
	defer abort(nil)
	err := c.run(s, kgo.WithHooks(&silenceWatch{abort: abort, silences: map[silenceScope]silence{}}))
	if cause := context.Cause(ctx); err != nil && errors.Is(cause, errSilent) {
		return cause
	}
	return err
}

// run is Run with options for the client of the source.
func (c *Command) run(s *session.Session, options ...kgo.Opt) error {
	there, err := c.From.session(s)
	if err != nil {
		return err
	}
	defer there.Close()
	r, err := c.begin(s, there, options...)
	if err != nil {
		return err
	}
	if err := r.plan(s.Context); err != nil {
		return err
	}
	if r.forgeable {
		s.Note("Warning: %s was not created by a cluster that guards it, so any writer of all topics may have "+
			"changed it. No ACL is removed. Delete that topic if you distrust it.", StateTopic)
	}
	for _, warning := range r.Warnings {
		s.Note("Warning: %s", warning)
	}
	if !s.JSON {
		if err := r.show(s); err != nil {
			return err
		}
	}
	if len(r.Topics)+len(r.acls.Add)+len(r.acls.Remove)+len(r.acls.Revoked) == 0 {
		if s.JSON && len(r.Problems) > 0 {
			return r.report(s)
		}
		return cmp.Or(r.problem(), errors.New("the source has no topics to copy"))
	}
	if err := r.checkTarget(s.Context); err != nil {
		return err
	}
	if err := r.to.checkCopies(s.Context); err != nil {
		return err
	}
	question := fmt.Sprintf("Copy %s?", show.Counted(len(r.Topics), "topic", "topics"))
	if err := s.Confirm(c.Yes, question); err != nil {
		return err
	}
	planned := len(r.Warnings)
	err = r.work(s)
	for _, warning := range r.Warnings[planned:] {
		s.Note("Warning: %s", warning)
	}
	if err != nil {
		if !errors.Is(err, errUnsupported) {
			s.Note("What was copied is kept: run the command again to go on.")
		}
		return err
	}
	return r.report(s)
}

// begin connects both clusters.
func (c *Command) begin(s, there *session.Session, options ...kgo.Opt) (*run, error) {
	r := &run{command: c, result: emptyResult()}
	var err error
	if r.from, err = connect(there, "the source", options...); err != nil {
		return nil, &fromError{err}
	}
	if r.to, err = connect(s, "the new cluster"); err != nil {
		return nil, err
	}
	source, err := r.from.admin.BrokerMetadata(s.Context)
	if err != nil {
		return nil, err
	}
	target, err := r.to.admin.BrokerMetadata(s.Context)
	if err != nil {
		return nil, err
	}
	if source.Cluster != "" && source.Cluster == target.Cluster {
		return nil, ops.Misuse("--from names the cluster that the copy would go to: give that with --server")
	}
	r.nodes, r.sourceID = len(target.Brokers), source.Cluster
	return r, nil
}

// checkTarget fails early if the new cluster does not accept explicit offsets. It needs a topic to probe.
func (r *run) checkTarget(ctx context.Context) error {
	others, err := r.to.admin.ListTopics(ctx)
	if err != nil {
		return err
	}
	for _, other := range others.Sorted() {
		err := r.to.probe(ctx, other.Topic)
		if err == nil || errors.Is(err, kerr.ClusterAuthorizationFailed) || errors.Is(err, errUnsupported) {
			return err
		}
	}
	return nil // No topic is writable, so StateTopic is probed later.
}

// work does what was planned.
func (r *run) work(s *session.Session) error {
	began, total := time.Now(), int64(0)
	for _, one := range r.Topics {
		if one.Bytes == nil {
			total = 0
			break
		}
		total += *one.Bytes
	}
	defer r.releaseRest(s)
	if err := r.prepare(s.Context); err != nil {
		return err
	}
	r.progress = s.Progress("copied", total, show.Bytes)
	err := r.copyAll(s)
	r.progress.End()
	if err == nil {
		err = r.finish(s.Context)
	}
	if err == nil {
		r.Users, err = r.missingUsers(s.Context)
	}
	r.Bytes, r.Seconds = r.written.Load(), time.Since(began).Seconds()
	return err
}

// releaseRest releases the topics that an interruption or an error has left held, or names them.
func (r *run) releaseRest(s *session.Session) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context), releaseTimeout)
	defer cancel()
	var names []string
	for _, one := range r.Topics {
		if !one.held {
			continue
		}
		if err := r.release(ctx, one); errors.Is(err, errRegistryIncomplete) {
			s.Note("The copy of %s is incomplete, so %v.", one.Name, err)
		} else if err != nil {
			names = append(names, one.Name)
		}
	}
	if len(names) > 0 {
		s.Note("%s may be read-only, without retention and compaction, until an import has ended. To end that "+
			"now, run %s.", few(names), howToRelease("TOPIC"))
	}
}

// missingUsers returns the users of the source that the new cluster does not have. Passwords cannot be
// copied.
func (r *run) missingUsers(ctx context.Context) ([]string, error) {
	there, err := r.from.admin.DescribeUserSCRAMs(ctx)
	if err != nil {
		return []string{}, ctx.Err() // The list is optional, and needs permission to describe users.
	}
	here, err := r.to.admin.DescribeUserSCRAMs(ctx)
	if err != nil {
		return []string{}, ctx.Err()
	}
	names := []string{}
	for _, one := range there.Sorted() {
		if _, known := here[one.User]; !known && one.Err == nil {
			names = append(names, one.User)
		}
	}
	return names, nil
}

// report prints the result of the import.
func (r *run) report(s *session.Session) error {
	if s.JSON {
		return errors.Join(s.Value(r.result), r.problem())
	}
	records := int64(0)
	for _, one := range r.active() {
		for i := range one.parts {
			records += one.parts[i].left()
		}
	}
	compared := " and compared"
	if r.command.Unchecked {
		compared = ""
	}
	rate := int64(float64(r.Bytes) / max(r.Seconds, 0.001))
	upTo := ""
	if len(r.active()) > 0 {
		upTo = fmt.Sprintf(" They have all that was committed at %s.", r.UpTo.Format(time.TimeOnly))
	}
	err := s.Line("%s copied%s: %s, %s in %s (%s/s).%s",
		show.Counted(len(r.active()), "topic", "topics"), compared, show.Counted(records, "offset", "offsets"),
		show.Bytes(r.Bytes), show.Time(time.Duration(r.Seconds*float64(time.Second))), show.Bytes(rate), upTo)
	placed := 0
	for _, one := range r.Groups {
		if one.Positions > 0 {
			placed++
		}
		if one.Problem != "" {
			s.Note("Group %s: %s.", one.Name, one.Problem)
		}
	}
	if err == nil {
		err = s.Line("%s, %s.", show.Counted(placed, "group has its positions", "groups have their positions"),
			show.Counted(r.ACLs, "ACL added", "ACLs added"))
	}
	if err == nil && r.ACLsRemoved > 0 {
		err = s.Line("%s.", show.Counted(r.ACLsRemoved, "revoked ACL removed", "revoked ACLs removed"))
	}
	if len(r.Users) > 0 {
		s.Note("No cluster gives out passwords, so users have to be made anew: %s.", strings.Join(r.Users, ", "))
	}
	return errors.Join(err, r.problem())
}

// problem says what is missing in the copy.
func (r *run) problem() error {
	var all []error
	for _, problem := range r.Problems {
		all = append(all, errors.New(problem))
	}
	if len(r.Open) > 0 {
		all = append(all, fmt.Errorf("open transactions hold back the last records of %s: run the command again "+
			"when they have ended", few(r.Open)))
	}
	return errors.Join(all...)
}
