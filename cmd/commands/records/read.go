package records

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/topics"
	"github.com/chronik-go/chronik/internal/show"
)

// Read is chronik-server read.
type Read struct {
	session.Flags
	session.RegistryFlags
	Shape

	Topics     []string `arg:"" optional:"" name:"topic" help:"Names or patterns such as 'orders-*'."`
	TopicFlags []string `short:"t" name:"topic" placeholder:"NAME" help:"The same as the argument."`
	Selection
	Columns []string `name:"columns" aliases:"column" sep:"none" placeholder:"JQ,..." help:"Print these jq expressions in place of the record, such as '.id, city=.address.city, $$offset'; with tabs between them, or as --csv or --json."`

	NoDecode      bool    `name:"no-decode" aliases:"raw" xor:"decode" help:"Print and filter the stored bytes, also of keys and values that have a schema id."`
	SchemaContext *string `name:"schema-context" xor:"decode" placeholder:"NAME" help:"Context of the schema registry in which ids are looked up (default the topic's schema.context)."`
}

// Selection has the flags that choose records, for read and copy.
type Selection struct {
	From        string  `short:"o" name:"from" aliases:"offset" default:"start" placeholder:"PLACE" help:"Where to begin: start, end, an offset, or a time such as 10m (ago), @1798108200 or \"2026-12-24 10:30\" (default start)."`
	Beginning   bool    `name:"from-beginning" help:"The same as --from start."`
	To          string  `name:"to" aliases:"until" placeholder:"PLACE" help:"Where to end, in the same words; what is there does not belong to it (default the end when the command starts)."`
	Last        *int64  `name:"last" placeholder:"N" help:"Begin with the last N records of all that is read."`
	Follow      bool    `short:"f" name:"follow" help:"Go on with new records until Ctrl-C."`
	Partitions  []int32 `short:"p" name:"partition" aliases:"partitions" placeholder:"N" help:"Read only these partitions."`
	Group       string  `short:"g" name:"group" placeholder:"NAME" help:"Read as a member of this group: from where it is, and committing what is written out. --from is for partitions that the group has not read."`
	Uncommitted bool    `name:"uncommitted" xor:"isolation" help:"Read records of open and aborted transactions too."`
	Isolation   string  `name:"isolation-level" xor:"isolation" placeholder:"LEVEL" help:"read_committed (default), or read_uncommitted, which is the same as --uncommitted."`

	Count       int64    `short:"n" name:"count" aliases:"max-messages,num" placeholder:"N" help:"End after N records."`
	WithKey     *string  `name:"key" placeholder:"TEXT" help:"Take only records with this key; /TEXT/ is a regular expression that fits a part of it."`
	WithValue   *string  `name:"value" placeholder:"TEXT" help:"Take only records whose value contains this text or fits /TEXT/."`
	WithHeaders []string `name:"header" sep:"none" placeholder:"NAME[=TEXT]" help:"Take only records with this header; /TEXT/ is a regular expression."`
	Conditions  []string `name:"where" sep:"none" placeholder:"JQ" help:"Take only records whose JSON value satisfies this jq condition, such as '.customer.tier == 2'."`
}

// Where returns the flags of the session.
func (r *Read) Where() *session.Flags { return r.WithRegistry(r.RegistryFlags) }

// Help is printed by read --help.
func (*Read) Help() string {
	return `Records of several partitions are printed in the order of their times; within a partition the order of
offsets is kept. With --json each record is one line, and write --json takes it; likewise with --csv.

A time in --from or --to selects records by their own times, which need not rise with the offsets. So --to TIME
looks at the whole rest of the log. --follow prints each new record, whatever its time.

If there is a schema registry, keys and values that have a schema id are printed and filtered as JSON.
--json, --csv and --hex print that JSON in addition to the stored bytes.

--where and --columns also know $key, $headers, $topic, $partition, $offset and $timestamp. If they cannot
evaluate a record, the exit status is 1; ? tolerates that, as in '(.a.b > 2)?'.`
}

// Run reads.
func (r *Read) Run(s *session.Session) error {
	if r.Group == "" {
		return r.run(s)
	}
	defer endWithOutput(s)()
	err := r.run(s)
	failed, isOfFile := errors.AsType[*fs.PathError](err)
	isCutShort := s.Interrupted(err) || err == nil && r.Follow
	if isOfFile && failed.Err == syscall.EPIPE || isCutShort && context.Cause(s.Context) == errClosedOutput {
		return errClosedOutput
	}
	return err
}

func (r *Read) run(s *session.Session) error {
	plan, err := r.plan(s)
	if err != nil {
		return err
	}
	return r.perform(s, plan)
}

// readPlan is a read that has been checked, with its partitions.
type readPlan struct {
	source   *source
	parts    []*partition
	from, to ops.Position
	out      *output
}

func (r *Read) plan(s *session.Session) (p readPlan, err error) {
	if err := r.applyAliases(); err != nil {
		return p, err
	}
	if p.from, p.to, err = r.places(time.Now()); err != nil {
		return p, err
	}
	if p.out, err = r.printer(s); err != nil {
		return p, err
	}
	client, err := s.Client()
	if err != nil {
		return p, err
	}
	p.source = &source{client: client, admin: kadm.NewClient(client), committed: !r.Uncommitted, note: s.Note}
	names, err := topics.Expand(s.Context, p.source.admin, r.Topics)
	if err != nil {
		return p, err
	}
	if p.parts, err = p.source.find(s.Context, names, r.Partitions); err != nil {
		return p, err
	}
	return p, p.source.resolve(s.Context, p.parts, &p.from, &p.to)
}

