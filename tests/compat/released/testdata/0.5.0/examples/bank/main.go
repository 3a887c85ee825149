package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/cluster/identitylookup/disthash"
	"github.com/asynkron/protoactor-go/remote"
	"github.com/twmb/franz-go/pkg/kgo"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/eventstore"
)

const patience = 5 * time.Minute

var (
	id    = flag.Int("id", 1, "position of this process in -peers, from 1")
	peers = flag.String("peers", "", "HOST:PORT of all processes, with commas; empty for a single process")
	dir   = flag.String("dir", "bank-data", "data directory of this process")
)

// The program has no orderly shutdown, because a confirmed deposit needs none.
func main() {
	flag.Parse()
	bank, err := join()
	if err == nil {
		fmt.Println("ready")
		err = readDeposits(bank)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// join starts the node, opens the store in it, and starts the member of the cluster of grains.
func join() (*cluster.Cluster, error) {
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return log }))
	kafka := system.Root.Spawn(nodeProps(log))
	reply, err := system.Root.RequestFuture(kafka, broker.Await{}, patience).Result()
	if err == nil {
		err = reply.(broker.Ready).Err
	}
	if err != nil {
		return nil, fmt.Errorf("start the node: %w", err)
	}
	client, err := broker.Client(system, kafka)
	if err != nil {
		return nil, err
	}
	options := eventstore.Options{Topic: "accounts", Partitions: 3, SnapshotInterval: 10, Logger: log}
	store, err := eventstore.Open(context.Background(), client, options)
	if err != nil {
		return nil, err
	}
	announcements, err := broker.Client(system, kafka, kgo.ConsumeTopics("members"),
		kgo.MetadataMinAge(time.Second))
	if err != nil {
		return nil, err
	}
	provider := &members{client: announcements, key: fmt.Sprint(*id)}
	bank := cluster.New(system, cluster.Configure("bank", provider, disthash.New(),
		remote.Configure("127.0.0.1", 0), cluster.WithKinds(accounts(store))))
	bank.StartMember()
	return bank, nil
}

func nodeProps(log *slog.Logger) *actor.Props {
	settings := config.Default()
	settings.NodeID, settings.DataDir = int32(*id), *dir
	settings.Bind.Kafka, settings.Bind.Metrics = config.Off, config.Off
	settings.PeerSecret = os.Getenv("BANK_SECRET")
	for i, address := range strings.Fields(strings.ReplaceAll(*peers, ",", " ")) {
		settings.Peers = append(settings.Peers, config.Peer{ID: int32(i + 1), Raft: address})
		if i+1 == *id {
			settings.Bind.Raft = address
		}
	}
	return broker.Props(settings, broker.WithTopic("members", 1, "cleanup.policy=compact"), broker.WithSlog(log))
}

func readDeposits(bank *cluster.Cluster) error {
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		var receipt, account string
		var amount int32
		if _, err := fmt.Sscan(lines.Text(), &receipt, &account, &amount); err != nil {
			fmt.Fprintf(os.Stderr, "%q is not RECEIPT ACCOUNT AMOUNT: %v\n", lines.Text(), err)
			continue
		}
		balance, err := deposit(bank, receipt, account, amount)
		if err != nil {
			return fmt.Errorf("deposit %s may count or not, so enter it again: %w", receipt, err)
		}
		fmt.Printf("confirmed %s: %s has %d\n", receipt, account, balance)
	}
	return lines.Err()
}

// deposit repeats its request, because the grain's member may die before or after it has stored the event.
func deposit(bank *cluster.Cluster, receipt, account string, amount int32) (int64, error) {
	request := &deposits{Fields: map[string]*structpb.Value{receipt: structpb.NewNumberValue(float64(amount))}}
	for deadline := time.Now().Add(patience); ; time.Sleep(100 * time.Millisecond) {
		reply, err := bank.Request(account, "account", request, cluster.WithTimeout(2*time.Second))
		if balance, confirmed := reply.(*wrapperspb.Int64Value); confirmed {
			return balance.Value, nil
		}
		if time.Now().After(deadline) {
			return 0, fmt.Errorf("got the reply %v and the error %v", reply, err)
		}
	}
}
