package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
)

var (
	id     = flag.Int("id", 1, "position of this process in -peers, from 1")
	peers  = flag.String("peers", "", "HOST:PORT of all processes, with commas; empty for a single process")
	dir    = flag.String("dir", "shop-data", "data directory of this process")
	remote = flag.String("remote", "", "HOST:PORT of a cluster to use instead of an embedded node")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	root := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return log
	})).Root
	kafka := root.Spawn(cluster(log))
	if err := await(root, kafka); err != nil {
		return err
	}
	for _, member := range []*actor.Props{billers(kafka), mailers(kafka)} {
		if err := await(root, root.Spawn(member)); err != nil {
			return err
		}
	}
	interrupted, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	fmt.Println("ready")
	go readOrders(root, root.Spawn(checkout(kafka)))
	<-interrupted.Done()

	reply, err := root.RequestFuture(kafka, broker.Stop{}, time.Minute).Result()
	if err != nil {
		return fmt.Errorf("stop: %w", err)
	}
	return reply.(broker.Stopped).Err
}

// cluster returns the actor through which all others reach their topics.
func cluster(log *slog.Logger) *actor.Props {
	if *remote != "" {
		return broker.Remote(broker.RemoteOptions{Seeds: []string{*remote}})
	}
	settings := config.Default()
	settings.NodeID, settings.DataDir = int32(*id), *dir
	settings.Bind.Kafka, settings.Bind.Metrics = config.Off, config.Off
	settings.PeerSecret = os.Getenv("SHOP_SECRET")
	for i, address := range strings.Fields(strings.ReplaceAll(*peers, ",", " ")) {
		settings.Peers = append(settings.Peers, config.Peer{ID: int32(i + 1), Raft: address})
		if i+1 == *id {
			settings.Bind.Raft = address
		}
	}
	return broker.Props(settings,
		broker.WithTopic("orders", 6), broker.WithTopic("invoices", 6), broker.WithSlog(log))
}

func await(root *actor.RootContext, who *actor.PID) error {
	reply, err := root.RequestFuture(who, broker.Await{}, 10*time.Minute).Result()
	if err != nil {
		return fmt.Errorf("start: %w", err)
	}
	return reply.(broker.Ready).Err
}

func readOrders(root *actor.RootContext, checkout *actor.PID) {
	lines := bufio.NewScanner(os.Stdin)
	for number := uint64(1); lines.Scan(); number++ {
		if words := strings.Fields(strings.TrimPrefix(lines.Text(), "\ufeff")); len(words) > 1 {
			root.Send(checkout, order{line: number, customer: words[0], item: strings.Join(words[1:], " ")})
		} else if len(words) == 1 {
			fmt.Fprintf(os.Stderr, "line %d is not CUSTOMER ITEM\n", number)
		}
	}
	if err := lines.Err(); err != nil {
		fmt.Fprintln(os.Stderr, "cannot read further orders:", err)
	}
}
