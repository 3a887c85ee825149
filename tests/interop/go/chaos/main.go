package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
)

var (
	servers = strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")
	dir     = os.Getenv("CHAOS_DIR")
)

var programs = map[string]func(stopping context.Context) error{
	"sarama": copyWithSarama, "kafka-go": copyWithKafkaGo, "ignore-errors": signUpIgnoringErrors,
	"keep-state": sumKeepingState, "check-totals": checkTotals,
}

func main() {
	if len(os.Args) != 2 || programs[os.Args[1]] == nil {
		log.Fatal("give the name of a program")
	}
	stopping, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	err := programs[os.Args[1]](stopping)
	if stop(); err != nil {
		log.Fatal(err)
	}
}
