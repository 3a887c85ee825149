package history

import (
	"errors"
	"fmt"
	"strings"
)

// The size of every topic and of the cluster.
const (
	Partitions = 3
	Nodes      = 3
)

// Role is what a client does.
type Role string

// The roles, as the hosts name them.
const (
	Producer  Role = "producer"
	Consumer  Role = "consumer"
	Processor Role = "processor"
)

// Record is a record of a partition.
type Record struct {
	Offset int64
	Value  string
}

// Topic has records by partition.
type Topic [Partitions][]Record

// Offsets has an offset for each partition.
type Offsets [Partitions]int64

// Client is the history of one client. It is not safe for concurrent use.
type Client struct {
	Name         string
	Role         Role
	Source, Sink string
	// Idempotent is false for a producer whose retries may store a record again.
	Idempotent bool

	// Note sets these fields.
	Closed          bool
	Commits, Aborts int
	// Next follows the highest offset that was acknowledged, read, or processed in a committed transaction.
	Next Offsets

	finished Topic                // the records that count for Next, in the order of their events
	pending  Topic                // the input of the open transaction
	output   [Partitions][]string // the values that the committed transactions have written
}

// Note adds an event. It returns an error if the event is a failure or is malformed.
func (c *Client) Note(event, details string) error {
	switch event {
	case "acked", "read":
		return c.noteRecord(details)
	case "committed":
		for partition, records := range c.pending {
			for _, r := range records {
				c.finish(partition, r)
				c.output[partition] = append(c.output[partition], c.Name+"/"+details+"/"+r.Value)
			}
		}
		c.pending, c.Commits = Topic{}, c.Commits+1
	case "aborted":
		c.pending, c.Aborts = Topic{}, c.Aborts+1
	case "closed":
		c.Closed = true
	default:
		return errors.New("the client has failed")
	}
	return nil
}

func (c *Client) noteRecord(details string) error {
	var partition int
	var r Record
	switch _, err := fmt.Sscan(details, &partition, &r.Offset, &r.Value); {
	case err != nil:
		return fmt.Errorf("the event is malformed: %w", err)
	case partition < 0 || partition >= Partitions || r.Offset < 0:
		return errors.New("the position is impossible")
	case c.Role == Processor:
		c.pending[partition] = append(c.pending[partition], r)
	default:
		c.finish(partition, r)
	}
	return nil
}

func (c *Client) finish(partition int, r Record) {
	c.finished[partition] = append(c.finished[partition], r)
	c.Next[partition] = max(c.Next[partition], r.Offset+1)
}

// Advanced returns an error unless the client has got beyond the given end offsets in every partition.
func (c *Client) Advanced(ends map[string]Offsets) error {
	topic := c.Source
	if c.Role == Producer {
		topic = c.Sink
	}
	for partition, end := range ends[topic] {
		if c.Next[partition] <= end {
			return fmt.Errorf("%s is at %v of %s, and has to get beyond %v", c.Name, c.Next, topic, ends[topic])
		}
	}
	return nil
}

// wrote reports whether the client is the writer of a record.
func (c *Client) wrote(r Record) bool {
	writer, _, _ := strings.Cut(r.Value, "/")
	return writer == c.Name
}
