//go:build linux

package main

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol/batch"
)

// lightConn is a connection of the light client. One goroutine may send while another receives.
type lightConn struct {
	net.Conn
	reader            *bufio.Reader
	request, response []byte
}

func (t task) dialLight(address string) (*lightConn, error) {
	config, err := t.tlsConfig()
	if err != nil {
		return nil, err
	}
	var conn net.Conn
	if config == nil {
		conn, err = net.Dial("tcp", address)
	} else {
		conn, err = tls.Dial("tcp", address, config)
	}
	if err != nil {
		return nil, err
	}
	return &lightConn{Conn: conn, reader: bufio.NewReader(conn)}, conn.SetDeadline(time.Now().Add(deadline))
}

var lightFormatter = kmsg.NewRequestFormatter(kmsg.FormatterClientID("light"))

func (c *lightConn) send(request kmsg.Request) error {
	c.request = lightFormatter.AppendRequest(c.request[:0], request, 1)
	_, err := c.Write(c.request)
	return err
}

// receive decodes a response of a flexible version. Its batches are valid until the next call.
func (c *lightConn) receive(response kmsg.Response) error {
	const header = 5 // the correlation id, and no tags
	var prefix [4]byte
	if _, err := io.ReadFull(c.reader, prefix[:]); err != nil {
		return err
	}
	size := int(binary.BigEndian.Uint32(prefix[:]))
	c.response = slices.Grow(c.response[:0], size)[:size]
	if _, err := io.ReadFull(c.reader, c.response); err != nil {
		return err
	}
	return response.ReadFrom(c.response[header:])
}

func (c *lightConn) roundTrip(request kmsg.Request, response kmsg.Response) error {
	if err := c.send(request); err != nil {
		return err
	}
	return c.receive(response)
}

// readHeaders fetches partitions from their start, in a session and with the limits of Kafka's consumer. It
// calls got for each batch until that returns false. isLast says that the batch ends at the high watermark.
func (t task) readHeaders(
	leader string, partitions []int32, got func(partition int32, h *batch.Header, isLast bool) bool,
) error {
	conn, err := t.dialLight(leader)
	if err != nil {
		return err
	}
	defer conn.Close()
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.MinBytes, request.MaxWaitMillis = fetchVersion, 1, 500
	request.MaxBytes, request.SessionEpoch = 50<<20, 0
	request.Topics = []kmsg.FetchRequestTopic{{Topic: t.topic}}
	next := make([]int64, t.partitions)
	for moved := slices.Clone(partitions); ; request.SessionEpoch++ {
		named := request.Topics[0].Partitions[:0]
		for _, partition := range moved {
			p := kmsg.NewFetchRequestTopicPartition()
			p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, next[partition], 1<<20
			named = append(named, p)
		}
		request.Topics[0].Partitions, moved = named, moved[:0]
		response := kmsg.FetchResponse{Version: fetchVersion}
		err := conn.roundTrip(request, &response)
		if err := errors.Join(err, kerr.ErrorForCode(response.ErrorCode)); err != nil {
			return err
		}
		if request.SessionID = response.SessionID; response.SessionID == 0 {
			return errors.New("the broker has made no fetch session")
		}
		for _, topic := range response.Topics {
			for i := range topic.Partitions {
				p := &topic.Partitions[i]
				before := next[p.Partition]
				if more, err := eachHeader(p, &next[p.Partition], got); !more {
					return err
				}
				if next[p.Partition] != before {
					moved = append(moved, p.Partition)
				}
			}
		}
	}
}

// eachHeader passes the whole batches of a partition to got, and reports whether to go on.
func eachHeader(
	p *kmsg.FetchResponseTopicPartition, next *int64, got func(int32, *batch.Header, bool) bool,
) (more bool, err error) {
	if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
		return false, fmt.Errorf("fetch partition %d: %w", p.Partition, err)
	}
	for rest := p.RecordBatches; ; {
		h, ok := batch.PeekHeader(rest)
		if !ok || h.Size > len(rest) {
			return true, nil
		}
		if int64(h.BaseOffset) != *next {
			return false, fmt.Errorf("partition %d: got offset %d, want %d", p.Partition, h.BaseOffset, *next)
		}
		if *next, rest = int64(h.NextOffset()), rest[h.Size:]; !got(p.Partition, &h, *next == p.HighWatermark) {
			return false, nil
		}
	}
}
