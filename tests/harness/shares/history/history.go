package history

import (
	"fmt"
	"time"
)

// Record identifies a record by its position in the log.
type Record struct {
	Topic     string
	Partition int32
	Offset    int64
}

// String formats a record for people.
func (r Record) String() string { return fmt.Sprintf("%s-%d at %d", r.Topic, r.Partition, r.Offset) }

// Span is when something happened: not before From and not after To, by the clock of the history.
type Span struct{ From, To time.Duration }

// before reports whether a happened before b for certain.
func (a Span) before(b Span) bool { return a.To < b.From }

// Written is a record that the broker has acknowledged to its producer.
type Written struct {
	Record
	When Span
}

// Delivery is a record that a share consumer has acquired. When spans the ShareFetch request and its
// response. The deliveries of one response have the same Span and appear in the history in their order.
type Delivery struct {
	Record
	Consumer string
	Count    int16 // delivery count that the broker has reported
	When     Span
}

// AckType is the type of an acknowledgement. The values are Kafka's.
type AckType int8

// The acknowledgement types.
const (
	Accept  AckType = 1
	Release AckType = 2
	Reject  AckType = 3
	Renew   AckType = 4
)

// final reports whether the record is done with.
func (v AckType) final() bool { return v == Accept || v == Reject }

// Outcome is the result of an acknowledgement, as far as the consumer knows.
type Outcome int8

// The outcomes.
const (
	Unknown Outcome = iota // there was no answer
	Done
	Refused
)

// Acknowledgement is a consumer's acknowledgement of one record. When spans the request and its response.
// If the Outcome is Unknown there was no response, and When.To is meaningless.
type Acknowledgement struct {
	Record
	Consumer string
	Type     AckType
	Outcome  Outcome
	When     Span
}

// Fault is a time in which locks may have ended early and answers been lost.
type Fault struct {
	Consumer string // whose connection or process ended; empty: a leader changed, which concerns all
	When     Span
}

// History is what is known of one group, whose settings did not change. Everything of one kind stands in the
// order in which its consumer saw it.
type History struct {
	Lock  time.Duration // share.record.lock.duration.ms
	Limit int16         // share.delivery.count.limit

	Written          []Written
	Deliveries       []Delivery
	Acknowledgements []Acknowledgement
	Faults           []Fault
	// DeadLettered are records that the broker has put into the dead-letter topic. Answers that get lost use up
	// attempts too: without such a topic the limit has to be so high that nobody loses as many in a row.
	DeadLettered []Record
}
