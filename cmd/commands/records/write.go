package records

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/mattn/go-isatty"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/cmd/commands/show"
)

// Write is chronik-server write.
type Write struct {
	session.Flags

	Topic string `arg:"" name:"topic" help:"Topic to write to."`
	File  string `arg:"" optional:"" name:"file" help:"File to read instead of standard input."`

	FixedKey     *string  `name:"key" placeholder:"TEXT" xor:"key" help:"Key of all records."`
	KeySeparator *string  `name:"key-separator" placeholder:"TEXT" xor:"key" help:"Each line has a key before this text and the value behind it; \\t is a tab."`
	Heads        []string `name:"header" sep:"none" placeholder:"NAME=TEXT" help:"Give this header to all records."`
	Tombstones   bool     `name:"tombstones" help:"A line without a value deletes what has its key."`
	Whole        bool     `name:"whole" help:"The whole input is one record, byte for byte."`
	Partition    *int32   `short:"p" name:"partition" placeholder:"N" help:"Write to this partition (default by key, and where JSON names one, to that)."`
	ByKey        bool     `name:"by-key" help:"Choose partitions by key, whatever JSON says."`
	Compression  string   `name:"compression" enum:"none,gzip,snappy,lz4,zstd" default:"none" placeholder:"NAME" help:"gzip, snappy, lz4, zstd or none (default none)."`
}

// Help is printed by write --help.
func (*Write) Help() string {
	return `Each line is a record. With --json it is what read --json prints, so that this copies a topic with its keys,
headers, times and partitions:

    chronik-server read --json orders | chronik-server write --json copy

A record needs no more than {"value":"text"}. A line that is broken ends the command; what was before it is written.`
}

// Run writes.
func (w *Write) Run(s *session.Session) error {
	if err := w.check(); err != nil {
		return err
	}
	file, size, err := w.open(s)
	if err != nil {
		return err
	}
	defer file.Close()
	target, err := openTarget(s, w.Topic)
	if err != nil {
		return err
	}
	if w.Partition != nil && (*w.Partition < 0 || int(*w.Partition) >= target.partitions) {
		return session.Misuse("topic %q has no partition %d, only 0 to %d",
			w.Topic, *w.Partition, target.partitions-1)
	}
	next, err := w.records(file, target)
	if err != nil {
		return err
	}
	producer, err := newProducer(s, target, codecs[w.Compression])
	if err != nil {
		return err
	}
	if size != atKeyboard {
		producer.progress = s.Progress("wrote", size, show.Bytes)
	}
	err = producer.writeAll(s.Context, next)
	return errors.Join(producer.report(s), err)
}

func (w *Write) check() error {
	switch {
	case w.JSON && (w.FixedKey != nil || w.KeySeparator != nil || w.Whole || w.Tombstones):
		return session.Misuse("with --json each record says itself what it has: " +
			"leave out --key, --key-separator, --whole and --tombstones")
	case w.Whole && (w.KeySeparator != nil || w.Tombstones):
		return session.Misuse("--whole takes the input as it is: leave out --key-separator and --tombstones, " +
			"--key gives it a key")
	case w.KeySeparator != nil && *w.KeySeparator == "":
		return session.Misuse("--key-separator is empty")
	case w.Partition != nil && w.ByKey:
		return session.Misuse("--partition and --by-key both choose the partition: give one of them")
	}
	for _, header := range w.Heads {
		if name, _, found := strings.Cut(header, "="); !found || name == "" {
			return session.Misuse("--header: %q is not NAME=TEXT", header)
		}
	}
	return nil
}

// atKeyboard stands for the size of what a person types.
const atKeyboard = -1

// open returns the input and its size, 0 if it is unknown.
func (w *Write) open(s *session.Session) (io.ReadCloser, int64, error) {
	if w.File == "" || w.File == "-" {
		if file, is := s.Stdin.(*os.File); is && isatty.IsTerminal(file.Fd()) {
			s.Note("Each line is a record; Ctrl-D ends.")
			return io.NopCloser(s.Stdin), atKeyboard, nil
		}
		return io.NopCloser(s.Stdin), 0, nil
	}
	file, err := os.Open(w.File)
	if err != nil {
		return nil, 0, session.Misuse("%v", err)
	}
	info, err := file.Stat()
	if err == nil && info.IsDir() {
		err = session.Misuse("%s is a folder", w.File)
	}
	if err != nil {
		return nil, 0, errors.Join(err, file.Close())
	}
	if w.JSON {
		return file, 0, nil // what is written is shorter than the file, nobody knows by how much
	}
	return file, info.Size(), nil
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
	for _, header := range w.Heads {
		name, text, _ := strings.Cut(header, "=")
		fixed.Headers = append(fixed.Headers, kgo.RecordHeader{Key: name, Value: []byte(text)})
	}
	switch {
	case w.Whole:
		return wholeFile(file, fixed, to), nil
	case w.JSON:
		lines := newLines()
		return newInput(file, jsonFactor*to.largest, func(line []byte) (*kgo.Record, error) {
			return w.fromJSON(lines, line, &fixed, to)
		}).next, nil
	}
	return newInput(file, to.largest, func(line []byte) (*kgo.Record, error) {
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
		separator := unescape(*w.KeySeparator)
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
		if record.Value, err = io.ReadAll(io.LimitReader(file, int64(to.largest)+1)); err != nil {
			return nil, err
		}
		if len(record.Value) > to.largest {
			return nil, fmt.Errorf("the input has more than the %s that topic %q takes (max.message.bytes)",
				show.Bytes(int64(to.largest)), to.topic)
		}
		return &record, to.check(&record)
	}
}

var codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}
