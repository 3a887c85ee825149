package main

import (
	"context"
	"errors"
	"os"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func franzOptions(c *client) []kgo.Opt {
	return []kgo.Opt{
		kgo.SeedBrokers(c.seeds...), kgo.ClientID(c.name), kgo.Rack(c.rack),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, c.log.Prefix)),
		kgo.DefaultProduceTopic(c.sink), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.RetryTimeout(patience), kgo.RequestRetries(retries),
		kgo.MetadataMinAge(time.Second), kgo.FetchMaxWait(time.Second), // The defaults add 5 s to each restart.
		// A kill can close a connection before its first response, which franz-go takes for a missing login.
		kgo.AlwaysRetryEOF(),
	}
}

func franzGroupOptions(c *client) []kgo.Opt {
	options := append(franzOptions(c), kgo.ConsumerGroup(c.name), kgo.ConsumeTopics(c.source),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.SessionTimeout(sessionTimeout))
	if c.protocol == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	}
	return options
}

func franzProduce(ctx context.Context, c *client) error {
	producer, err := kgo.NewClient(franzOptions(c)...)
	if err != nil {
		return err
	}
	defer producer.Close()
	delivered := func(r *kgo.Record, err error) {
		if err != nil {
			c.report("failed", err)
			return
		}
		c.report("acked", r.Partition, r.Offset, string(r.Value))
	}
	err = c.produce(ctx, func(partition int32, value []byte) error {
		producer.Produce(context.Background(), &kgo.Record{Partition: partition, Value: value}, delivered)
		return nil
	})
	return errors.Join(err, producer.Flush(context.Background()))
}

func franzConsume(ctx context.Context, c *client) error {
	consumer, err := kgo.NewClient(franzGroupOptions(c)...)
	if err != nil {
		return err
	}
	defer consumer.Close()
	for ctx.Err() == nil {
		franzPoll(ctx, c, consumer)
	}
	return nil
}

func franzPoll(ctx context.Context, c *client, consumer *kgo.Client) []*kgo.Record {
	fetches := consumer.PollFetches(ctx)
	fetches.EachError(func(_ string, _ int32, err error) {
		switch {
		case errors.Is(err, context.Canceled):
		case errors.As(err, new(*kgo.ErrGroupSession)): // The library joins the group again.
			c.log.Print(err)
		default:
			c.report("failed", err)
		}
	})
	fetches.EachRecord(func(r *kgo.Record) { c.report("read", r.Partition, r.Offset, string(r.Value)) })
	return fetches.Records()
}

func franzProcess(ctx context.Context, c *client) error {
	session, err := kgo.NewGroupTransactSession(
		append(franzGroupOptions(c), kgo.TransactionalID(c.name), kgo.TransactionTimeout(patience))...)
	if err != nil {
		return err
	}
	defer session.Close()
	for transaction := 1; ctx.Err() == nil; {
		records := franzPoll(ctx, c, session.Client())
		if len(records) == 0 {
			continue
		}
		if err := franzTransact(c, session, transaction, records); err != nil {
			return err
		}
		transaction++
	}
	return nil
}

func franzTransact(c *client, session *kgo.GroupTransactSession, transaction int, input []*kgo.Record) error {
	if err := session.Begin(); err != nil {
		return err
	}
	var output []*kgo.Record
	for _, r := range input {
		output = append(output, &kgo.Record{Partition: r.Partition, Value: c.output(transaction, r.Value)})
	}
	end := kgo.TransactionEndTry(transaction%abortEvery != 0)
	if err := session.ProduceSync(context.Background(), output...).FirstErr(); err != nil {
		c.log.Print(err)
		end = kgo.TryAbort
	}
	time.Sleep(work)
	switch committed, err := session.End(context.Background(), end); {
	case errors.Is(err, syscall.ECONNREFUSED):
		// The library gives up its search for a coordinator when it draws the same dead broker twice in a row,
		// which no broker can prevent. It has then aborted the transaction; otherwise the next one fails.
		c.log.Print(err)
		c.report("aborted", transaction)
	case err != nil:
		return err
	case committed:
		c.report("committed", transaction)
	default:
		c.report("aborted", transaction)
	}
	return nil
}
