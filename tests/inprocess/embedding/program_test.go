package embedding

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
)

func application(settings config.Config, bill func([]broker.Record), options ...broker.Option) *actor.Props {
	biller := actor.PropsFromFunc(func(c actor.Context) {
		if batch, ok := c.Message().(broker.Batch); ok {
			bill(batch.Records)
			c.Respond(batch.Done()) // commits, and asks for the next batch
		}
	})
	return actor.PropsFromFunc(func(c actor.Context) {
		switch m := c.Message().(type) {
		case *actor.Started:
			kafka := c.Spawn(broker.Props(settings, append(options, broker.WithTopic("orders", 6))...))
			c.Spawn(broker.Group(kafka, broker.GroupOptions{
				Name: "billing", Topics: []string{"orders"},
				Child: func(broker.Partition) *actor.Props { return biller },
			}))
			for n := range 200 {
				order := fmt.Appendf(nil, "order %d of node %d", n, settings.NodeID)
				c.Request(kafka, broker.Send{Topic: "orders", Key: order, Value: order})
			}
		case broker.Sent:
			if m.Err != nil {
				c.Logger().Error("cannot write an order", "error", m.Err)
			}
		}
	})
}
