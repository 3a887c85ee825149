package memnet_test

import (
	"context"
	"fmt"

	"github.com/chronik-go/chronik/actors/memnet"
)

func Example() {
	ctx, network := context.Background(), memnet.New()
	listener, err := network.Listen(ctx, "tcp", "broker-1:9092")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer listener.Close()
	conn, err := network.DialContext(ctx, "tcp", "broker-1:9092")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer conn.Close()
	fmt.Println(conn.RemoteAddr())
	// Output: broker-1:9092
}
