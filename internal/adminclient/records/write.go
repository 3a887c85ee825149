package records

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Write produces the records of an input to a topic. By default each line is the value of one record.
type Write struct {
	Topic      string
	Input      io.Reader // If it is an io.Seeker, all of it is checked before anything is written.
	InputBytes int64     // The total for the progress line: 0 if it is unknown, or Interactive.
	// Feed replaces Input, unless it is nil. It must return soon after the session's context ends, or after
	// StopFeed is called because the write has failed.
	Feed     func(*Sink) error
	StopFeed func()
	// CreateLike names a topic. A missing Topic is then created with its partitions and retention.
	CreateLike string
	// Scan reads the topic, to find where it has its keys. Without it, the topic counts as empty.
	Scan Scan

	JSON         bool     // The input has JSON objects, as AppendLine, kcat and rpk print them.
	CSV          *CSV     // The input is CSV, unless this is nil.
	Whole        bool     // The whole input is one record.
	FixedKey     *string  // The key of all records.
	KeySeparator *string  // Each line has a key before this text.
	Headers      []string // Headers for all records, as NAME=TEXT.
	Tombstones   bool     // An empty value becomes null.
	Partition    *int32   // The partition of all records.
	ByKey        bool     // Ignore the partitions that the input names.
	Compression  string   // "none", "gzip", "snappy", "lz4" or "zstd".
	Encoders     Encoders

	AsIs         bool // Do not look where the topic has its keys.
	NoDecode     bool // Ignore key_decoded and value_decoded unless there is an encoder for them.
	NewTimes     bool // Ignore the times that the input has.
	AllowExpired bool // Write records that are older than the retention.
}

// Interactive is the InputBytes of an input that a user types. No progress is shown for it.
const Interactive = -1

// Run produces the records and prints the offsets that were acknowledged, also after an error.
func (w *Write) Run(s *ops.Session) error {
	written, err := w.Result(s)
	if written == nil {
		return err
	}
	return errors.Join(written.print(s), err)
}

// Result produces the records and returns what was acknowledged, also with an error. The result is nil if the
// operation fails before it reads the input.
func (w *Write) Result(s *ops.Session) (*Written, error) {
	target, err := openTarget(s, w.Topic, w.CreateLike)
	if err != nil {
		return nil, err
	}
	if w.Partition != nil && (*w.Partition < 0 || int(*w.Partition) >= target.partitions) {
		return nil, ops.Misuse("topic %q has no partition %d, only 0 to %d",
			w.Topic, *w.Partition, target.partitions-1)
	}
	if err := w.configure(s, target); err != nil {
		return nil, err
	}
	producer, err := newProducer(s, target, Codecs[w.Compression])
	if err != nil {
		return nil, err
	}
	if target.keys != nil {
		target.keys.skipOwn = producer.skipOwn
	}
	if err := w.validate(s.Context, target); err != nil {
		return producer.result(s, target), fmt.Errorf("%w (nothing was written)", err)
	}
	if w.InputBytes != Interactive {
		producer.progress = s.Progress("wrote", w.InputBytes, show.Bytes)
	}
	if w.Feed != nil {
		err = w.feed(s.Context, &Sink{producer, w.newPreparer(target, s.Note)})
	} else {
		err = producer.writeAll(s.Context, w.records(target, s.Note, false))
	}
	return producer.result(s, target), target.explainRefusal(err)
}

// feed waits for Feed also after an interrupt, so that it can commit what was written and decide on the
// error.
func (w *Write) feed(ctx context.Context, sink *Sink) error {
	defer context.AfterFunc(ctx, func() { time.AfterFunc(gracePeriod, sink.producer.giveUp) })()
	ended := make(chan struct{})
	err := sink.producer.run(context.WithoutCancel(ctx), func() error {
		defer close(ended)
		return w.Feed(sink)
	})
	w.StopFeed()
	<-ended
	return err
}

// configure gives the target what the options allow it to use.
func (w *Write) configure(s *ops.Session, to *target) (err error) {
	if to.schemas = (&schemas{session: s, to: to}); !w.AsIs {
		to.keys = newTopicKeys(s, to, w.Scan, w.Encoders.Key)
	}
	// Exported records may have been compressed, and nothing in them says so.
	if codec, known := Codecs[w.Compression]; w.isStructured() || known && w.Compression != "none" {
		to.compressor, err = newFitter(to, codec)
	}
	return err
}

// isStructured reports whether the records of the input can have all fields.
func (w *Write) isStructured() bool { return w.JSON || w.CSV != nil || w.Feed != nil }

// validate parses all of an input that can be read twice, and rewinds it.
func (w *Write) validate(ctx context.Context, to *target) error {
	file, seekable := w.Input.(io.Seeker)
	if !seekable || w.Whole {
		return nil
	}
	start, err := file.Seek(0, io.SeekCurrent)
	for next := w.records(to, func(string, ...any) {}, true); err == nil; {
		if _, err = next(); err == nil {
			err = ctx.Err()
		}
	}
	if errors.Is(err, io.EOF) {
		_, err = file.Seek(start, io.SeekStart)
	}
	return err
}

