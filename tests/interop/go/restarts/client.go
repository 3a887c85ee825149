package main

import (
	"context"
	"fmt"
	"log"
	"time"
)

const (
	partitions = 3
	// pause follows each record of a producer.
	pause = 200 * time.Millisecond
	// work is how long a processor keeps each transaction open.
	work = 500 * time.Millisecond
	// abortEvery is the distance between the transactions that a processor aborts on purpose.
	abortEvery = 10

	sessionTimeout = 10 * time.Second
	// patience replaces the timeouts that a slow machine could exceed. It outlasts the deadline of the test.
	patience = 10 * time.Minute
	// retries does the same for the libraries that count attempts.
	retries = 10_000
)

// client has the arguments of one producer, consumer or processor.
type client struct {
	name, protocol, rack, source, sink string

	seeds []string
	log   *log.Logger
}

// report prints an event in one write, so that the lines of clients do not mix.
func (c *client) report(event string, details ...any) {
	fmt.Println(append([]any{event, c.name}, details...)...)
}

// produce calls send with numbered values until ctx ends or send fails.
func (c *client) produce(ctx context.Context, send func(partition int32, value []byte) error) error {
	for i := int32(0); ctx.Err() == nil; i++ {
		if err := send(i%partitions, fmt.Appendf(nil, "%s/%d", c.name, i)); err != nil {
			return err
		}
		time.Sleep(pause)
	}
	return nil
}

// output returns the value that a processor writes for a value of its source.
func (c *client) output(transaction int, value []byte) []byte {
	return fmt.Appendf(nil, "%s/%d/%s", c.name, transaction, value)
}
