package main

import (
	"context"
	"errors"
	"log"
	"os"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

func init() { sarama.Logger = log.New(os.Stderr, "", 0) }

func saramaConfig(c *client) *sarama.Config {
	config := sarama.NewConfig()
	config.ClientID, config.RackID, config.Version = c.name, c.rack, sarama.MaxVersion
	config.Metadata.Retry.Max = retries
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	// The defaults add several pauses of 2 s to each restart.
	config.Consumer.Retry.Backoff, config.Consumer.Group.Rebalance.Retry.Backoff = 2*pause, 2*pause
	return config
}

func saramaProducer(c *client, transactionalID string) (sarama.SyncProducer, error) {
	config := saramaConfig(c)
	config.Producer.Idempotent, config.Producer.RequiredAcks = true, sarama.WaitForAll
	config.Net.MaxOpenRequests = 1 // The idempotent producer demands it.
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	config.Producer.Retry.Max, config.Producer.Transaction.Retry.Max = retries, retries
	config.Producer.Transaction.ID, config.Producer.Transaction.Timeout = transactionalID, patience
	return sarama.NewSyncProducer(c.seeds, config)
}

func saramaMessage(c *client, partition int32, value []byte) *sarama.ProducerMessage {
	return &sarama.ProducerMessage{Topic: c.sink, Partition: partition, Value: sarama.ByteEncoder(value)}
}

func saramaProduce(ctx context.Context, c *client) error {
	producer, err := saramaProducer(c, "")
	if err != nil {
		return err
	}
	err = c.produce(ctx, func(partition int32, value []byte) error {
		_, offset, err := producer.SendMessage(saramaMessage(c, partition, value))
		if err == nil {
			c.report("acked", partition, offset, string(value))
		}
		return err
	})
	return errors.Join(err, producer.Close())
}

func saramaConsume(ctx context.Context, c *client) error {
	return saramaJoin(ctx, c, func(session sarama.ConsumerGroupSession, batch []*sarama.ConsumerMessage) error {
		for _, m := range batch {
			c.report("read", m.Partition, m.Offset, string(m.Value))
			session.MarkMessage(m, "")
		}
		return nil
	})
}

// saramaJoin runs one session of the group after another, which sarama leaves to the application.
func saramaJoin(ctx context.Context, c *client, handler saramaHandler) error {
	group, err := sarama.NewConsumerGroup(c.seeds, c.name, saramaConfig(c))
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		if err := group.Consume(ctx, []string{c.source}, handler); err != nil {
			c.log.Print(err)
			time.Sleep(pause)
		}
	}
	if err := group.Close(); err != nil {
		c.log.Print(err) // The library sends LeaveGroup once, to the coordinator that it last knew.
	}
	return nil
}

// saramaHandler gets the waiting records of one partition. An error ends the session.
type saramaHandler func(sarama.ConsumerGroupSession, []*sarama.ConsumerMessage) error

func (saramaHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (h saramaHandler) ConsumeClaim(s sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for first := range claim.Messages() {
		batch := []*sarama.ConsumerMessage{first}
		for len(claim.Messages()) > 0 {
			batch = append(batch, <-claim.Messages())
		}
		if err := h(s, batch); err != nil {
			return err
		}
	}
	return nil
}

func saramaProcess(ctx context.Context, c *client) error {
	producer, err := saramaProducer(c, c.name)
	if err != nil {
		return err
	}
	p := &saramaProcessor{client: c, producer: producer}
	return errors.Join(saramaJoin(ctx, c, p.handle), producer.Close())
}

// saramaProcessor shares one transactional producer among the goroutines of the partitions.
type saramaProcessor struct {
	*client

	mu          sync.Mutex
	producer    sarama.SyncProducer
	transaction int
}

var errOnPurpose = errors.New("the transaction is aborted on purpose")

// handle repeats an aborted batch until the session ends. The next session starts at the committed offsets.
func (p *saramaProcessor) handle(session sarama.ConsumerGroupSession, batch []*sarama.ConsumerMessage) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for session.Context().Err() == nil {
		p.transaction++
		cause := p.transact(session, batch)
		if cause == nil {
			p.report("committed", p.transaction)
			return nil
		}
		p.log.Print(cause)
		if err := p.producer.AbortTxn(); err != nil {
			p.report("failed", err, "after", cause)
			return err
		}
		p.report("aborted", p.transaction)
	}
	return session.Context().Err()
}

func (p *saramaProcessor) transact(s sarama.ConsumerGroupSession, batch []*sarama.ConsumerMessage) error {
	if err := p.producer.BeginTxn(); err != nil {
		return err
	}
	var output []*sarama.ProducerMessage
	for _, m := range batch {
		p.report("read", m.Partition, m.Offset, string(m.Value))
		output = append(output, saramaMessage(p.client, m.Partition, p.output(p.transaction, m.Value)))
	}
	if err := p.producer.SendMessages(output); err != nil {
		return err
	}
	time.Sleep(work / partitions) // Each partition has transactions of its own.
	member := sarama.NewConsumerGroupMetadataFromSession(s, p.name, nil)
	if err := p.producer.AddMessageToTxnWithGroupMetadata(batch[len(batch)-1], member, nil); err != nil {
		return err
	}
	if p.transaction%abortEvery == 0 {
		return errOnPurpose
	}
	return p.producer.CommitTxn()
}
