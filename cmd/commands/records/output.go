package records

import (
	"bufio"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/records"
	"github.com/chronik-go/chronik/internal/show"
)

// flushEvery is how long what was found may wait for more.
const flushEvery = 200 * time.Millisecond

// output prints the records that are wanted.
type output struct {
	keep     func(*kgo.Record) bool // nil: all
	shape    printed
	most     int64 // 0: no bound
	count    int64
	terminal bool

	decoder   *decoder        // nil: records stay as they are stored
	decoded   records.Decoded // of the current record
	evaluator *evaluator      // nil: there are no jq expressions

	sink *records.Sink // If it is not nil, it gets the records, and nothing is printed.

	out     *bufio.Writer
	line    []byte
	flushed time.Time
}

func (r *Read) printer(s *session.Session) (*output, error) {
	keep, err := r.filter()
	if err != nil {
		return nil, err
	}
	shape, err := r.printed(s.JSON, isFile(s.Stdout))
	if err != nil {
		return nil, err
	}
	evaluator, err := r.newEvaluator(s)
	if err == nil && len(r.Columns) > 0 {
		shape, err = r.columnsPrinted(evaluator, s.JSON, isFile(s.Stdout), s.Terminal())
	}
	if err != nil {
		return nil, err
	}
	decoder, err := r.newDecoder(s)
	writing, _ := withGracePeriod(s.Context, writeGrace) // It ends with the session.
	out := &output{
		keep: keep, shape: shape, most: r.Count, terminal: s.Terminal(), flushed: time.Now(),
		out:     bufio.NewWriterSize(interruptibleWriter{writing, s.Printer}, 64<<10),
		decoder: decoder, evaluator: evaluator,
	}
	out.selectDecoded(r)
	return out, err
}

// begin prints the header, if the format has one.
func (o *output) begin() error {
	if o.shape.header == nil {
		return nil
	}
	_, err := o.out.WriteString(o.shape.header(o.decoder != nil && o.decoder.hasRegistry()))
	return err
}

// full reports whether as many records were printed as were asked for.
func (o *output) full() bool { return o.most > 0 && o.count >= o.most }

// take prints a record if it is wanted.
func (o *output) take(record *kgo.Record) (err error) {
	if o.decoder != nil {
		if o.decoded, err = o.decoder.decode(record); err != nil {
			return err
		}
	}
	wanted := o.keep == nil || matches(o.keep, record, &o.decoded)
	if wanted {
		wanted, err = o.evaluator.evaluate(record, &o.decoded)
	}
	if wanted && err == nil {
		err = o.write(record)
	}
	if err != nil {
		return err
	}
	if o.out.Buffered() > 0 && time.Since(o.flushed) > flushEvery {
		return o.flush()
	}
	return nil
}

func (o *output) write(record *kgo.Record) error {
	if o.count++; o.sink != nil {
		return o.sink.Put(record)
	}
	o.line = o.shape.append(o.line[:0], record, &o.decoded)
	if o.terminal && !o.shape.safe {
		o.line = append(o.line[:0], show.Lines(string(o.line))...)
	}
	_, err := o.out.Write(o.line)
	if cap(o.line) > 1<<20 { // a large record leaves nothing behind
		o.line = nil
	}
	return err
}

// flush returns nil once all records that were taken are written out.
func (o *output) flush() error {
	if o.sink != nil {
		return o.sink.Flush()
	}
	o.flushed = time.Now()
	return o.out.Flush()
}

// redirect sends the records to a sink. They are then decoded only for the filters.
func (o *output) redirect(r *Read, sink *records.Sink) {
	o.sink, o.shape = sink, printed{omitsKey: true, omitsValue: true}
	o.selectDecoded(r)
}

// selectDecoded has the decoder convert only the parts that are printed or filtered.
func (o *output) selectDecoded(r *Read) {
	if o.decoder != nil {
		o.decoder.keys = !o.shape.omitsKey || r.WithKey != nil || o.evaluator.readsKey()
		o.decoder.values = !o.shape.omitsValue || r.WithValue != nil || o.evaluator.readsValue()
	}
}
