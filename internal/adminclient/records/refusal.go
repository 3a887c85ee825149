package records

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/show"
)

const (
	maxRefusalBytes    = 16 << 20 // The reasons in a longer Produce response are not read.
	maxRecordReasons   = 5        // of one batch; the others are counted
	responsePrefixSize = 8        // the length and the correlation ID
)

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// refusals collects the reasons for which brokers refuse batches. franz-go reports only the error code and
// has no hook for a response, so the reasons are read from its connections. Sending the refused batch again
// to learn the reason could write it after all.
type refusals struct {
	mu          sync.Mutex
	byPartition map[int32][]refusal // since the last batch that the partition has accepted, one for each code
	storage     chan string         // It gets the reasons of storage errors while it has room, and may be nil.
}

type refusal struct {
	code   error
	reason string
}

// watch returns the option for a client that connects as template does, and whose refusals r collects.
func (r *refusals) watch(template *kgo.Client) kgo.Opt {
	dial := template.OptValue(kgo.Dialer).(dialFunc)
	return kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &watchedConn{Conn: conn, refusals: r, versions: map[uint32]int16{}}, nil
	})
}

func (r *refusals) add(answer *kmsg.ProduceResponseTopicPartition) {
	r.mu.Lock()
	defer r.mu.Unlock()
	code, known := kerr.ErrorForCode(answer.ErrorCode), r.byPartition[answer.Partition]
	if code == nil {
		// The records of a batch with a final error fail later, maybe after the next batch has succeeded.
		if known != nil {
			r.byPartition[answer.Partition] = slices.DeleteFunc(known, refusal.isRetried)
		}
		return
	}
	if r.byPartition == nil {
		r.byPartition = map[int32][]refusal{}
	}
	if !slices.ContainsFunc(known, func(earlier refusal) bool { return earlier.code == code }) {
		r.byPartition[answer.Partition] = append(known, refusal{code, reasonOf(answer)})
	}
	if code == kerr.KafkaStorageError && answer.ErrorMessage != nil {
		select {
		case r.storage <- reasonOf(answer):
		default:
		}
	}
}

func (r refusal) isRetried() bool { return kerr.IsRetriable(r.code) && r.code != kerr.CorruptMessage }

// reasonOf joins the message of a response with those of its records that it does not quote.
func reasonOf(answer *kmsg.ProduceResponseTopicPartition) string {
	var reasons []string
	message := ""
	if answer.ErrorMessage != nil && *answer.ErrorMessage != "" {
		message = *answer.ErrorMessage
		reasons = append(reasons, message)
	}
	for i, record := range answer.ErrorRecords {
		if i == maxRecordReasons {
			reasons = append(reasons, fmt.Sprintf("and %d more", len(answer.ErrorRecords)-i))
			break
		}
		reason := "refused"
		if record.ErrorMessage != nil {
			reason = *record.ErrorMessage
		}
		if i > 0 || !strings.Contains(message, reason) {
			reasons = append(reasons, fmt.Sprintf("record %d of the batch: %s", record.RelativeOffset, reason))
		}
	}
	return show.Text(fmt.Sprintf("%.4000s", strings.Join(reasons, "; ")))
}

// explain adds the broker's reason to the failure of a record of a partition.
func (r *refusals) explain(partition int32, err error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, refused := range r.byPartition[partition] {
		if errors.Is(err, refused.code) && refused.reason != "" {
			return fmt.Errorf("%w; partition %d answers: %s", err, partition, refused.reason)
		}
	}
	return err
}

// explainStall adds to err a refusal after which the client has kept trying, if there is one.
func (r *refusals) explainStall(err error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, partition := range slices.Sorted(maps.Keys(r.byPartition)) {
		if known := r.byPartition[partition]; len(known) > 0 {
			last := known[len(known)-1]
			answer := strings.TrimSpace(last.code.Error() + " " + last.reason)
			return fmt.Errorf("%w; partition %d answers: %s", err, partition, answer)
		}
	}
	return err
}

// watchedConn passes the Produce responses on a connection to refusals before the client sees their end.
type watchedConn struct {
	net.Conn
	refusals *refusals

	mu       sync.Mutex
	versions map[uint32]int16 // of the unanswered Produce requests, by correlation ID

	// These fields belong to the reading goroutine.
	response  []byte // the prefix of the current response, and its body if it is for a Produce request
	remaining int    // bytes of the body
	version   int16  // -1 if the body is skipped
}

// Write relies on franz-go writing each request in one call.
func (c *watchedConn) Write(request []byte) (int, error) {
	if len(request) >= 12 && binary.BigEndian.Uint16(request[4:]) == uint16(kmsg.Produce) {
		c.mu.Lock()
		c.versions[binary.BigEndian.Uint32(request[8:])] = int16(binary.BigEndian.Uint16(request[6:]))
		c.mu.Unlock()
	}
	return c.Conn.Write(request)
}

func (c *watchedConn) Read(buffer []byte) (int, error) {
	n, err := c.Conn.Read(buffer)
	for data := buffer[:n]; len(data) > 0; {
		data = data[c.consume(data):]
	}
	return n, err
}

// consume reads from data up to the end of a prefix or a body, and returns the number of bytes.
func (c *watchedConn) consume(data []byte) (n int) {
	if len(c.response) < responsePrefixSize {
		n = min(len(data), responsePrefixSize-len(c.response))
		if c.response = append(c.response, data[:n]...); len(c.response) < responsePrefixSize {
			return n
		}
		c.beginBody()
	} else {
		n = min(len(data), c.remaining)
		if c.remaining -= n; c.version >= 0 {
			c.response = append(c.response, data[:n]...)
		}
	}
	if c.remaining == 0 {
		if c.version >= 0 {
			c.report(c.response[responsePrefixSize:])
		}
		c.response = c.response[:0]
	}
	return n
}

func (c *watchedConn) beginBody() {
	c.remaining = max(int(int32(binary.BigEndian.Uint32(c.response)))-4, 0)
	correlationID := binary.BigEndian.Uint32(c.response[4:])
	c.mu.Lock()
	defer c.mu.Unlock()
	version, isProduce := c.versions[correlationID]
	delete(c.versions, correlationID)
	if c.version = version; !isProduce || c.remaining > maxRefusalBytes {
		c.version = -1
	}
}

func (c *watchedConn) report(body []byte) {
	response, reader := kmsg.ProduceResponse{Version: c.version}, kbin.Reader{Src: body}
	if response.IsFlexible() {
		kmsg.SkipTags(&reader)
	}
	if response.ReadFrom(reader.Src) != nil {
		return // The client reports a malformed response.
	}
	for _, topic := range response.Topics {
		for i := range topic.Partitions {
			c.refusals.add(&topic.Partitions[i])
		}
	}
}
