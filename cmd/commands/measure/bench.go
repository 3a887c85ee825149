package measure

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Bench is chronik-server bench.
type Bench struct {
	session.Flags

	For         time.Duration `name:"for" default:"10s" placeholder:"TIME" help:"How long to write (default 10s)."`
	Most        string        `name:"most" default:"1GiB" placeholder:"SIZE" help:"Stop writing after this much (default 1GiB); it is on the disks until the end."`
	Size        string        `name:"size" default:"1KiB" placeholder:"SIZE" help:"Size of a record (default 1KiB)."`
	Rate        int64         `name:"rate" placeholder:"N" help:"Write so many records a second instead of as many as go."`
	Partitions  int32         `short:"p" name:"partitions" default:"6" placeholder:"N" help:"Partitions of the topic (default 6)."`
	Replicas    int16         `name:"replication-factor" aliases:"copies" default:"-1" placeholder:"N" help:"Number of replicas of each partition (default what the cluster gives)."`
	Acks        string        `name:"acks" enum:"all,1,0" default:"all" placeholder:"WHICH" help:"What a write waits for: all in-sync replicas, the leader (1) or nothing (0) (default all)."`
	Compression string        `name:"compression" enum:"none,gzip,snappy,lz4,zstd" default:"none" placeholder:"NAME" help:"gzip, snappy, lz4, zstd or none (default none)."`
	WarmUp      time.Duration `name:"warm-up" default:"1s" placeholder:"TIME" help:"Write this long before anything is counted (default 1s)."`
	Topic       string        `name:"topic" placeholder:"NAME" help:"Use this topic, which keeps the records, instead of one that is made and removed."`
}

// Help is printed by bench --help.
func (*Bench) Help() string {
	return `Writes for a while, then reads all of it back. The latency of writing is from handing over a record to its
acknowledgement, with the time in this program's own short queue; --rate shows it for a load that the cluster
is meant to carry. The latency of reading is that of one answer, which has up to 1 MiB of each partition.`
}

// result holds the throughput and latency of the write or the read phase.
type result struct {
	Records int64   `json:"records"`
	Bytes   int64   `json:"bytes"`
	Seconds float64 `json:"seconds"`
	P50     float64 `json:"p50_ms"`
	P99     float64 `json:"p99_ms"`
	P999    float64 `json:"p99_9_ms"`
	Longest float64 `json:"longest_ms"`
}

func resultOf(records, bytes int64, took time.Duration, times *histogram) result {
	return result{
		records, bytes, took.Seconds(), milliseconds(times.percentile(50)), milliseconds(times.percentile(99)),
		milliseconds(times.percentile(99.9)), milliseconds(times.percentile(100)),
	}
}

// load is a benchmark run with its parsed flags.
type load struct {
	*Bench
	size, maxBytes int64
	topic          *benchTopic
}

// Run measures.
func (b *Bench) Run(s *session.Session) (err error) {
	l := &load{Bench: b}
	if l.size, l.maxBytes, err = b.check(); err != nil {
		return err
	}
	if l.topic, err = open(s, b.Topic, b.Partitions, b.Replicas); err != nil {
		return err
	}
	defer func() { err = l.topic.end(s, err) }()
	from, err := l.ends(s)
	if err != nil {
		return err
	}
	written, err := l.write(s)
	if err != nil {
		return fmt.Errorf("write: %w", err)
	}
	to, err := l.ends(s)
	if err != nil {
		return err
	}
	read, err := l.read(s, from, to)
	if err != nil {
		return fmt.Errorf("read: %w", err)
	}
	if l.topic.replicas < 1 { // The CreateTopics response omitted it.
		admin, err := s.Admin()
		if err != nil {
			return err
		}
		found, err := admin.ListTopics(s.Context, l.topic.name)
		if err != nil {
			return err
		}
		l.topic.replicas = int16(found[l.topic.name].Partitions.NumReplicas())
	}
	return l.print(s, written, read)
}

func (b *Bench) check() (size, maxBytes int64, err error) {
	sizes := make([]config.Size, 2)
	for i, one := range []struct{ flag, text string }{{"--size", b.Size}, {"--most", b.Most}} {
		if sizes[i], err = config.ParseSize(one.text); err == nil && sizes[i] <= 0 {
			err = errors.New("a size is needed")
		}
		if err != nil {
			return 0, 0, ops.Misuse("%s: %v", one.flag, err)
		}
	}
	switch {
	case b.For <= 0 || b.WarmUp < 0 || b.Rate < 0 || b.Partitions < 1:
		return 0, 0, ops.Misuse("--for, --warm-up, --rate and --partitions want positive values")
	case sizes[0] > maxRecordBytes:
		return 0, 0, ops.Misuse("--size: a record has at most %s here", show.Bytes(maxRecordBytes))
	}
	return int64(sizes[0]), int64(sizes[1]), nil
}

// ends returns the end of each partition.
func (l *load) ends(s *session.Session) (map[int32]int64, error) {
	admin, err := s.Admin()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(s.Context, leaderTimeout)
	defer cancel()
	for again := time.NewTicker(50 * time.Millisecond); ; {
		listed, err := admin.ListEndOffsets(ctx, l.topic.name)
		if err == nil {
			err = listed.Error()
		}
		if found := listed[l.topic.name]; err == nil && len(found) == int(l.topic.partitions) {
			ends := map[int32]int64{}
			for number, one := range found {
				ends[number] = one.Offset
			}
			again.Stop()
			return ends, nil
		}
		select {
		case <-again.C: // a new topic gets its leaders first
		case <-ctx.Done():
			again.Stop()
			return nil, errors.Join(err, ctx.Err())
		}
	}
}

func (l *load) print(s *session.Session, written, read result) error {
	if s.JSON {
		return s.Value(struct {
			Partitions int32  `json:"partitions"`
			Replicas   int16  `json:"copies"`
			Size       int64  `json:"record_size"`
			Acks       string `json:"acks"`
			Write      result `json:"write"`
			Read       result `json:"read"`
		}{l.topic.partitions, l.topic.replicas, l.size, l.Acks, written, read})
	}
	if err := s.Line("%s records, %s, %s, acks %s", show.Bytes(l.size),
		show.Counted(l.topic.partitions, "partition", "partitions"),
		show.Counted(l.topic.replicas, "replica", "replicas"), l.Acks); err != nil {
		return err
	}
	table := s.Table("", "RECORDS/S", "BYTES/S", "P50", "P99", "P99.9", "LONGEST")
	for _, row := range []struct {
		name string
		result
	}{{"write", written}, {"read", read}} {
		cells := []any{row.name, show.Right(show.Count(int64(float64(row.Records) / row.Seconds))),
			show.Right(show.Bytes(int64(float64(row.Bytes) / row.Seconds)))}
		for _, one := range []float64{row.P50, row.P99, row.P999, row.Longest} {
			cells = append(cells, show.Right(show.Time(time.Duration(one*float64(time.Millisecond)))))
		}
		table.Row(cells...)
	}
	return table.End()
}

// acks maps --acks to client options. An idempotent producer requires acks=all.
var acks = map[string][]kgo.Opt{
	"all": {kgo.RequiredAcks(kgo.AllISRAcks())},
	"1":   {kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite()},
	"0":   {kgo.RequiredAcks(kgo.NoAck()), kgo.DisableIdempotentWrite()},
}
