package records

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Write produces the records of an input to a topic. By default each line is the value of one record.
type Write struct {
	Topic      string
	Input      io.Reader // If it is an io.Seeker, all of it is checked before anything is written.
	InputBytes int64     // The total for the progress line: 0 if it is unknown, or Interactive.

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
	target, err := openTarget(s, w.Topic)
	if err != nil {
		return nil, err
	}
	if w.Partition != nil && (*w.Partition < 0 || int(*w.Partition) >= target.partitions) {
		return nil, ops.Misuse("topic %q has no partition %d, only 0 to %d",
			w.Topic, *w.Partition, target.partitions-1)
	}
	producer, err := newProducer(s, target, Codecs[w.Compression])
	if err != nil {
		return nil, err
	}
	if err := w.validate(s.Context, target); err != nil {
		return producer.result(s, target), fmt.Errorf("%w (nothing was written)", err)
	}
	if w.InputBytes != Interactive {
		producer.progress = s.Progress("wrote", w.InputBytes, show.Bytes)
	}
	err = producer.writeAll(s.Context, w.records(target, s.Note, false))
	return producer.result(s, target), target.explainRefusal(err)
}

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
	fixed := w.fixedFields()
	if w.Whole {
		return w.wholeFile(fixed, to)
	}
	in := newInput(w.Input, escapeFactor*to.maxMessageBytes)
	in.textOnly, in.splitCR = w.JSON || w.CSV != nil || w.Encoders.Value != nil, w.CSV != nil
	memory := &blocks{isReused: borrow}
	json := decoder{blocks: memory}
	var parse parser
	switch {
	case w.CSV != nil:
		rows := csvRows{in: in, separator: w.CSV.Separator}
		parse = (&csvInput{CSV: w.CSV, rows: rows, json: json, note: note, encoders: w.Encoders}).next
	case w.JSON:
		parse = (&jsonInput{in: in, encoders: w.Encoders, decoder: json}).next
	default:
		in.maxBytes = to.maxMessageBytes
		parse = w.textParser(in, memory, note)
	}
	if w.Encoders.Value != nil {
		in.allowDecoded()
	}
	return func() (*kgo.Record, error) {
		record, number, err := parse()
		if err == nil {
			err = w.complete(record, &fixed, to)
		}
		return record, atLine(number, err)
	}
}

// fixedFields returns the key, the partition and the headers that are given for all records.
func (w *Write) fixedFields() kgo.Record {
	fixed := kgo.Record{Partition: anyPartition}
	if w.FixedKey != nil {
		fixed.Key = []byte(*w.FixedKey)
	}
	if w.Partition != nil {
		fixed.Partition = *w.Partition
	}
	for _, header := range w.Headers {
		name, text, _ := strings.Cut(header, "=")
		fixed.Headers = append(fixed.Headers, kgo.RecordHeader{Key: name, Value: []byte(text)})
	}
	return fixed
}

// complete applies the options to a parsed record, and checks that the topic takes it.
func (w *Write) complete(record, fixed *kgo.Record, to *target) error {
	if fixed.Key != nil {
		record.Key = fixed.Key
	}
	if record.Headers == nil {
		record.Headers = fixed.Headers
	} else {
		record.Headers = append(record.Headers, fixed.Headers...)
	}
	if w.Tombstones && len(record.Value) == 0 {
		record.Value = nil
	}
	if w.ByKey || w.Partition != nil {
		record.Partition = fixed.Partition
	}
	if match := to.matchOrigin; match != nil {
		if to.matchOrigin = nil; record.Topic != "" && record.Partition != anyPartition && w.Partition == nil {
			if err := match(record.Topic); err != nil {
				return err
			}
		}
	}
	record.Topic = to.topic
	if int(record.Partition) >= to.partitions {
		return fmt.Errorf("it is of partition %d, and topic %q has only 0 to %d: give it as many as the original "+
			"has with topic set --partitions, or let --by-key choose among these",
			record.Partition, to.topic, to.partitions-1)
	}
	if err := w.Encoders.apply(record); err != nil {
		return err
	}
	return to.check(record)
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

// wholeFile returns the input as one record.
func (w *Write) wholeFile(record kgo.Record, to *target) func() (*kgo.Record, error) {
	done := false
	return func() (*kgo.Record, error) {
		if done {
			return nil, io.EOF
		}
		done = true
		file, limit := w.Input, to.maxMessageBytes
		if w.Encoders.Value != nil { // The input is text, and the topic's limit applies after encoding.
			text := newInput(file, maxDecodedBytes)
			text.textOnly = true
			if err := text.decode(); err != nil {
				return nil, err
			}
			file, limit = text.in, text.maxBytes
		}
		var err error
		if record.Value, err = io.ReadAll(io.LimitReader(file, int64(limit)+1)); err != nil {
			return nil, err
		}
		if len(record.Value) > limit {
			return nil, fmt.Errorf("the input has more than the %s that topic %q takes (max.message.bytes)",
				show.Bytes(int64(to.maxMessageBytes)), to.topic)
		}
		if err := w.Encoders.apply(&record); err != nil {
			return nil, err
		}
		return &record, to.check(&record)
	}
}

// Codecs has the compression codecs by the names that --compression takes.
var Codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}
