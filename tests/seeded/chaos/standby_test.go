package chaos

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

const mirrored, sourceAddress = "mirrored", "source:9092"

// startMirror makes the cluster the standby of a single node, and times the copying and the status.
func (s *scenario) startMirror() {
	source := (&testcluster.Cluster{Network: s.world.nodes[0].Cluster.Network}).Add(testcluster.Settings(1, 1))
	source.Network, source.Config.Bind.Kafka = s.world.network, sourceAddress
	s.t.Cleanup(func() {
		if err := source.Kill(); err != nil {
			s.t.Error(err)
		}
	})
	if err := source.Start(); err != nil {
		s.t.Fatal(err)
	}
	creator := s.world.client(kgo.SeedBrokers(sourceAddress))
	defer creator.Close()
	if err := createTopicOf(s.load.ctx, creator, mirrored, partitions, "delete"); err != nil {
		s.t.Fatal(err)
	}
	request := api.Add{Mirror: image.Mirror{Name: "standby", Seeds: []string{sourceAddress}}}
	plan, err := s.world.nodes[0].mirrorClient().AddMirror(s.load.ctx, request)
	if err != nil || len(plan.Refusals) > 0 {
		s.t.Fatal(err, plan.Refusals)
	}
	for partition := range int32(partitions) {
		s.startCopying(partition)
	}
	for _, n := range s.world.nodes {
		client := n.mirrorClient()
		s.repeat(s.newOperation("mirror status on node %d", n.id), requestsPace, func() error {
			status, err := client.Mirrors(s.load.ctx, request.Name)
			if err != nil {
				return err
			}
			isOld := func(part api.Part) bool { return part.Off == "" && (part.Age == nil || *part.Age > 5) }
			if m := status.Mirrors[0]; m.State != api.Current || slices.ContainsFunc(m.Parts, isOld) {
				return fmt.Errorf("the mirror is %s, with the problems %q, or a part is old", m.State, m.Problems)
			}
			return nil
		})
	}
}

// mirrorClient reaches the node over the network in memory, on which the key may travel without TLS.
func (n *node) mirrorClient() *nodeapi.Client {
	client := nodeapi.At("http://127.0.0.1", adminKey, nil)
	client.DialEachRequest(func(ctx context.Context, network, _ string) (net.Conn, error) {
		return n.world.network.DialContext(ctx, network, n.Config.Bind.Metrics)
	})
	return client
}

// startCopying writes a record at the source in each step, and reads it here. Its value is its offset.
func (s *scenario) startCopying(partition int32) {
	l, o := s.load, s.newOperation("mirror %s-%d", mirrored, partition)
	producer := s.clientFor(o, kgo.SeedBrokers(sourceAddress), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	consumer := s.clientFor(o, kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{mirrored: {partition: kgo.NewOffset().At(0)}}))
	var written, read int64
	s.repeat(o, time.Second, func() error {
		record := &kgo.Record{Topic: mirrored, Partition: partition, Value: strconv.AppendInt(nil, written, 10)}
		if err := producer.ProduceSync(l.ctx, record).FirstErr(); err != nil {
			return err
		}
		for written++; read < written; {
			fetches := l.poll(l.ctx, consumer)
			fetches.EachRecord(func(r *kgo.Record) {
				if r.Offset != read || string(r.Value) != strconv.FormatInt(read, 10) {
					l.ledger.violation("%s: got %s at offset %d, want offset %d", o.name, r.Value, r.Offset, read)
				}
				read = r.Offset + 1
			})
			if err := fetches.Err(); err != nil {
				return err
			}
		}
		return nil
	})
}
