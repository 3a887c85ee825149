package globals

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/eventstore"
	"github.com/chronik-go/chronik/actors/memnet"
	_ "github.com/chronik-go/chronik/chroniktest" // with it, the program has all supported packages
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// hostArgument, followed by a directory for data, makes the test binary run as the host program.
const hostArgument = "host"

// patience bounds each step, and is reached only if the test fails.
const patience = 3 * time.Minute

// stages is what the host program prints.
type stages struct{ Imported, ImportedAtRest, Running, Stopped Snapshot }

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == hostArgument {
		must(json.NewEncoder(os.Stdout).Encode(runHost(os.Args[2])))
		return
	}
	m.Run()
}

func runHost(dir string) stages {
	s := stages{Imported: Take(), ImportedAtRest: TakeAtRest()}
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	}))
	nodes := spawnCluster(system, dir)
	stopClients := runClients(system, nodes[0])
	s.Running = Take()
	stopClients()
	for _, node := range nodes {
		ask[broker.Stopped](system, node, broker.Stop{Within: -1})
	}
	system.Shutdown()
	for deadline := time.Now().Add(patience / 6); ; time.Sleep(50 * time.Millisecond) {
		s.Stopped = TakeAtRest()
		if len(differences(s.ImportedAtRest, s.Stopped)) == 0 || time.Now().After(deadline) {
			return s
		}
	}
}

// spawnCluster starts three nodes with real directories and all listeners, on a network in memory.
func spawnCluster(system *actor.ActorSystem, dir string) (nodes []*actor.PID) {
	network := memnet.New()
	for id := int32(1); id <= 3; id++ {
		c, host := testcluster.Settings(id, 3), fmt.Sprint("node-", id)
		c.DataDir, c.Bind.Metrics, c.Registry.Bind = filepath.Join(dir, host), host+":8080", host+":8081"
		c.Groups.OffsetsPartitions, c.Transactions.StatePartitions = 1, 1
		nodes = append(nodes, system.Root.Spawn(broker.Props(c, broker.WithNetwork(network.Host(host)),
			broker.WithTopic("orders", 1), broker.WithConsole(), broker.WithSlog(system.Logger()))))
	}
	for _, node := range nodes {
		must(ask[broker.Ready](system, node, broker.Await{}).Err)
	}
	return nodes
}

// runClients returns when a group and a pool of workers have received a record, and an event store is open.
func runClients(system *actor.ActorSystem, kafka *actor.PID) (stop func()) {
	must(ask[broker.Sent](system, kafka, broker.Send{Topic: "orders", Value: []byte("tea")}).Err)
	batch, job := actor.NewFuture(system, patience), actor.NewFuture(system, patience)
	consumer := actor.PropsFromFunc(func(c actor.Context) {
		switch m := c.Message().(type) {
		case broker.Batch:
			c.Respond(m.Done())
			c.Send(batch.PID(), true)
		case broker.Job:
			c.Respond(m.Done())
			c.Send(job.PID(), true)
		}
	})
	topics := []string{"orders"}
	group := system.Root.Spawn(broker.Group(kafka, broker.GroupOptions{
		Name: "billing", Topics: topics, Child: func(broker.Partition) *actor.Props { return consumer },
	}))
	workers := system.Root.Spawn(broker.Workers(kafka, broker.WorkerOptions{Name: "mail", Topics: topics, Worker: consumer}))
	client, err := broker.Client(system, kafka)
	must(err)
	store, err := eventstore.Open(context.Background(), client, eventstore.Options{Partitions: 1})
	must(err)
	must(batch.Wait())
	must(job.Wait())
	return func() {
		store.Close()
		client.Close()
		ask[broker.Stopped](system, group, broker.Stop{})
		ask[broker.Stopped](system, workers, broker.Stop{})
	}
}

func ask[R any](system *actor.ActorSystem, to *actor.PID, message any) R {
	reply, err := system.Root.RequestFuture(to, message, patience).Result()
	must(err)
	return reply.(R)
}

func must(err error) {
	if err != nil {
		log.Panic(err)
	}
}
