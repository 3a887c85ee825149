package records

import (
	"errors"
	"io"
	"os"
	"strings"

	"github.com/mattn/go-isatty"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/records"
)

// Write is chronik-server write.
type Write struct {
	session.Flags
	session.RegistryFlags

	Topic string `arg:"" optional:"" name:"topic" help:"Topic to write to."`
	File  string `arg:"" optional:"" name:"file" help:"File to read instead of standard input."`

	TopicFlag    string   `short:"t" name:"topic" placeholder:"NAME" help:"The same as the first argument."`
	FixedKey     *string  `short:"k" name:"key" placeholder:"TEXT" xor:"key" help:"Key of all records."`
	KeySeparator *string  `short:"K" name:"key-separator" placeholder:"TEXT" xor:"key" help:"Each line has a key before this text and the value behind it; \\t is a tab."`
	Headers      []string `short:"H" name:"header" sep:"none" placeholder:"NAME=TEXT" help:"Give this header to all records."`
	Tombstones   bool     `name:"tombstones" help:"A line without a value deletes what has its key."`
	Whole        bool     `name:"whole" help:"The whole input is one record, byte for byte."`
	Partition    *int32   `short:"p" name:"partition" placeholder:"N" help:"Write to this partition (default by key, or the one that JSON or CSV names)."`
	Placement

	CSV         bool     `name:"csv" help:"The input is CSV with a header row: what read --csv prints, or any table, whose rows become JSON objects."`
	Separator   string   `name:"separator" placeholder:"CHAR" help:"Separator for --csv: comma, semicolon, tab or the vertical bar (default that of the first row)."`
	Columns     []string `name:"columns" placeholder:"NAME" help:"Names of the columns, for CSV without a header row."`
	KeyColumn   string   `name:"key-column" xor:"key" placeholder:"NAME" help:"CSV column with the key (default the column key)."`
	ValueColumn string   `name:"value-column" placeholder:"NAME" help:"CSV column with the value, in place of the whole row."`
	TimeColumn  string   `name:"time-column" placeholder:"NAME" help:"CSV column with the time of the record."`

	subjectFlags
	NoDecode bool `name:"no-decode" aliases:"raw" help:"Write the stored bytes of JSON or CSV, and ignore changes of key_decoded and value_decoded."`
}

// Placement has the flags that say how records are stored, for write and copy.
type Placement struct {
	ByKey        bool   `name:"by-key" help:"Choose partitions by key, whatever partitions the records had."`
	Compression  string `short:"z" name:"compression" aliases:"compression-codec" enum:"none,gzip,snappy,lz4,zstd" default:"none" placeholder:"NAME" help:"gzip, snappy, lz4, zstd or none (default none)."`
	AsIs         bool   `name:"as-is" help:"Do not read where the topic has its keys: records keep their partitions, and a tombstone may miss its key."`
	NewTimes     bool   `name:"new-times" help:"Give the records the present time in place of their own."`
	AllowExpired bool   `name:"allow-expired" help:"Write records that are older than the topic's retention, which may delete them at once."`
}

// operation returns a write to a topic with these flags.
func (p *Placement) operation(s *session.Session, topic string) *records.Write {
	return &records.Write{
		Topic: topic, ByKey: p.ByKey, Compression: p.Compression, AsIs: p.AsIs, NewTimes: p.NewTimes,
		AllowExpired: p.AllowExpired, Scan: scanner(s),
	}
}

// Where returns the flags of the session.
func (w *Write) Where() *session.Flags { return w.WithRegistry(w.RegistryFlags) }

// Help is printed by write --help.
func (*Write) Help() string {
	return `Each line is a record. With --json it is what read --json prints, so that this copies a topic with its keys,
headers, times and partitions:

    chronik-server read --json orders | chronik-server write --json copy

If that creates the topic, it gets the partitions and the retention of the topic that the records name. For a
copy from another cluster, create the topic first. A record changes its partition where its key would
otherwise be in two, and a changed key_decoded or value_decoded is stored.

For tombstones, a compacted topic is read first, and each goes wherever its key is.

A record needs no more than {"value":"text"}. The output of kcat -J and rpk is accepted too.

A file with an invalid line is refused as a whole. From a pipe, the records before that line are written.`
}

