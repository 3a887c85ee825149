package main

import (
	"bytes"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
)

// order is one line of the standard input.
type order struct {
	line           uint64
	customer, item string
}

// checkout stores orders. The customer is the key, so the orders of one customer stay in order.
func checkout(kafka *actor.PID) *actor.Props {
	return actor.PropsFromFunc(func(c actor.Context) {
		switch m := c.Message().(type) {
		case order:
			c.Request(kafka, broker.Send{
				Topic: "orders", Key: []byte(m.customer), Value: []byte(m.item), Token: m.line,
			})
		case broker.Sent:
			if m.Err != nil {
				c.Logger().Error("the order has failed", "line", m.Token, "error", m.Err)
			}
		}
	})
}

// billers write exactly one invoice for each order.
func billers(kafka *actor.PID) *actor.Props {
	return broker.Group(kafka, broker.GroupOptions{
		Name: "billing", Topics: []string{"orders"}, ExactlyOnce: true,
		Child: func(broker.Partition) *actor.Props { return actor.PropsFromFunc(bill) },
	})
}

func bill(c actor.Context) {
	if batch, ok := c.Message().(broker.Batch); ok {
		var invoices []broker.Send
		for _, order := range batch.Records {
			invoices = append(invoices, broker.Send{Topic: "invoices", Key: order.Key, Value: order.Value})
		}
		c.Respond(batch.Done(invoices...))
	}
}

// mailers send each invoice at least once.
func mailers(kafka *actor.PID) *actor.Props {
	return broker.Workers(kafka, broker.WorkerOptions{
		Name: "mail", Topics: []string{"invoices"}, Count: 4, Worker: actor.PropsFromFunc(mail),
		DeadLetterTopic: "dlq.invoices",
	})
}

func mail(c actor.Context) {
	if job, ok := c.Message().(broker.Job); ok {
		invoice := job.Record
		if !bytes.ContainsRune(invoice.Key, '@') {
			c.Respond(job.Reject(fmt.Errorf("customer %s has no mail address", invoice.Key)))
			return
		}
		fmt.Printf("mailed %d/%d to %s for %s\n", job.Partition.Index, invoice.Offset, invoice.Key, invoice.Value)
		c.Respond(job.Done())
	}
}
