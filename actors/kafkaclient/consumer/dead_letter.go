package consumer

import (
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/producer"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local/pull"
)

const (
	// headerPrefix begins the names of the headers that brokers give the dead letters of share groups
	// (KIP-1191).
	headerPrefix = "__dlq.errors."
	// maxCauseBytes bounds the header with the cause.
	maxCauseBytes = 1 << 10
)

// deadLetter is a record that is given up.
type deadLetter struct {
	record  pull.Record
	attempt int
	cause   error
}

// send returns the record for the dead-letter topic.
func (l *deadLetter) send(o *Options, from kafkaclient.Partition) producer.Send {
	send := producer.Send{Topic: o.DeadLetterTopic, Key: l.record.Key, Value: l.record.Value}
	for _, header := range l.record.Headers {
		if !strings.HasPrefix(header.Key, headerPrefix) { // The record may itself be a dead letter.
			send.Headers = append(send.Headers, header)
		}
	}
	cause := l.cause.Error()
	for _, header := range [][2]string{
		{"topic", from.Topic},
		{"partition", strconv.Itoa(int(from.Index))},
		{"offset", strconv.FormatInt(l.record.Offset, 10)},
		{"group", o.Group},
		{"delivery.count", strconv.Itoa(l.attempt)},
		{"message", strings.ToValidUTF8(cause[:min(len(cause), maxCauseBytes)], "")},
	} {
		send.Headers = append(send.Headers, pull.Header{Key: headerPrefix + header[0], Value: []byte(header[1])})
	}
	return send
}

// writeDeadLetter writes a record outside a transaction, and calls then with the result. The record is
// compressed, since it may have fitted into its own topic only in that way.
func (a *partitionActor) writeDeadLetter(c *kit.Context, send producer.Send, then func(*kit.Context, error)) {
	if a.producer.IsZero() {
		options := producer.Options{Timeout: kafkaclient.RetryTimeout, Compression: "gzip"}
		a.producer = c.Spawn("dead-letters", producer.Spec(a.options.Transport, options, c.Log()))
	}
	self := c.Self()
	send.ReplyTo = kit.AddressFor(self.ID(), func(reply any) {
		if sent, is := reply.(producer.Sent); is {
			self.Tell(kafkaclient.Continuation(func(c *kit.Context) { then(c, sent.Err) }))
		}
	})
	a.producer.Tell(send)
}