// Run opens the input and produces its records.
func (w *Write) Run(s *session.Session) error {
	if w.TopicFlag != "" {
		if w.File != "" {
			return ops.Misuse("with --topic, the only argument is the file")
		}
		w.Topic, w.File = w.TopicFlag, w.Topic
	}
	csv, err := w.csv()
	if err != nil {
		return err
	}
	if err := w.check(); err != nil {
		return err
	}
	encoders, err := w.encoders(s)
	if err != nil {
		return err
	}
	file, size, err := w.open(s)
	if err != nil {
		return err
	}
	defer file.Close()
	write := w.operation(s, w.Topic)
	write.Input, write.InputBytes, write.JSON, write.CSV, write.Whole = file, size, w.JSON, csv, w.Whole
	write.FixedKey, write.Headers, write.Tombstones = w.FixedKey, w.Headers, w.Tombstones
	write.Partition, write.Encoders, write.NoDecode = w.Partition, encoders, w.NoDecode
	if w.KeySeparator != nil {
		write.KeySeparator = new(unescape(*w.KeySeparator))
	}
	return write.Run(s.Ops())
}

// csv returns the options for CSV, or nil if the input has another format.
func (w *Write) csv() (*records.CSV, error) {
	separator, err := records.ParseSeparator(w.Separator)
	switch {
	case !w.CSV && (w.Separator+w.KeyColumn+w.ValueColumn+w.TimeColumn != "" || len(w.Columns) > 0):
		return nil, ops.Misuse("--separator, --columns, --key-column, --value-column and --time-column need --csv")
	case !w.CSV:
		return nil, nil
	case w.Whole || w.KeySeparator != nil:
		return nil, ops.Misuse("--csv is a format already: leave out --whole and --key-separator")
	case err != nil:
		return nil, ops.Misuse("--separator: %v", err)
	}
	return &records.CSV{
		Separator: separator, Columns: w.Columns,
		KeyColumn: w.KeyColumn, ValueColumn: w.ValueColumn, TimeColumn: w.TimeColumn,
	}, nil
}

func (w *Write) check() error {
	switch {
	case w.Topic == "":
		return ops.Misuse("no topic is named: write TOPIC [FILE]")
	case w.JSON && !w.CSV && (w.FixedKey != nil || w.KeySeparator != nil || w.Whole || w.Tombstones):
		return ops.Misuse("with --json each record says itself what it has: " +
			"leave out --key, --key-separator, --whole and --tombstones")
	case w.Whole && (w.KeySeparator != nil || w.Tombstones):
		return ops.Misuse("--whole takes the input as it is: leave out --key-separator and --tombstones, " +
			"--key gives it a key")
	case w.KeySeparator != nil && *w.KeySeparator == "":
		return ops.Misuse("--key-separator is empty")
	case w.Partition != nil && w.ByKey:
		return ops.Misuse("--partition and --by-key both choose the partition: give one of them")
	}
	for _, header := range w.Headers {
		if name, _, found := strings.Cut(header, "="); !found || name == "" {
			return ops.Misuse("--header: %q is not NAME=TEXT", header)
		}
	}
	return nil
}

// open returns the input and its size, 0 if it is unknown. Only a regular file is returned as an io.Seeker.
func (w *Write) open(s *session.Session) (io.ReadCloser, int64, error) {
	if w.File == "" || w.File == "-" {
		if file, is := s.Stdin.(*os.File); is && isatty.IsTerminal(file.Fd()) {
			s.Note("Each line is a record; Ctrl-D ends.")
			return io.NopCloser(s.Stdin), records.Interactive, nil
		}
		if file, is := s.Stdin.(*os.File); is && isFile(file) {
			return file, 0, nil
		}
		return io.NopCloser(s.Stdin), 0, nil
	}
	file, err := os.Open(w.File)
	if err != nil {
		return nil, 0, ops.Misuse("%v", err)
	}
	info, err := file.Stat()
	if err == nil && info.IsDir() {
		err = ops.Misuse("%s is a folder", w.File)
	}
	if err != nil {
		return nil, 0, errors.Join(err, file.Close())
	}
	if !info.Mode().IsRegular() {
		return struct{ io.ReadCloser }{file}, 0, nil
	}
	if w.JSON || w.CSV || w.KeySubject != nil || w.ValueSubject != nil {
		return file, 0, nil // what is written is shorter than the file, nobody knows by how much
	}
	return file, info.Size(), nil
}
