package join

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/cmd/commands/offline/salvage"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

const landmark = "all from this record on is lost"

func (w *world) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// stores writes a record, and returns its offset.
func (n *node) stores(topic string, index int32, value string) int64 {
	n.w.Helper()
	client := n.Cluster.Client(n.w, kgo.SeedBrokers(n.Addr()), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.RecordDeliveryTimeout(patience), kgo.UnknownTopicRetries(-1))
	defer client.Close()
	record, err := client.ProduceSync(n.w.Context(), &kgo.Record{Topic: topic, Partition: index, Value: []byte(value)}).First()
	n.w.check(err)
	time.Sleep(time.Second)
	return record.Offset
}

// loseFromLandmark kills nodes, cuts their WALs before the landmark, and salvages them.
func loseFromLandmark(nodes ...*node) {
	const name = "/data/wal/0000000001.wal"
	for _, n := range nodes {
		n.w.check(n.Kill())
	}
	for _, n := range nodes {
		content, err := vfs.ReadFile(n.Disk, name, 1<<30)
		n.w.check(err)
		(&damage.Disk{Mem: n.Disk}).Apply(damage.Cut, name, int64(bytes.Index(content, []byte(landmark))), nil)
		_, err = salvage.Salvage(n.w.Context(), offline.SalvageOptions(n.w.Context(), n.Disk, n.Config))
		n.w.check(err)
	}
}

func TestANodeThatHasLostTheJoinOfOthersWaitsForThemAndKeepsItsRecords(t *testing.T) {
	inWorld(t, func(w *world) {
		one, two, three := w.first(), w.node(2, "node-1"), w.node(3, "node-1")
		serve(one)
		one.createsWith("alone", 1)
		one.stores("alone", 0, "kept")
		lost := one.stores("alone", 0, landmark)
		serve(one, two, three)
		one.sees(3)
		time.Sleep(10 * time.Second)
		one.creates("later", 3, "2")
		one.stores("later", 0, "on all nodes")
		stop(two, three)
		loseFromLandmark(one)
		one.start()
		if time.Sleep(30 * time.Second); one.Running() != nil {
			w.Fatal("the node serves as a cluster of its own")
		}
		serve(one, two, three)
		one.seesInSync("later", 3)
		one.hasProblem("alone-0 kept only the records on node 1")
		if next := one.stores("alone", 0, "new"); next <= lost {
			w.Errorf("offset %d is given out again", next)
		}
		reader := w.cluster.Client(w, kgo.SeedBrokers(one.Addr()), kgo.ConsumeTopics("alone"))
		if got := reader.PollFetches(w.Context()).Records(); len(got) == 0 || string(got[0].Value) != "kept" {
			w.Errorf("got %v, want the record from before the loss", got)
		}
		reader.Close()
	})
}

// A salvage that has forgotten the growth of a topic takes its replica for the only one.
func TestANodeThatHasLostTheGrowthOfATopicGetsItsRecordsFromTheOthers(t *testing.T) {
	for _, later := range [][]string{nil, {"on all nodes"}} {
		t.Run(fmt.Sprint(len(later)), func(t *testing.T) {
			inWorld(t, func(w *world) {
				one, two, three := w.first(), w.node(2, "node-1"), w.node(3, "node-1")
				serve(one)
				one.creates("grown", 1, "1")
				one.stores("grown", 0, "kept")
				one.stores("grown", 0, landmark)
				serve(one, two, three)
				one.seesInSync("grown", 3)
				for _, value := range later {
					one.stores("grown", 0, value)
				}
				stop(two, three)
				loseFromLandmark(one)
				serve(one, two, three)
				one.seesInSync("grown", 3)
				time.Sleep(time.Minute)
				one.stores("grown", 0, "new")
				want := slices.Concat([]string{"kept", landmark}, later, []string{"new"})
				for _, absent := range []*node{two, three, one} {
					one.seesInSync("grown", 3)
					stop(absent)
					if got := w.valuesOf("grown", one, two, three); !slices.Equal(got, want) {
						w.Errorf("without node %d: got %q, want %q", absent.NodeID, got, want)
					}
					serve(one, two, three)
				}
			})
		})
	}
}

