package main

import (
	"fmt"
	"log"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
)

func main() {
	settings := config.Default()
	settings.DataDir = "billing-data"
	settings.Bind.Kafka, settings.Bind.Metrics = config.Off, config.Off

	root := actor.NewActorSystem().Root
	kafka := root.Spawn(broker.Props(settings, broker.WithTopic("orders", 6)))
	ask := func(message any) any {
		reply, err := root.RequestFuture(kafka, message, 5*time.Minute).Result()
		check(err)
		return reply
	}
	check(ask(broker.Await{}).(broker.Ready).Err)

	billed := make(chan string, 100)
	biller := actor.PropsFromFunc(func(c actor.Context) {
		if batch, ok := c.Message().(broker.Batch); ok {
			for _, order := range batch.Records {
				billed <- string(order.Value)
			}
			c.Respond(batch.Done()) // commits, and asks for the next batch
		}
	})
	root.Spawn(broker.Group(kafka, broker.GroupOptions{
		Name: "billing", Topics: []string{"orders"},
		Child: func(broker.Partition) *actor.Props { return biller },
	}))

	check(ask(broker.Send{Topic: "orders", Key: []byte("ann"), Value: []byte("tea")}).(broker.Sent).Err)
	fmt.Println("billed", <-billed)
	check(ask(broker.Stop{}).(broker.Stopped).Err)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
