package answers

import (
	"context"
	"fmt"
	"net"
	"sync"
	"testing"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

// chronik are nodes of this process, without disks and ports. They live in virtual time.
type chronik struct {
	t       *testing.T
	network *memnet.Network
	disks   []vfs.FS
	running []*broker.Running
	options []config.Config
}

func address(node int) string { return fmt.Sprintf("node-%d:9092", node) }

func startChronik(t *testing.T, c cluster) *chronik {
	ns := &chronik{t: t, network: memnet.New(), running: make([]*broker.Running, c.Nodes)}
	var peers []config.Peer
	for id := 1; c.Nodes > 1 && id <= c.Nodes; id++ {
		peers = append(peers, config.Peer{ID: int32(id), Kafka: address(id), Raft: fmt.Sprintf("node-%d:5001", id)})
	}
	for id := 1; id <= c.Nodes; id++ {
		settings := config.Default()
		settings.NodeID, settings.Peers, settings.DataDir = int32(id), peers, "data"
		settings.Bind.Kafka, settings.Advertise.Kafka, settings.Bind.Metrics = address(id), address(id), config.Off
		settings.Storage.ReserveBytes, settings.Storage.WALFileBytes = 0, 4<<20
		settings.Access = config.Access{ACLs: c.ACLs, SuperUsers: c.SuperUsers, OpenUnruled: c.Open}
		ns.options, ns.disks = append(ns.options, settings), append(ns.disks, vfs.NewMem())
	}
	var starts sync.WaitGroup
	for id := range c.Nodes {
		starts.Go(func() {
			if err := ns.start(int32(id + 1)); err != nil {
				t.Errorf("node %d: %v", id+1, err)
			}
		})
	}
	starts.Wait()
	return ns
}

func (ns *chronik) start(node int32) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	ns.running[node-1], err = broker.Start(ctx, broker.Options{
		Config: ns.options[node-1], Network: ns.network, FS: ns.disks[node-1], Log: zerolog.Nop(),
	})
	return err
}

func (ns *chronik) stop(node int32) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	running := ns.running[node-1]
	ns.running[node-1] = nil
	return running.Stop(ctx)
}

func (ns *chronik) dial(node int32) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	return ns.network.DialContext(ctx, "tcp", address(int(node)))
}

func (ns *chronik) end() {
	var stops sync.WaitGroup
	for i, running := range ns.running {
		if running != nil {
			stops.Go(func() {
				if err := ns.stop(int32(i + 1)); err != nil {
					ns.t.Errorf("node %d: %v", i+1, err)
				}
			})
		}
	}
	stops.Wait()
}
