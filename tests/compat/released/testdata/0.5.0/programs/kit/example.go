package kit_test

import (
	"context"
	"fmt"

	"github.com/chronik-go/chronik/actors/kit"
)

// This example spawns an actor and sends it a request from ordinary code.
func Example() {
	type greet struct {
		name    string
		replyTo kit.Address
	}
	system := kit.NewSystem(kit.SystemConfig{})
	defer system.Shutdown()
	greeter := system.Spawn("greeter", kit.Spec{New: func() kit.Actor {
		return kit.Func(func(c *kit.Context) {
			if m, ok := c.Message().(greet); ok {
				m.replyTo.Tell("hello, " + m.name)
			}
		})
	}})

	fmt.Println(kit.Ask[string](context.Background(), system, greeter, func(replyTo kit.Address) any {
		return greet{name: "world", replyTo: replyTo}
	}))
	// Output: hello, world <nil>
}
