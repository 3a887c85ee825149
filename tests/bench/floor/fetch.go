//go:build linux

package main

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/protocol"
)

const (
	// sendfileBytes is the size from which a batch goes by sendfile. Smaller ones are copied and sent together.
	sendfileBytes = 32 << 10
	// maxUnsent is how many copied bytes are gathered for one write.
	maxUnsent = 256 << 10
)

// chunk is a part of a fetch response: some bytes, then the batches of a partition.
type chunk struct {
	head    []byte
	batches []position
}

// fetch sends the available records, or an empty response after the request's maximum wait.
func (c *client) fetch(header protocol.Header, body *kmsg.FetchRequest) error {
	chunks, found := c.chunks(header, body)
	if !found {
		timer := time.NewTimer(time.Duration(body.MaxWaitMillis) * time.Millisecond)
		defer timer.Stop()
		<-timer.C
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, one := range chunks {
		c.unsent = append(c.unsent, one.head...)
		for _, b := range one.batches {
			if err := c.send(b.extent); err != nil {
				return err
			}
		}
	}
	return c.flush()
}

// chunks lays out a response of version 11 by hand, so that the records can come from the files:
//
//	throttle int32 | error int16 | session int32 | count int32 | topic string | count int32 |
//	partition int32 | error int16 | high watermark int64 | last stable int64 | start int64 |
//	aborted, none int32 | preferred replica int32 | length int32 | records |
func (c *client) chunks(header protocol.Header, body *kmsg.FetchRequest) (chunks []chunk, found bool) {
	big := binary.BigEndian
	head := protocol.AppendResponseHeader(make([]byte, 4), header, false)[:8]
	head = append(head, make([]byte, 10)...)
	head = big.AppendUint32(head, uint32(len(body.Topics)))
	left, total := int64(body.MaxBytes), int64(0)
	for i := range body.Topics {
		t := &body.Topics[i]
		head = append(big.AppendUint16(head, uint16(len(t.Topic))), t.Topic...)
		head = big.AppendUint32(head, uint32(len(t.Partitions)))
		known := c.server.find(t.Topic, t.TopicID)
		for _, asked := range t.Partitions {
			p := known.partitions[asked.Partition]
			batches, length, end := p.read(asked.FetchOffset, min(left, int64(asked.PartitionMaxBytes)))
			left -= length
			found = found || length > 0
			head = append(big.AppendUint32(head, uint32(asked.Partition)), 0, 0)
			head = big.AppendUint64(big.AppendUint64(head, uint64(end)), uint64(end))
			head = big.AppendUint64(head, 0)
			head = append(head, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff)
			head = big.AppendUint32(head, uint32(length))
			chunks = append(chunks, chunk{head: head, batches: batches})
			total += int64(len(head)) + length
			head = nil
		}
	}
	if len(chunks) > 0 {
		big.PutUint32(chunks[0].head, uint32(total-4))
	}
	return chunks, found
}

// send adds a batch to the response.
func (c *client) send(b extent) error {
	if b.length >= sendfileBytes || len(c.unsent) >= maxUnsent {
		if err := c.flush(); err != nil {
			return err
		}
	}
	if b.length >= sendfileBytes {
		return c.sendfile(b)
	}
	from := len(c.unsent)
	c.unsent = slices.Grow(c.unsent, int(b.length))[:from+int(b.length)]
	_, err := b.file.ReadAt(c.unsent[from:], b.at)
	return err
}

func (c *client) flush() error {
	if len(c.unsent) == 0 {
		return nil
	}
	_, err := c.socket.Write(c.unsent)
	c.unsent = c.unsent[:0]
	return err
}

// sendfile is the bare loop: it repeats until the range is on its way, waiting only when the socket is full.
func (c *client) sendfile(p extent) error {
	fd := int(p.file.Fd())
	for p.length > 0 {
		var n int
		var err error
		waitErr := c.raw.Write(func(socket uintptr) bool {
			at := p.at
			n, err = unix.Sendfile(int(socket), fd, &at, int(p.length))
			return err != unix.EAGAIN
		})
		switch {
		case waitErr != nil:
			return waitErr
		case err == unix.EINTR:
			continue
		case err != nil:
			return fmt.Errorf("sendfile: %w", err)
		}
		p.at += int64(n)
		p.length -= int64(n)
	}
	return nil
}