// parser returns the next record of an input and the number of its first line, or io.EOF.
type parser func() (*kgo.Record, int, error)

// escapeFactor is how much longer a record can be as JSON or CSV: a control character takes six bytes.
const escapeFactor = 8

// records returns a function that returns the next checked record, or io.EOF. With borrow, a record is valid
// only until the next call.
func (w *Write) records(to *target, note func(string, ...any), borrow bool) func() (*kgo.Record, error) {
	parse, preparer := w.parser(to, note, borrow), w.newPreparer(to, note)
	var pending []*kgo.Record
	return func() (*kgo.Record, error) {
		if len(pending) == 0 {
			record, number, err := parse()
			if err == nil {
				pending, err = preparer.prepare(record)
			}
			if err != nil {
				return nil, atLine(number, err)
			}
		}
		record := pending[0]
		pending = pending[1:]
		return record, nil
	}
}

func (w *Write) parser(to *target, note func(string, ...any), borrow bool) parser {
	if w.Whole {
		return w.wholeFile(to)
	}
	source := w.Input
	if _, isFile := source.(io.Seeker); !isFile && to.keys != nil {
		source = watchedInput{source, to.keys}
	}
	// An exported record may have been compressed. At that size, only the usual escapes are allowed for.
	in := newInput(source, escapeFactor*to.maxMessageBytes)
	exportedBytes := max(0, 2*to.maxPlainBytes()-in.maxBytes)
	if w.CSV == nil {
		in.maxBytes += exportedBytes
	}
	in.textOnly, in.splitCR = w.JSON || w.CSV != nil || w.Encoders.Value != nil, w.CSV != nil
	if !w.isStructured() {
		in.maxBytes = to.maxPlainBytes()
	}
	if w.Encoders.Value != nil {
		in.allowDecoded()
	}
	memory := &blocks{isReused: borrow}
	json, decoded := decoder{blocks: memory}, decodedFields{encoders: w.Encoders, note: note}
	if !w.NoDecode {
		decoded.schemas = to.schemas
	}
	switch {
	case w.CSV != nil:
		rows := csvRows{in: in, separator: w.CSV.Separator}
		return (&csvInput{
			CSV: w.CSV, rows: rows, json: json, note: note, decoded: decoded, exportedBytes: exportedBytes,
		}).next
	case w.JSON:
		return (&jsonInput{in: in, decoded: decoded, decoder: json}).next
	}
	return w.textParser(in, memory, note)
}

// textParser makes a record of each line. Where lines have keys or are JSON, it skips blank ones.
func (w *Write) textParser(in *input, memory *blocks, note func(string, ...any)) parser {
	return func() (*kgo.Record, int, error) {
		for {
			line, err := in.line()
			if err != nil {
				return nil, in.number, err
			}
			if in.number == 1 && bytes.IndexByte(line, '\r') >= 0 {
				note("warning: the input has line feeds, so the carriage returns in line 1 are part of its record")
			}
			if w.Encoders.Value != nil && !w.Tombstones && len(bytes.TrimSpace(line)) == 0 {
				continue
			}
			memory.begin(len(line))
			line = memory.keep(append(memory.free(), line...))
			record := memory.record()
			record.Value = line
			complete := w.KeySeparator == nil
			if !complete {
				record.Key, record.Value, complete = bytes.Cut(line, []byte(*w.KeySeparator))
			}
			if complete {
				return record, in.number, nil
			}
			if len(bytes.TrimSpace(line)) > 0 {
				return nil, in.number, fmt.Errorf("it has no key: %q is missing", *w.KeySeparator)
			}
		}
	}
}

// wholeFile returns the input as one record, which has no line number.
func (w *Write) wholeFile(to *target) parser {
	done := false
	return func() (*kgo.Record, int, error) {
		if done {
			return nil, 0, io.EOF
		}
		done = true
		file, limit := w.Input, to.maxPlainBytes()
		if w.Encoders.Value != nil { // The input is text, and the topic's limit applies after encoding.
			text := newInput(file, maxDecodedBytes)
			text.textOnly = true
			if err := text.decode(); err != nil {
				return nil, 0, err
			}
			file, limit = text.in, text.maxBytes
		}
		value, err := io.ReadAll(io.LimitReader(file, int64(limit)+1))
		if err == nil && len(value) > limit {
			err = fmt.Errorf("the input has more than the %s that topic %q takes (max.message.bytes)",
				show.Bytes(int64(to.maxMessageBytes)), to.topic)
		}
		return &kgo.Record{Partition: anyPartition, Value: value}, 0, err
	}
}

// Codecs has the compression codecs by the names that --compression takes.
var Codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}
