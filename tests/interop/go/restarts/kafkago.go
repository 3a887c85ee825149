package main

import (
	"context"
	"errors"
	"time"

	"github.com/segmentio/kafka-go"
)

func kafkagoProduce(ctx context.Context, c *client) error {
	// Without a transport of its own, a new writer would use the connections and metadata of the others.
	transport := &kafka.Transport{ClientID: c.name, MetadataTTL: time.Second}
	defer transport.CloseIdleConnections()
	writer := &kafka.Writer{
		Addr: kafka.TCP(c.seeds...), Topic: c.sink, Transport: transport, ErrorLogger: c.log,
		RequiredAcks: kafka.RequireAll, BatchSize: 1,
		Balancer: kafka.BalancerFunc(func(m kafka.Message, _ ...int) int { return m.Partition }),
		Completion: func(messages []kafka.Message, err error) {
			if err == nil { // WriteMessages returns the error.
				c.report("acked", messages[0].Partition, messages[0].Offset, string(messages[0].Value))
			}
		},
	}
	err := c.produce(ctx, func(partition int32, value []byte) error {
		for { // The writer leaves it to the application to repeat a write whose metadata request has failed.
			err := writer.WriteMessages(context.Background(), kafka.Message{Partition: int(partition), Value: value})
			if err == nil || kafkagoFatal(err) {
				return err
			}
			c.log.Print(err)
			time.Sleep(pause)
		}
	})
	return errors.Join(err, writer.Close())
}

// kafkagoFatal reports whether a broker has refused a write with a code that forbids another attempt.
func kafkagoFatal(err error) bool {
	if each, found := errors.AsType[kafka.WriteErrors](err); found {
		err = errors.Join(each...)
	}
	code, found := errors.AsType[kafka.Error](err)
	return found && !code.Temporary()
}

func kafkagoConsume(ctx context.Context, c *client) error {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: c.seeds, GroupID: c.name, Topic: c.source, ErrorLogger: c.log,
		CommitInterval: time.Second, SessionTimeout: sessionTimeout,
		JoinGroupBackoff: time.Second, MaxWait: 2 * time.Second, // The defaults add 5 to 10 s to each restart.
		// The library uses a rack only to assign partitions, and always fetches from the leader.
		GroupBalancers: []kafka.GroupBalancer{kafka.RackAffinityGroupBalancer{Rack: c.rack}},
	})
	for ctx.Err() == nil {
		if m, err := reader.FetchMessage(ctx); err == nil {
			c.report("read", m.Partition, m.Offset, string(m.Value))
			if err := reader.CommitMessages(context.Background(), m); err != nil {
				return err
			}
		} else if ctx.Err() == nil {
			c.log.Print(err) // The reader reports failed attempts, and goes on.
		}
	}
	return reader.Close()
}
