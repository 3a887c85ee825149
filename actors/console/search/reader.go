package search

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/jq"
	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/protocol"
)

// Bounds of a step.
const (
	stepTime         = 700 * time.Millisecond
	firstTime        = 5 * time.Second
	readTimeout      = 10 * time.Second // for each chunk of a response
	maxKept          = 8 << 20
	maxResponseBytes = 100 << 20 // a batch comes whole, however large it is
	readChunkBytes   = 64 << 10  // of a response that are read at once
)

// step is one step of a search, on a goroutine of its own.
type step struct {
	socket  net.Conn
	query   Query
	filter  compiledFilter
	decoder Decoder     // It is nil if the step decodes nothing.
	program *jq.Program // It is nil if the query has no jq expressions.
	to      kit.Address

	cpuThrottle cpuThrottle
	begun       time.Time
	wait        int64 // see Found
	bytes       int64
	kept        int
	number      int32
	buffer      []byte // of the last response
	omitted     int    // the size of the record at hand, if it is too large to be held
	undecoded   *Undecoded
	unevaluated *Undecoded
}

// run ends when the time of the step is over, when enough is found, or with the connection.
func (s *step) run() {
	defer func() {
		if reason := recover(); reason != nil {
			s.to.Tell(stepped{Found{Err: fmt.Errorf("the search has failed: %v", reason)}})
		}
	}()
	s.begun = time.Now()
	err := s.search()
	if err == nil {
		_ = Order(s.query.Parts, s.query.Most, s.query.Newest) // leaves in the parts what the response has
	}
	s.to.Tell(stepped{Found{
		Parts: s.query.Parts, Bytes: s.bytes, Wait: s.wait, Err: err,
		Decodes: s.decoder != nil, Undecoded: s.undecoded, Uncommitted: s.query.Uncommitted,
		Evaluates: s.program != nil, Unevaluated: s.unevaluated,
	}})
}

// search scans the ranges round-robin, one chunk or window at a time.
func (s *step) search() (err error) {
	if s.program, err = CompileExpressions(&s.query, s.cpuThrottle.maybePause); err != nil {
		return err
	}
	scan := s.forward
	if s.query.Newest {
		scan = s.backward
	}
	for first := true; ; first = false {
		s.cpuThrottle.urgent = first
		hits, left := 0, false
		for i := range s.query.Parts {
			one := &s.query.Parts[i]
			if !one.done(s.query.Most) {
				if s.exhausted(first) {
					return nil
				}
				if one.width == 0 {
					one.width = int64(s.query.Most)
				}
				if err := scan(one); err != nil {
					return err
				}
				left = true
			}
			hits += len(one.Hits)
		}
		if !left || hits >= s.query.Most {
			return nil
		}
	}
}

// exhausted reports whether the step has used up its time, memory or quota. The first pass over the ranges
// gets more time, so that the newest records of all partitions are found.
func (s *step) exhausted(first bool) bool {
	most := stepTime
	if first {
		most = firstTime
	}
	return s.kept > maxKept || s.wait > 0 || time.Since(s.begun) > most
}

// overdue reports whether a step with expressions has to end within a batch. Other steps need not, since the
// size of a batch bounds their work.
func (s *step) overdue() bool { return s.program != nil && time.Since(s.begun) > firstTime }

// chunk is what one fetch has brought.
type chunk struct {
	first int64 // where the first batch begins
	next  int64 // behind the last one that was looked at
	size  int
}

// fetch reads from offset at, and calls yield for the records from offset floor on. It stores a Kafka error
// code in p.Problem.
func (s *step) fetch(p *Part, at, floor int64, size int32, yield func(*kgo.Record) bool) (chunk, error) {
	s.cpuThrottle.maybePause()
	reader := logreader.Reader{
		Leader: logreader.RequestFunc(s.roundTrip), Topic: s.query.Topic, Partition: p.Partition,
	}
	options := logreader.Options{MaxBytes: size, Committed: !s.query.Uncommitted}
	fetched, err := reader.Fetch(context.Background(), at, options)
	s.wait, p.Problem = fetched.Throttle.Milliseconds(), fetched.ErrorCode
	if p.drained = errors.Is(err, logreader.ErrNoPartition); p.drained || p.Problem != 0 {
		return chunk{}, nil
	}
	if err != nil && !errors.Is(err, logreader.ErrEmpty) {
		return chunk{}, fmt.Errorf("read %s-%d from offset %d: %w", s.query.Topic, p.Partition, at, err)
	}
	got := chunk{next: at, size: len(fetched.RecordBatches)}
	s.bytes += int64(got.size)
	if got.size < 8 {
		if at < fetched.LastStableOffset || s.query.Uncommitted && at < fetched.HighWatermark {
			// The records exist, so the next step asks for them again.
			p.Problem = int16(protocol.RequestTimedOut)
		}
		got.size = 0
		return got, nil
	}
	got.first = int64(binary.BigEndian.Uint64(fetched.RecordBatches))
	got.next, err = s.scanBatches(&fetched.FetchResponseTopicPartition, floor, yield)
	if err == nil && got.next <= at {
		err = errors.New("the answer has no whole batch")
	}
	if err != nil {
		err = fmt.Errorf("read %s-%d from offset %d: %w", s.query.Topic, p.Partition, at, err)
	}
	return got, err
}

// fetchVersion is the last one that names topics instead of ids.
const fetchVersion = 12

var formatter = kmsg.NewRequestFormatter(kmsg.FormatterClientID("console"))

// headBytes stand in front of the body of a response: the correlation id and no tagged fields.
const headBytes = 4 + 1

// roundTrip sends a fetch and reads its response, which is valid until the next call.
func (s *step) roundTrip(_ context.Context, req kmsg.Request) (kmsg.Response, error) {
	req.SetVersion(fetchVersion)
	s.number++
	s.cpuThrottle.own++
	held := time.Duration(s.wait) * time.Millisecond // the connection reads nothing for so long
	if err := s.socket.SetDeadline(time.Now().Add(readTimeout + held)); err != nil {
		return nil, err
	}
	if _, err := s.socket.Write(formatter.AppendRequest(nil, req, s.number)); err != nil {
		return nil, err
	}
	var prefix [4]byte
	if _, err := io.ReadFull(s.socket, prefix[:]); err != nil {
		return nil, err
	}
	size := int(binary.BigEndian.Uint32(prefix[:]))
	if size < headBytes || size > maxResponseBytes {
		return nil, fmt.Errorf("an answer of %d bytes is not possible", size)
	}
	if cap(s.buffer) < size {
		s.buffer = make([]byte, size+size/4)
	}
	frame := s.buffer[:size]
	if err := s.receive(frame); err != nil {
		return nil, err
	}
	answer := req.ResponseKind()
	return answer, answer.ReadFrom(frame[headBytes:])
}

// receive fills a frame, with pauses. They hold the node back as well, which sends no more than is read.
func (s *step) receive(frame []byte) error {
	for len(frame) > 0 {
		part := frame[:min(len(frame), readChunkBytes)]
		if _, err := io.ReadFull(s.socket, part); err != nil {
			return err
		}
		frame = frame[len(part):]
		s.cpuThrottle.maybePause()
		if err := s.socket.SetDeadline(time.Now().Add(readTimeout)); err != nil {
			return err
		}
	}
	return nil
}
