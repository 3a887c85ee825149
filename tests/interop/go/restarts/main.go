package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
)

// roles has the programs by library and role. Each one runs until its context ends.
var roles = map[string]map[string]func(context.Context, *client) error{
	"franz":   {"producer": franzProduce, "consumer": franzConsume, "processor": franzProcess},
	"sarama":  {"producer": saramaProduce, "consumer": saramaConsume, "processor": saramaProcess},
	"kafkago": {"producer": kafkagoProduce, "consumer": kafkagoConsume},
}

func main() {
	library, seeds := roles[os.Args[1]], strings.Split(os.Args[2], ",")
	stops := map[string]context.CancelFunc{}
	for commands := bufio.NewScanner(os.Stdin); commands.Scan(); {
		if name, found := strings.CutPrefix(commands.Text(), "stop "); found {
			stops[name]()
			continue
		}
		var role string
		c := &client{seeds: seeds}
		_, err := fmt.Sscan(commands.Text(), &role, &c.name, &c.protocol, &c.rack, &c.source, &c.sink)
		if err != nil {
			log.Fatalf("read the command %q: %v", commands.Text(), err)
		}
		c.log = log.New(os.Stderr, c.name+" ", 0)
		ctx, stop := context.WithCancel(context.Background())
		stops[c.name] = stop
		go func() {
			if err := library[role](ctx, c); err != nil {
				c.report("failed", err)
				return
			}
			c.report("closed")
		}()
	}
}
