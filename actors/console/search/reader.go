package search

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// Bounds of a step.
const (
	stepTime   = 700 * time.Millisecond
	firstTime  = 5 * time.Second
	answerTime = 10 * time.Second // for each piece of an answer
	mostKept   = 8 << 20
	mostAnswer = 100 << 20 // a batch comes whole, however large it is
	pieceBytes = 64 << 10  // of an answer that are read at once
)

// step is one step of a search, on a goroutine of its own.
type step struct {
	socket net.Conn
	query  Query
	wants  func(*kgo.Record) bool
	to     kit.Address

	pace   pace
	begun  time.Time
	wait   int64 // see Found
	bytes  int64
	kept   int
	number int32
	buffer []byte // of the last answer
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
		_ = Order(s.query.Parts, s.query.Most, s.query.Newest) // leaves in the parts what the answer has
	}
	s.to.Tell(stepped{Found{Parts: s.query.Parts, Bytes: s.bytes, Wait: s.wait, Err: err}})
}

// search looks at one part after the other, a little at each, again and again.
func (s *step) search() error {
	look := s.forward
	if s.query.Newest {
		look = s.backward
	}
	for first := true; ; first = false {
		s.pace.hurried = first
		hits, left := 0, false
		for i := range s.query.Parts {
			one := &s.query.Parts[i]
			if !one.over(s.query.Most) {
				if s.spent(first) {
					return nil
				}
				if one.width == 0 {
					one.width = int64(s.query.Most)
				}
				if err := look(one); err != nil {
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

// spent tells whether the step has to end. The first look at each part has more time, so that the newest of
// all are found.
func (s *step) spent(first bool) bool {
	most := stepTime
	if first {
		most = firstTime
	}
	return s.kept > mostKept || s.wait > 0 || time.Since(s.begun) > most
}

// chunk is what one fetch has brought.
type chunk struct {
	first int64 // where the first batch begins
	next  int64 // behind the last one that was looked at
	size  int
}

// fetch reads from an offset on and visits the records, those of the first batch from floor on, see open. A
// refusal is noted in the part.
func (s *step) fetch(p *Part, at, floor int64, size int32, visit func(*kgo.Record) bool) (chunk, error) {
	s.pace.breathe()
	answer, err := s.ask(s.request(p.Partition, at, size))
	if err != nil {
		return chunk{}, fmt.Errorf("read %s-%d from offset %d: %w", s.query.Topic, p.Partition, at, err)
	}
	s.wait = int64(answer.ThrottleMillis)
	if len(answer.Topics) == 0 || len(answer.Topics[0].Partitions) == 0 { // so Kafka answers who is over a quota
		p.Problem = answer.ErrorCode
		p.rested = true
		return chunk{next: at}, nil
	}
	one := &answer.Topics[0].Partitions[0]
	if p.Problem = one.ErrorCode; p.Problem != 0 {
		return chunk{}, nil
	}
	got := chunk{next: at, size: len(one.RecordBatches)}
	s.bytes += int64(got.size)
	if got.size < 8 {
		if at < one.LastStableOffset { // The records exist, so the next step asks for them again.
			p.Problem = int16(protocol.RequestTimedOut)
		}
		got.size = 0
		return got, nil
	}
	got.first = int64(binary.BigEndian.Uint64(one.RecordBatches))
	if got.next, err = s.open(one, floor, visit); err == nil && got.next <= at {
		err = errors.New("the answer has no whole batch")
	}
	if err != nil {
		err = fmt.Errorf("read %s-%d from offset %d: %w", s.query.Topic, p.Partition, at, err)
	}
	return got, err
}

// fetchVersion is the last one that names topics instead of ids.
const fetchVersion = 12

func (s *step) request(partition int32, at int64, size int32) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.SessionEpoch, req.IsolationLevel = fetchVersion, -1, 1 // no session, committed only
	req.MaxBytes = size
	topic := kmsg.NewFetchRequestTopic()
	topic.Topic = s.query.Topic
	one := kmsg.NewFetchRequestTopicPartition()
	one.Partition, one.FetchOffset, one.PartitionMaxBytes = partition, at, size
	topic.Partitions = append(topic.Partitions, one)
	req.Topics = append(req.Topics, topic)
	return req
}

var formatter = kmsg.NewRequestFormatter(kmsg.FormatterClientID("console"))

// headBytes stand in front of the body of an answer: the correlation id and no tagged fields.
const headBytes = 4 + 1

// ask sends a request and reads its answer, which holds until the next one.
func (s *step) ask(req *kmsg.FetchRequest) (*kmsg.FetchResponse, error) {
	s.number++
	s.pace.own++
	held := time.Duration(s.wait) * time.Millisecond // the connection reads nothing for so long
	if err := s.socket.SetDeadline(time.Now().Add(answerTime + held)); err != nil {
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
	if size < headBytes || size > mostAnswer {
		return nil, fmt.Errorf("an answer of %d bytes is not possible", size)
	}
	if cap(s.buffer) < size {
		s.buffer = make([]byte, size+size/4)
	}
	frame := s.buffer[:size]
	if err := s.receive(frame); err != nil {
		return nil, err
	}
	answer := kmsg.NewPtrFetchResponse()
	answer.Version = req.Version
	return answer, answer.ReadFrom(frame[headBytes:])
}

// receive fills a frame, with pauses. They hold the node back as well, which sends no more than is read.
func (s *step) receive(frame []byte) error {
	for len(frame) > 0 {
		part := frame[:min(len(frame), pieceBytes)]
		if _, err := io.ReadFull(s.socket, part); err != nil {
			return err
		}
		frame = frame[len(part):]
		s.pace.breathe()
		if err := s.socket.SetDeadline(time.Now().Add(answerTime)); err != nil {
			return err
		}
	}
	return nil
}
