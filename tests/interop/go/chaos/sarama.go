package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/IBM/sarama"
)

func saramaConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Producer.RequiredAcks, config.Producer.Return.Successes = sarama.WaitForAll, true
	return config
}

// handler processes each order, and marks it for the next commit. An error ends the program.
type handler func(*sarama.ConsumerMessage) error

func (handler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (h handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for order := range claim.Messages() {
		if err := h(order); err != nil {
			log.Fatal(err)
		}
		session.MarkMessage(order, "")
	}
	return nil
}

func consume(stopping context.Context, handle handler) error {
	group, err := sarama.NewConsumerGroup(servers, "billing", saramaConfig())
	if err != nil {
		return err
	}
	for stopping.Err() == nil {
		if err := group.Consume(stopping, []string{"orders"}, handle); err != nil {
			return err
		}
	}
	return group.Close()
}

func copyWithSarama(stopping context.Context) error {
	producer, err := sarama.NewSyncProducer(servers, saramaConfig())
	if err != nil {
		return err
	}
	return consume(stopping, func(order *sarama.ConsumerMessage) error {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{
			Topic: "invoices", Key: sarama.ByteEncoder(order.Key), Value: sarama.ByteEncoder(order.Value),
		})
		return err
	})
}

func signUpIgnoringErrors(stopping context.Context) error {
	producer, err := sarama.NewSyncProducer(servers, saramaConfig())
	if err != nil {
		return err
	}
	confirmed, err := os.OpenFile(filepath.Join(dir, "confirmed"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	for err == nil && stopping.Err() == nil {
		user := fmt.Sprint("user-", time.Now().UnixNano())
		// This is the mistake.
		_, _, _ = producer.SendMessage(&sarama.ProducerMessage{Topic: "signups", Value: sarama.StringEncoder(user)})
		_, err = fmt.Fprintln(confirmed, user)
		time.Sleep(100 * time.Millisecond)
	}
	return err
}
