package records

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/records"
	"github.com/chronik-go/chronik/internal/jq"
	"github.com/chronik-go/chronik/internal/show"
)

// recordLimits bound the jq expressions for one record. They are higher than those of the console, since the
// command shares its process with nobody.
var recordLimits = jq.Limits{Bytes: 512 << 20, Time: 5 * time.Second}

// evaluator applies --where and --columns, and reports the records for which they fail.
type evaluator struct {
	program *jq.Program
	session *session.Session
	cells   []jq.Cell // of the current record
	commits bool      // The command commits the offsets of a group.

	skipped    int64 // The records for which --where has failed.
	incomplete int64 // The records for which a column has failed.
	warned     time.Time
}

// newEvaluator returns nil if there are no expressions.
func (r *Read) newEvaluator(s *session.Session) (*evaluator, error) {
	program, err := jq.Compile(jq.Options{Conditions: r.Conditions, Columns: r.Columns, Limits: recordLimits})
	switch {
	case err != nil:
		return nil, ops.Misuse("--%v", err)
	case program == nil:
		return nil, nil
	}
	return &evaluator{program: program, session: s, commits: r.Group != ""}, nil
}

func (e *evaluator) readsKey() bool   { return e != nil && e.program.ReadsKey() }
func (e *evaluator) readsValue() bool { return e != nil && e.program.ReadsValue() }

// evaluate reports whether a record is to be printed, and sets e.cells. It fails if a group would move past a
// record that it cannot evaluate. The evaluator may be nil.
func (e *evaluator) evaluate(record *kgo.Record, decoded *records.Decoded) (matches bool, err error) {
	if e == nil {
		return true, nil
	}
	matches, e.cells, err = e.program.Evaluate(record,
		jq.Decoded{JSON: decoded.Key.JSON, Err: decoded.Key.Err, Unquote: decoded.Key.Unquote},
		jq.Decoded{JSON: decoded.Value.JSON, Err: decoded.Value.Err, Unquote: decoded.Value.Unquote})
	if err != nil {
		return false, e.report(&e.skipped, "--where", record, err)
	}
	for i, cell := range e.cells {
		if cell.Err != nil {
			return true, e.report(&e.incomplete, "the column "+show.Text(e.program.Titles()[i]), record, cell.Err)
		}
	}
	return matches, nil
}

const tolerateAdvice = "? tolerates such records, as in (EXPRESSION)?"

// report counts a failure and may warn of it. For a group it returns the failure instead.
func (e *evaluator) report(count *int64, what string, record *kgo.Record, cause error) error {
	const maxProblemColumns = 400
	describe := func() string {
		return fmt.Sprintf("%s fails at offset %d of %s-%d: %s", what, record.Offset, record.Topic,
			record.Partition, show.Cut(show.Text(cause.Error()), maxProblemColumns))
	}
	if e.commits {
		return fmt.Errorf("%s; the record is not committed, and %s", describe(), tolerateAdvice)
	}
	if *count++; e.skipped+e.incomplete <= maxWarnings || time.Since(e.warned) > retryInterval {
		e.warned = time.Now()
		e.session.Note("warning: %s", describe())
	}
	return nil
}

// finish fails if records could not be evaluated. The evaluator may be nil.
func (e *evaluator) finish() error {
	if e == nil || e.skipped+e.incomplete == 0 {
		return nil
	}
	summary := ""
	if e.skipped > 0 {
		summary = show.Counted(e.skipped, "record", "records") +
			" could not be evaluated by --where, so matches may be missing; "
	}
	if e.incomplete > 0 {
		summary += show.Counted(e.incomplete, "record", "records") +
			" could not be evaluated by --columns, so some cells are null; "
	}
	return errors.New(summary + tolerateAdvice)
}

// columnsPrinted returns the format that prints the cells of e in place of the record.
func (s *Shape) columnsPrinted(e *evaluator, asJSON, toFile, toTerminal bool) (printed, error) {
	format := printed{omitsKey: true, omitsValue: true}
	titles, appendRow := e.program.Titles(), appendTabbed
	switch {
	case s.Hex || s.Format != nil || s.KeySeparator != nil:
		return format, ops.Misuse("--columns says what is printed: leave out --hex, --format and --key-separator")
	case asJSON:
		format.safe = true
		appendRow = func(b []byte, cells []jq.Cell) []byte { return appendObject(b, titles, cells) }
	case s.CSV:
		csv, err := s.csvOutput()
		if err != nil {
			return format, err
		}
		format.header = func(bool) string { return csv.HeaderOf(titles, toFile) }
		appendRow = func(b []byte, cells []jq.Cell) []byte { return appendCSV(b, csv, cells) }
	case toTerminal:
		format.header = func(bool) string { return show.Lines(strings.Join(titles, "\t")) + "\n" }
	}
	format.append = func(b []byte, _ *kgo.Record, _ *records.Decoded) []byte { return appendRow(b, e.cells) }
	return format, nil
}

// tabEscapes keep a string within its cell, as @tsv of jq does.
var tabEscapes = strings.NewReplacer(`\`, `\\`, "\t", `\t`, "\n", `\n`, "\r", `\r`)

func appendTabbed(b []byte, cells []jq.Cell) []byte {
	for i, cell := range cells {
		if i > 0 {
			b = append(b, '\t')
		}
		if cell.IsString {
			b = append(b, tabEscapes.Replace(cell.Text)...)
		} else if !cell.IsNull() {
			b = append(b, cell.JSON...)
		}
	}
	return append(b, '\n')
}

func appendObject(b []byte, titles []string, cells []jq.Cell) []byte {
	b = append(b, '{')
	for i, cell := range cells {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(append(show.AppendJSON(b, titles[i]), ':'), show.EscapeJSON(cell.JSON)...)
	}
	return append(b, "}\n"...)
}

func appendCSV(b []byte, csv *records.CSVOutput, cells []jq.Cell) []byte {
	for i, cell := range cells {
		if i > 0 {
			b = append(b, string(csv.Separator)...)
		}
		switch {
		case cell.IsNull():
		case cell.JSON[0] == '-', cell.Text == "": // A negative number is no formula, and "" is not null.
			b = append(b, cell.JSON...)
		default:
			b = csv.AppendCell(b, cell.Text)
		}
	}
	return append(b, '\n')
}
