//go:build linux

package main

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	shareVersion = 1
	// maxAcquired is the default limit of acquired records per share-partition in both systems, so the broker
	// decides how many records a consumer gets.
	maxAcquired = 2000
	handedBytes = 50 << 20
	// shareFetchMaxWait is the maximum wait of a ShareFetch request.
	shareFetchMaxWait = 100 * time.Millisecond
)

// shareConsumer is one share session on its own connection. It alternates between ShareFetch and
// ShareAcknowledge. Client libraries send acknowledgements with the next fetch instead, but a broker may hold
// that response until there are records, which would measure the consumer's idle time.
type shareConsumer struct {
	*frameConn
	group, member string
	topic         [16]byte
	partitions    []int32 // that are led there
	epoch         int32
}

// acquiredRange is a range of offsets that a share consumer has acquired.
type acquiredRange struct {
	partition   int32
	first, last int64
}

// frameConn sends one frame and reads one response at a time. Unlike socket it does not block a thread,
// because many of them wait in one process with a producer.
type frameConn struct {
	net.Conn
	reply []byte
}

func connect(address string) (*frameConn, error) {
	conn, err := net.Dial("tcp", address)
	return &frameConn{Conn: conn}, err
}

// roundTrip sends a frame and returns the reply without its length; it is valid until the next call.
func (l *frameConn) roundTrip(frame []byte) ([]byte, error) {
	if _, err := l.Write(frame); err != nil {
		return nil, err
	}
	var size [4]byte
	if _, err := io.ReadFull(l, size[:]); err != nil {
		return nil, fmt.Errorf("receive: %w", err)
	}
	l.reply = slices.Grow(l.reply[:0], int(binary.BigEndian.Uint32(size[:])))
	l.reply = l.reply[:binary.BigEndian.Uint32(size[:])]
	if _, err := io.ReadFull(l, l.reply); err != nil {
		return nil, fmt.Errorf("receive: %w", err)
	}
	return l.reply, nil
}

func newShareConsumer(address, group string, topic [16]byte, partitions []int32) (*shareConsumer, error) {
	l, err := connect(address)
	if err != nil {
		return nil, err
	}
	var id [16]byte
	for i := range id {
		id[i] = byte(rand.Uint32())
	}
	member := base64.RawURLEncoding.EncodeToString(id[:])
	return &shareConsumer{frameConn: l, group: group, member: member, topic: topic, partitions: partitions}, nil
}

// fetch returns the acquired records, or none after shareFetchMaxWait.
func (w *shareConsumer) fetch() ([]acquiredRange, error) {
	r := kmsg.NewPtrShareFetchRequest()
	r.Version, r.GroupID, r.MemberID, r.ShareSessionEpoch = shareVersion, &w.group, &w.member, w.epoch
	r.MaxWaitMillis, r.MinBytes, r.MaxBytes = int32(shareFetchMaxWait/time.Millisecond), 1, handedBytes
	r.MaxRecords, r.BatchSize = maxAcquired, maxAcquired
	if w.epoch == 0 {
		topic := kmsg.ShareFetchRequestTopic{TopicID: w.topic}
		for _, p := range w.partitions {
			topic.Partitions = append(topic.Partitions, kmsg.ShareFetchRequestTopicPartition{Partition: p})
		}
		r.Topics = append(r.Topics, topic)
	}
	w.epoch++
	reply, err := w.roundTrip(frameOf(r))
	if err != nil {
		return nil, err
	}
	response := kmsg.NewPtrShareFetchResponse()
	response.Version = shareVersion
	if err := response.ReadFrom(reply[5:]); err != nil { // correlation id, no tags
		return nil, fmt.Errorf("share fetch: %w", err)
	}
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return nil, fmt.Errorf("share fetch: %w", err)
	}
	var all []acquiredRange
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			// A partition that has just been created may not be served at once.
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil && !kerr.IsRetriable(err) {
				return nil, fmt.Errorf("share fetch, partition %d: %w", p.Partition, err)
			}
			for _, one := range p.AcquiredRecords {
				all = append(all, acquiredRange{p.Partition, one.FirstOffset, one.LastOffset})
			}
		}
	}
	return all, nil
}

// acknowledge accepts the records and waits for the broker's response.
func (w *shareConsumer) acknowledge(all []acquiredRange) error {
	r := kmsg.NewPtrShareAcknowledgeRequest()
	r.Version, r.GroupID, r.MemberID, r.ShareSessionEpoch = shareVersion, &w.group, &w.member, w.epoch
	w.epoch++
	topic := kmsg.ShareAcknowledgeRequestTopic{TopicID: w.topic}
	for _, one := range all {
		if n := len(topic.Partitions); n == 0 || topic.Partitions[n-1].Partition != one.partition {
			topic.Partitions = append(topic.Partitions, kmsg.ShareAcknowledgeRequestTopicPartition{
				Partition: one.partition,
			})
		}
		p := &topic.Partitions[len(topic.Partitions)-1]
		p.AcknowledgementBatches = append(p.AcknowledgementBatches,
			kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
				FirstOffset: one.first, LastOffset: one.last, AcknowledgeTypes: []int8{1}, // accepted
			})
	}
	r.Topics = append(r.Topics, topic)
	reply, err := w.roundTrip(frameOf(r))
	if err != nil {
		return err
	}
	response := kmsg.NewPtrShareAcknowledgeResponse()
	response.Version = shareVersion
	if err := response.ReadFrom(reply[5:]); err != nil {
		return fmt.Errorf("share acknowledge: %w", err)
	}
	code := response.ErrorCode
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			code = max(code, p.ErrorCode)
		}
	}
	if err := kerr.ErrorForCode(code); err != nil {
		return fmt.Errorf("share acknowledge: %w", err)
	}
	return nil
}
