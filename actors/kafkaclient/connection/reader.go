package connection

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/protocol"
)

// maxResponseBytes is above any batch that brokers accept by default, and below the lengths that the first
// bytes of TLS and HTTP would mean.
const maxResponseBytes = 256 << 20

var errRotated = errors.New("the connection was closed to try another broker")

func (c *conn) readAll() error {
	var throttle time.Duration // the broker reads no request for so long (KIP-219)
	for {
		select {
		case c.reading = <-c.inFlight:
		case <-c.ctx.Done():
			return nil
		}
		one := c.reading
		if err := c.socket.SetReadDeadline(time.Now().Add(one.Timeout + throttle)); err != nil {
			return err
		}
		response, err := c.read(one)
		if err != nil {
			return fmt.Errorf("read the %s response: %w", kmsg.NameForKey(one.Request.Key()), err)
		}
		if throttled, is := response.(kmsg.ThrottleResponse); is {
			millis, _ := throttled.Throttle()
			throttle = time.Duration(max(millis, 0)) * time.Millisecond
		}
		c.reading = nil
		one.done(response, nil)
		if one.Rotate && c.address == kafkaclient.AnyBroker {
			return errRotated
		}
	}
}

func (c *conn) read(one *exchange) (kmsg.Response, error) {
	var head [8]byte
	if _, err := io.ReadFull(c.socket, head[:]); err != nil {
		return nil, err
	}
	size, correlation := binary.BigEndian.Uint32(head[:]), int32(binary.BigEndian.Uint32(head[4:]))
	if size < 4 || size > maxResponseBytes || correlation != one.correlation {
		return nil, fmt.Errorf("%q does not begin a Kafka response of at most %d bytes", head, maxResponseBytes)
	}
	frame := kafkaclient.Buffer(int(size))[:size-4]
	if _, err := io.ReadFull(c.socket, frame); err != nil {
		return nil, err
	}
	response, body := one.Request.ResponseKind(), kbin.Reader{Src: frame}
	if response.IsFlexible() && response.Key() != int16(kmsg.ApiVersions) {
		kmsg.SkipTags(&body)
	}
	if isVersionRefusal(response, frame) {
		response.SetVersion(0)
	}
	if err := response.ReadFrom(body.Src); err != nil {
		return nil, err
	}
	switch r := response.(type) {
	case *kmsg.MetadataResponse:
		c.pool.learnBrokers(r)
	case *kmsg.FetchResponse:
		detachRecords(r)
		kafkaclient.Recycle(frame)
	}
	return response, nil
}

// isVersionRefusal reports whether a broker does not know the version of an ApiVersions request. It then
// responds in version 0 (KIP-511).
func isVersionRefusal(response kmsg.Response, body []byte) bool {
	return response.Key() == int16(kmsg.ApiVersions) && len(body) >= 2 &&
		protocol.Code(binary.BigEndian.Uint16(body)) == protocol.UnsupportedVersion
}

// detachRecords copies the records of each partition out of the frame. Otherwise the few records that wait
// for a slow partition would keep whole responses in memory.
func detachRecords(response *kmsg.FetchResponse) {
	for _, topic := range response.Topics {
		for i := range topic.Partitions {
			topic.Partitions[i].RecordBatches = bytes.Clone(topic.Partitions[i].RecordBatches)
		}
	}
}
