package join

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// seesInSync waits until each partition of a topic has count replicas, all of them in the ISR.
func (n *node) seesInSync(topic string, count int) {
	n.w.Helper()
	client := kadm.NewClient(n.client())
	defer client.Close()
	n.w.until(fmt.Sprint(topic, " has ", count, " replicas"), func() error {
		if topic == image.OffsetsTopic {
			client.FindGroupCoordinators(n.w.Context(), "billing") // This creates the topic.
		}
		topics, err := client.ListTopicsWithInternal(n.w.Context(), topic)
		if len(topics[topic].Partitions) == 0 {
			return fmt.Errorf("no partitions (%v)", err)
		}
		for _, p := range topics[topic].Partitions {
			if len(p.Replicas) != count || len(p.ISR) != count {
				return fmt.Errorf("got %+v", p)
			}
		}
		return nil
	})
}

// createsWith creates a topic with a replication factor of its own.
func (n *node) createsWith(topic string, factor int16) {
	n.w.Helper()
	client := kadm.NewClient(n.client())
	defer client.Close()
	if _, err := client.CreateTopic(n.w.Context(), 1, factor, nil, topic); err != nil {
		n.w.Fatal(err)
	}
}

func TestGrowthReplicatesTheOffsets(t *testing.T) {
	inWorld(t, func(w *world) {
		all := []*node{w.first(), w.node(2, "node-1"), w.node(3, "node-1")}
		for _, n := range all {
			n.Groups.OffsetsPartitions = 20 // These are more than may move at once.
		}
		serve(all[0])
		all[0].createsWith("orders", 1)
		all[0].seesInSync(image.OffsetsTopic, 1)
		serve(all...)
		all[0].seesInSync(image.OffsetsTopic, 3)
		all[0].sees(3)
		if status, err := all[0].status(); err != nil || status.FewReplicas != 1 {
			w.Errorf("%d partitions have few replicas (%v), want that of orders", status.FewReplicas, err)
		}
	})
}

func TestTopicsThatTookTheDefaultFactorGrow(t *testing.T) {
	inWorld(t, func(w *world) {
		first := w.first()
		serve(first)
		first.creates("default", 1, "1")
		first.createsWith("chosen", 1)
		client := kadm.NewClient(first.client())
		replaced, err := client.AlterTopicConfigsState(w.Context(), nil, "default") // It replaces all configs.
		if client.Close(); err != nil || replaced[0].Err != nil {
			w.Fatal(replaced, err)
		}
		serve(first, w.node(2, "node-1"), w.node(3, "node-1"))
		first.seesInSync("default", 3)
		first.seesInSync("chosen", 1)
		first.sees(3)
	})
}

func TestGrowthOnRequestOutlivesTheController(t *testing.T) {
	inWorld(t, func(w *world) {
		first, second := w.first(), w.node(2, "node-1")
		serve(first)
		first.change("automatic-moves", admin.AutomaticMoves{On: new(false)})
		first.creates("orders", 1, "1")
		first.createsWith("scratch", 1)
		first.seesInSync(image.OffsetsTopic, 1)
		serve(second)
		w.until("the status names the offsets", func() error {
			status, err := second.status()
			if !strings.Contains(fmt.Sprint(status.Problems), "__consumer_offsets lack replicas") {
				return fmt.Errorf("problems %q (%v)", status.Problems, err)
			}
			return nil
		})
		second.change("add-replicas", admin.AddReplicas{Topics: []string{"orders", image.OffsetsTopic}})
		stop(first)
		serve(first, w.node(3, "node-1"))
		second.seesInSync("orders", 3)
		second.seesInSync(image.OffsetsTopic, 3)
		second.seesInSync("scratch", 1)
		second.sees(3)
	})
}

func TestGrowthDoesNotBlockTwoReplicas(t *testing.T) {
	for _, way := range []string{"join", "peers"} {
		t.Run(way, func(t *testing.T) {
			inWorld(t, func(w *world) {
				all := []*node{w.first(), w.node(2, "node-1"), w.node(3, "node-1")}
				serve(all[:2]...)
				all[0].createsWith("pair", 2)
				serve(all...)
				all[0].sees(3)
				if way == "peers" {
					restartWithPeers(all)
				}
				time.Sleep(10 * time.Second) // The witness gets its vote, in virtual time.
				all[0].seesInSync("pair", 2)
				stop(all[1])
				client := all[0].client()
				defer client.Close()
				ctx, cancel := context.WithTimeout(w.Context(), patience)
				defer cancel()
				written := make(chan error, 1)
				client.Produce(ctx, &kgo.Record{Topic: "pair"}, func(_ *kgo.Record, err error) { written <- err })
				select {
				case err := <-written:
					if err != nil {
						w.Error(err)
					}
				case <-ctx.Done():
					w.Error("the remaining replica takes no record")
				}
			})
		})
	}
}

func restartWithPeers(all []*node) {
	stop(all...)
	for _, n := range all {
		n.Join = ""
		for _, peer := range all {
			n.Peers = append(n.Peers, config.Peer{ID: peer.NodeID, Kafka: peer.Hostname, Raft: peer.Hostname})
		}
	}
	serve(all...)
}
