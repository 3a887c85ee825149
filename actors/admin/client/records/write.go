package records

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/admin/client/show"
)

// Write produces the records of an input to a topic. By default each line is the value of one record.
type Write struct {
	Topic      string
	Input      io.Reader
	InputBytes int64 // The total for the progress line: 0 if it is unknown, or Interactive.

	JSON         bool     // Each line has the format of AppendLine.
	Whole        bool     // The whole input is one record.
	FixedKey     *string  // The key of all records.
	KeySeparator *string  // Each line has a key before this text.
	Headers      []string // Headers for all records, as NAME=TEXT.
	Tombstones   bool     // An empty value becomes null.
	Partition    *int32   // The partition of all records.
	ByKey        bool     // Ignore the partitions that JSON lines name.
	Compression  string   // "none", "gzip", "snappy", "lz4" or "zstd".
}

// Interactive is the InputBytes of an input that a user types. No progress is shown for it.
const Interactive = -1

// Run produces the records and prints the offsets that were acknowledged, also after an error.
func (w *Write) Run(s *ops.Session) error {
	target, err := openTarget(s, w.Topic)
	if err != nil {
		return err
	}
	if w.Partition != nil && (*w.Partition < 0 || int(*w.Partition) >= target.partitions) {
		return ops.Misuse("topic %q has no partition %d, only 0 to %d",
			w.Topic, *w.Partition, target.partitions-1)
	}
	next, err := w.records(w.Input, target)
	if err != nil {
		return err
	}
	producer, err := newProducer(s, target, codecs[w.Compression])
	if err != nil {
		return err
	}
	if w.InputBytes != Interactive {
		producer.progress = s.Progress("wrote", w.InputBytes, show.Bytes)
	}
	err = producer.writeAll(s.Context, next)
	return errors.Join(producer.report(s), err)
}

// records returns what gives one record after the other, and io.EOF at the end.
func (w *Write) records(file io.Reader, to *target) (func() (*kgo.Record, error), error) {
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
	switch {
	case w.Whole:
		return wholeFile(file, fixed, to), nil
	case w.JSON:
		lines := newLines()
		return newInput(file, jsonFactor*to.maxMessageBytes, func(line []byte) (*kgo.Record, error) {
			return w.fromJSON(lines, line, &fixed, to)
		}).next, nil
	}
	return newInput(file, to.maxMessageBytes, func(line []byte) (*kgo.Record, error) {
		record, err := w.fromText(line, fixed)
		if err != nil {
			return nil, err
		}
		return record, to.check(record)
	}).next, nil
}

// jsonFactor is how much longer a record can be as JSON: a control character takes six bytes there.
const jsonFactor = 8

func (w *Write) fromJSON(lines *lines, line []byte, fixed *kgo.Record, to *target) (*kgo.Record, error) {
	if len(bytes.TrimSpace(line)) == 0 {
		return nil, nil
	}
	record, err := lines.parse(line)
	if err != nil {
		return nil, err
	}
	record.Headers = append(record.Headers, fixed.Headers...)
	if w.ByKey || w.Partition != nil {
		record.Partition = fixed.Partition
	}
	if int(record.Partition) >= to.partitions {
		return nil, fmt.Errorf("it is of partition %d, and topic %q has only 0 to %d: --by-key chooses among these",
			record.Partition, to.topic, to.partitions-1)
	}
	return record, to.check(record)
}

func (w *Write) fromText(line []byte, record kgo.Record) (*kgo.Record, error) {
	record.Value = line
	if w.KeySeparator != nil {
		separator := *w.KeySeparator
		key, value, found := bytes.Cut(line, []byte(separator))
		if !found {
			return nil, fmt.Errorf("it has no key: %q is missing", separator)
		}
		record.Key, record.Value = key, value
	}
	if w.Tombstones && len(record.Value) == 0 {
		record.Value = nil
	}
	return &record, nil
}

// wholeFile returns the input as one record.
func wholeFile(file io.Reader, record kgo.Record, to *target) func() (*kgo.Record, error) {
	done := false
	return func() (*kgo.Record, error) {
		if done {
			return nil, io.EOF
		}
		done = true
		var err error
		if record.Value, err = io.ReadAll(io.LimitReader(file, int64(to.maxMessageBytes)+1)); err != nil {
			return nil, err
		}
		if len(record.Value) > to.maxMessageBytes {
			return nil, fmt.Errorf("the input has more than the %s that topic %q takes (max.message.bytes)",
				show.Bytes(int64(to.maxMessageBytes)), to.topic)
		}
		return &record, to.check(&record)
	}
}

var codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}