// valuesOf returns the values that a consumer reads from a topic within a minute.
func (w *world) valuesOf(topic string, seeds ...*node) (values []string) {
	var addresses []string
	for _, n := range seeds {
		addresses = append(addresses, n.Addr())
	}
	reader := w.cluster.Client(w, kgo.SeedBrokers(addresses...), kgo.ConsumeTopics(topic))
	defer reader.Close()
	ctx, cancel := context.WithTimeout(w.Context(), time.Minute)
	defer cancel()
	for ctx.Err() == nil {
		reader.PollFetches(ctx).EachRecord(func(r *kgo.Record) { values = append(values, string(r.Value)) })
	}
	return values
}

func TestAnOlderRetentionDeletesNothingUntilTheLossIsAcknowledged(t *testing.T) {
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			inWorld(t, func(w *world) {
				all := []*node{w.first(), w.node(2, "node-1"), w.node(3, "node-1")}[:size]
				for _, n := range all {
					n.Log.RetentionCheckInterval = time.Second
				}
				serve(all...)
				all[0].sees(size)
				all[0].createsWith("orders", int16(size))
				client := all[0].client()
				defer client.Close()
				w.check(topics.Configure(w.Context(), client, "orders", "retention.ms", "30000"))
				all[0].stores("orders", 0, "kept")
				all[0].createsWith("marker", int16(size))
				all[0].stores("marker", 0, landmark)
				w.check(topics.Configure(w.Context(), client, "orders", "retention.ms", "-1"))
				time.Sleep(time.Minute)
				loseFromLandmark(all...)
				serve(all...)
				all[0].hasProblem("retention is suspended")
				startsAt := func(deleted bool) {
					time.Sleep(2 * time.Minute)
					starts, err := kadm.NewClient(client).ListStartOffsets(w.Context(), "orders")
					if got := starts["orders"][0]; err != nil || got.Err != nil || got.Offset > 0 != deleted {
						w.Fatalf("got the log start %+v (%v), want a deletion: %t", got, err, deleted)
					}
				}
				startsAt(false)
				status, err := all[0].status()
				w.check(err)
				all[0].change("acknowledge", admin.Acknowledge{Through: status.LastLoss()})
				startsAt(true)
			})
		})
	}
}

func (n *node) registers(schema string) (id int) {
	n.w.Helper()
	n.w.until("the registry takes "+schema, func() error {
		body := strings.NewReader(fmt.Sprintf(`{"schema": "\"%s\""}`, schema))
		request, _ := http.NewRequest(http.MethodPost, "http://"+n.Registry.Bind+"/subjects/"+schema+"/versions", body)
		request.Close = true
		request.Header.Set("Content-Type", "application/json")
		response, err := n.Cluster.HTTPClient().Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		var registered struct{ ID int }
		if err = json.NewDecoder(response.Body).Decode(&registered); registered.ID == 0 {
			return fmt.Errorf("%s (%v)", response.Status, err)
		}
		id = registered.ID
		return nil
	})
	return id
}

func TestWhatLostMetadataHasCreatedGivesOutNoOffsetOrSchemaIDAgain(t *testing.T) {
	inWorld(t, func(w *world) {
		all := []*node{w.first(), w.node(2, "node-1"), w.node(3, "node-1")}
		one := all[0]
		for _, n := range all {
			n.Registry.Bind = n.Hostname + ":8081"
		}
		serve(all...)
		one.sees(3)
		time.Sleep(10 * time.Second)
		one.creates("orders", 3, "2")
		one.creates("other", 3, "2")
		one.stores("other", 0, landmark)
		use := func(schema string) (offset int64, id int) {
			client := kadm.NewClient(one.client())
			defer client.Close()
			added, err := client.UpdatePartitions(w.Context(), 2, "orders")
			w.check(err)
			w.check(added.Error())
			return one.stores("orders", 1, schema), one.registers(schema)
		}
		if offset, id := use("string"); offset != 0 || id != 1 {
			w.Fatalf("got the offset %d and the id %d before any loss", offset, id)
		}
		loseFromLandmark(all...)
		serve(all...)
		if offset, id := use("long"); offset < partition.SkippedOffsets || id == 1 {
			w.Errorf("got the offset %d and the id %d after the loss", offset, id)
		}
		one.seesInSync("orders", 3)
	})
}
