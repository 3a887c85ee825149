package history

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
)

func replay(c *Client, events string) (err error) {
	for line := range strings.SplitSeq(events, "; ") {
		event, details, _ := strings.Cut(line, " ")
		err = cmp.Or(err, c.Note(event, details))
	}
	return err
}

// topicOf puts values into partition 2. A dash is an offset without a committed record.
func topicOf(values string) (topic Topic) {
	for offset, value := range strings.Fields(values) {
		if value != "-" {
			topic[2] = append(topic[2], Record{int64(offset), value})
		}
	}
	return topic
}

func TestHistoriesAreComparedWithTheStoredRecords(t *testing.T) {
	idempotent, plain := Client{Role: Producer, Idempotent: true}, Client{Role: Producer}
	consumer, processor := Client{Role: Consumer}, Client{Role: Processor}
	const acks = "acked 2 0 c/0; acked 2 2 c/1"
	const transactions = "read 2 0 x; aborted 1; read 2 0 x; read 2 2 y; committed 2"
	for name, test := range map[string]struct {
		client             Client
		events, sink, want string
	}{
		"two producers":        {idempotent, acks, "c/0 cc/0 c/1", ""},
		"lost write":           {idempotent, acks, "c/0", "{2 c/1} was acknowledged, but is not stored"},
		"moved write":          {idempotent, acks, "c/0 c/1", "next stored record is {1 c/1}"},
		"duplicate":            {idempotent, acks, "c/0 c/1 c/1", "next stored record is {1 c/1}"},
		"allowed duplicate":    {plain, acks, "c/0 c/1 c/1", ""},
		"lost plain write":     {plain, acks, "c/0 c/1", "{2 c/1} was acknowledged, but is not stored"},
		"invented write":       {plain, acks, "c/0 - c/1 c/2", "{3 c/2} is stored, but was not acknowledged"},
		"redelivery":           {consumer, "read 2 0 x; read 2 2 y; read 2 0 x; read 2 3 z", "", ""},
		"late start":           {consumer, "read 2 2 y", "", "{0 x} was skipped"},
		"gap":                  {consumer, "read 2 0 x; read 2 3 z", "", "{2 y} was skipped"},
		"aborted read":         {consumer, "read 2 0 x; read 2 1 w", "", "{1 w} was read, but is not stored"},
		"exactly once":         {processor, transactions, "- c/2/x c/2/y", ""},
		"torn transaction":     {processor, transactions, "- c/2/x", "c/2/y was committed, but is not stored"},
		"visible abort":        {processor, transactions, "c/1/x c/2/y", "next stored record is c/1/x"},
		"processed twice":      {processor, transactions + "; read 2 2 y; committed 3", "c/2/x c/2/y c/3/y", "{2 y} was processed"},
		"skipped after abort":  {processor, "read 2 0 x; aborted 1; read 2 2 y; committed 2", "c/2/y", "record is {0 x}"},
		"failure":              {consumer, "failed fenced", "", "has failed"},
		"impossible partition": {consumer, "read 3 0 x", "", "impossible"},
		"malformed event":      {consumer, "read 2", "", "malformed"},
	} {
		c := test.client
		c.Name, c.Source, c.Sink = "c", "in", "out"
		stored := map[string]Topic{"in": topicOf("x - y z"), "out": topicOf(test.sink)}
		err := cmp.Or(replay(&c, test.events), c.Check(stored))
		if want := cmp.Or(test.want, "<nil>"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", name, err, want)
		}
	}
}

func TestProgressNeedsACommittedNewRecordInEveryPartition(t *testing.T) {
	for events, want := range map[string]bool{
		"read 0 0 x; read 1 0 y; read 2 5 z; committed 1": true,
		"read 0 0 x; read 1 0 y; read 2 4 z; committed 1": false,
		"read 0 0 x; read 2 5 z; committed 1":             false,
		"read 0 0 x; read 1 0 y; read 2 5 z; aborted 1":   false,
	} {
		c := &Client{Role: Processor, Source: "in"}
		if err := cmp.Or(replay(c, events), c.Advanced(map[string]Offsets{"in": {0, 0, 5}})); (err == nil) != want {
			t.Errorf("%s: got %v, want progress: %t", events, err, want)
		}
	}
}

func TestGarbageIsToldFromTheNoiseOfARestart(t *testing.T) {
	for line, garbage := range map[string]bool{
		"Partition java.in[-1727552396]: new leader2 not found in cache": true,
		"Partition java.in[1]: new leader-1558444792 not found in cache": true,
		"java.out [1]: migrating to broker 32767.":                       true,
		"consumer/sarama.out/3 is abandoned":                             true,
		"topic \xf0\x28 is unknown":                                      true,
		"topic \x01 is unknown":                                          true,
		"the commit failed: UNKNOWN_SERVER_ERROR":                        true,
		"Node +2 disconnected.":                                          false,
		"Connection to node -3 could not be established":                 false,
		"Failed to connect to broker 127.0.0.1:4000":                     false,
		"\tjava.in-2 has leader -1: NOT_LEADER_OR_FOLLOWER":              false,
	} {
		if err := CheckLog(line); (err != nil) != garbage {
			t.Errorf("%q: got %v, want garbage: %t", line, err, garbage)
		}
	}
}
