package measure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/internal/retriable"
	"github.com/chronik-go/chronik/internal/show"
)

// Ping is chronik-server ping.
type Ping struct {
	session.Flags

	Count int           `short:"n" name:"count" default:"1" placeholder:"N" help:"How often (default 1); 0 goes on until Ctrl-C."`
	Every time.Duration `name:"every" default:"1s" placeholder:"TIME" help:"Time between two (default 1s)."`
	Topic string        `name:"topic" placeholder:"NAME" help:"Use this topic, which keeps the records, instead of one that is made and removed."`
}

// Help is printed by ping --help.
func (*Ping) Help() string {
	return `Writes a record, waits for its acknowledgement with acks=all, and reads it back.
Connecting includes TLS and SASL. With --json each time is a line with write_ms and read_ms, and the first
has connect_ms too.`
}

// pinged is what one round took.
type pinged struct {
	Connect float64 `json:"connect_ms,omitempty"`
	Write   float64 `json:"write_ms"`
	Read    float64 `json:"read_ms"`
}

// Run pings.
func (p *Ping) Run(s *session.Session) (err error) {
	if p.Count < 0 || p.Every <= 0 {
		return ops.Misuse("--count is a number of times and --every the time between them")
	}
	began := time.Now()
	client, err := s.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
	if err != nil {
		return err
	}
	connected := time.Since(began)
	topic, err := open(s, p.Topic, 1, -1)
	if err != nil {
		return err
	}
	defer func() { err = topic.end(s, err) }()
	target, err := find(s.Context, client, topic.name)
	if err != nil {
		return err
	}
	if _, err := target.write(s.Context); err != nil { // An untimed write loads the metadata.
		return fmt.Errorf("write: %w", err)
	}
	if err := p.rounds(s, target, connected); !s.Interrupted(err) || p.Count > 0 {
		return err
	}
	return nil // Ctrl-C is the way to end it
}

func (p *Ping) rounds(s *session.Session, target *pingTarget, connected time.Duration) error {
	if !s.JSON {
		if err := s.Line("connect  %s", show.Time(connected)); err != nil {
			return err
		}
	}
	next := time.NewTicker(p.Every)
	defer next.Stop()
	for round := 1; ; round++ {
		written := time.Now()
		offset, err := target.write(s.Context)
		if err != nil {
			return fmt.Errorf("write: %w", err)
		}
		read := time.Now()
		if err := target.read(s.Context, offset); err != nil {
			return fmt.Errorf("read: %w", err)
		}
		if err := p.print(s, round, connected, read.Sub(written), time.Since(read)); err != nil {
			return err
		}
		if round == p.Count {
			return nil
		}
		select {
		case <-next.C:
		case <-s.Context.Done():
			return s.Context.Err()
		}
	}
}

func (p *Ping) print(s *session.Session, round int, connect, write, read time.Duration) error {
	if !s.JSON {
		return s.Line("write    %s\nread     %s", show.Time(write), show.Time(read))
	}
	result := pinged{Write: milliseconds(write), Read: milliseconds(read)}
	if round == 1 {
		result.Connect = milliseconds(connect)
	}
	line, err := json.Marshal(result)
	if err != nil {
		return err
	}
	return s.Line("%s", line)
}

// milliseconds keeps microseconds, which is as exact as a network is.
func milliseconds(length time.Duration) float64 { return float64(length.Microseconds()) / 1000 }

// pingTarget is the first partition of a topic.
type pingTarget struct {
	client *kgo.Client
	reader logreader.Reader
}

// leaderTimeout bounds how long a new topic may take to get a leader.
const leaderTimeout = 15 * time.Second

// leaderBackoff is the pause before a leader is looked up again.
const leaderBackoff = 20 * time.Millisecond

// find waits until the topic can be used.
func find(ctx context.Context, client *kgo.Client, name string) (*pingTarget, error) {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	for {
		reader, err := logreader.NewLeaders(client).Find(ctx, name, 0)
		switch {
		case err == nil:
			return &pingTarget{client, reader}, nil
		case !kerr.IsRetriable(err) && ctx.Err() == nil: // The client has already retried network errors.
			return nil, err
		case backoff.Sleep(ctx, leaderBackoff) != nil:
			return nil, fmt.Errorf("topic %s has no leader: %w", name, ctx.Err())
		}
	}
}

// write returns the offset of the record when the cluster has acknowledged it.
func (p *pingTarget) write(ctx context.Context) (int64, error) {
	record := &kgo.Record{Topic: p.reader.Topic, Value: []byte("ping")}
	err := p.client.ProduceSync(ctx, record).FirstErr()
	return record.Offset, err
}

// read asks the leader for a record that is there. Finding a leader that has moved is a part of the time.
func (p *pingTarget) read(ctx context.Context, offset int64) error {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	for {
		_, err := p.reader.Fetch(ctx, offset, logreader.Options{MaxBytes: 1 << 20, MaxWait: time.Second})
		if errors.Is(err, logreader.ErrEmpty) {
			err = fmt.Errorf("the record at offset %d was acknowledged and is not there", offset)
		}
		if !retriable.Error(err) || backoff.Sleep(ctx, leaderBackoff) != nil {
			return err
		}
		if now, err := find(ctx, p.client, p.reader.Topic); err == nil {
			p.reader = now.reader
		}
	}
}