func (r *Read) perform(s *session.Session, p readPlan) (err error) {
	if err := p.out.begin(); err != nil {
		return err
	}
	report := r.watchTransactions(newHeldBack(s.Ops(), p.source.client, p.parts), p.to)
	if r.Group != "" {
		err = r.asMember(s, p.source, p.parts, p.from, p.out)
	} else {
		err = r.ranges(s, p.source, p.parts, p.from, p.to, p.out)
	}
	defer report(err == nil && !p.out.full())
	if r.Follow && s.Interrupted(err) {
		err = nil // Ctrl-C is the way to end it. If it has cut a write short, the flush repeats that error.
	}
	if unwritten := p.out.flush(); !errors.Is(err, unwritten) {
		err = errors.Join(err, unwritten)
	}
	return errors.Join(err, p.out.decoder.finish(), p.out.evaluator.finish(), p.source.lost)
}

// applyAliases translates the flags that are spelled as in Kafka's console consumer.
func (r *Read) applyAliases() error {
	if r.Topics = append(r.Topics, r.TopicFlags...); len(r.Topics) == 0 {
		return ops.Misuse("no topic is named: read TOPIC")
	}
	switch strings.ToLower(r.Isolation) {
	case "", "read_committed":
	case "read_uncommitted":
		r.Uncommitted = true
	default:
		return ops.Misuse("--isolation-level: %q is neither read_committed nor read_uncommitted", r.Isolation)
	}
	return nil
}

// places checks what was asked for.
func (r *Read) places(now time.Time) (from, to ops.Position, err error) {
	switch {
	case r.Last != nil && *r.Last < 0 || r.Count < 0:
		return from, to, ops.Misuse("--last and --count want a number of records")
	case r.Follow && r.To != "":
		return from, to, ops.Misuse("--to says where to end and --follow not to end: give one of them")
	case r.Group != "" && (r.To != "" || r.Last != nil || len(r.Partitions) > 0):
		return from, to, ops.Misuse("a group decides what is read: leave out --to, --last and --partition; " +
			"group seek moves its positions")
	}
	if from, err = ops.ParsePosition(r.From, now); err != nil {
		return from, to, fmt.Errorf("--from: %w", err)
	}
	if r.Beginning && from.Kind != ops.AtStart {
		return from, to, ops.Misuse("--from and --from-beginning both say where to begin: give one of them")
	}
	if to, err = ops.ParsePosition(r.To, now); err != nil {
		return from, to, fmt.Errorf("--to: %w", err)
	}
	return from, to, nil
}

// ranges prints what is there, in order of time, and then what comes if that was asked for.
func (r *Read) ranges(
	s *session.Session, source *source, parts []*partition, from, to ops.Position, out *output,
) error {
	ctx, cancel := context.WithCancel(s.Context)
	defer cancel() // ends the streams if the output is full before
	source.times = timeRange{from, to}
	if err := source.limit(ctx, parts, from, to); err != nil {
		return err
	}
	if r.Last != nil {
		if err := source.last(ctx, parts, *r.Last); err != nil {
			return err
		}
	}
	if err := r.print(ctx, s, source.merge(ctx, parts), total(parts), out); err != nil {
		return err
	}
	if source.skippedOlder.Load() && !out.full() {
		if err := out.flush(); err != nil {
			return err
		}
		s.Note("Note: records that are older than --from were left out, although they follow newer ones; " +
			"--from with an offset prints them too.")
	}
	if !r.Follow || out.full() {
		return nil
	}
	if err := out.flush(); err != nil {
		return err
	}
	return r.follow(s, source, parts, out)
}

// print prints all records and shows how far it is if they go to a file. Elsewhere they are on the terminal
// themselves, or a program behind a pipe may write to it.
func (r *Read) print(
	ctx context.Context, s *session.Session, records *merged, total int64, out *output,
) error {
	if isFile(s.Stdout) && out.sink == nil {
		progress := s.Progress("offsets read", total, show.Count)
		defer progress.End()
		records.passed = progress.Add
	}
	for !out.full() {
		record, err := records.next(ctx)
		if record == nil || err != nil {
			return err
		}
		if err := out.take(record); err != nil {
			return err
		}
	}
	return nil
}

func isFile(out io.Writer) bool {
	file, is := out.(*os.File)
	if !is {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode().IsRegular()
}

// isolation is what the consumer is told.
func (r *Read) isolation() kgo.Opt {
	if r.Uncommitted {
		return kgo.FetchIsolationLevel(kgo.ReadUncommitted())
	}
	return kgo.FetchIsolationLevel(kgo.ReadCommitted())
}

// offsets returns the positions behind the ranges.
func offsets(parts []*partition) map[string]map[int32]kgo.Offset {
	var behind kadm.Offsets
	for _, part := range parts {
		behind.Add(kadm.Offset{Topic: part.topic, Partition: part.number, At: part.until, LeaderEpoch: -1})
	}
	return behind.KOffsets()
}

// filter compiles --key, --value and --header into a predicate. The console uses the same filter.
func (r *Read) filter() (func(*kgo.Record) bool, error) {
	wants, err := search.Filter{Key: r.WithKey, Value: r.WithValue, Headers: r.WithHeaders}.Compile()
	if err != nil {
		return nil, ops.Misuse("--%v", err)
	}
	return wants, nil
}
