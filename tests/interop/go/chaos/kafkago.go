package main

import (
	"context"
	"errors"
	"time"

	"github.com/segmentio/kafka-go"
)

func copyWithKafkaGo(stopping context.Context) error {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: servers, GroupID: "billing", Topic: "orders", MaxWait: 500 * time.Millisecond,
		JoinGroupBackoff: time.Second,
	})
	writer := &kafka.Writer{
		Addr: kafka.TCP(servers...), Topic: "invoices", Balancer: kafka.Murmur2Balancer{},
		RequiredAcks: kafka.RequireAll, BatchSize: 1,
	}
	for {
		order, err := reader.FetchMessage(stopping)
		if err == nil {
			err = writer.WriteMessages(stopping, kafka.Message{Key: order.Key, Value: order.Value})
		}
		if err == nil {
			err = reader.CommitMessages(stopping, order)
		}
		if stopping.Err() != nil {
			return errors.Join(writer.Close(), reader.Close())
		}
		if err != nil {
			return err
		}
	}
}
