package shares

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/shares/history"
	"github.com/chronik-go/chronik/tests/harness/wire"
)

// server is the path of the binary under test.
var server string

func TestMain(m *testing.M) { os.Exit(node.Main(&server, m.Run)) }

const (
	topic, group = "work", "workers"
	places       = 4
	crew         = 6
	lock         = 15 * time.Second // the least that a group can have
	limit        = 10
	// strikes is how many faults a test causes, and recordsBetween how many records are written before each.
	strikes, recordsBetween = 16, 400
)

// strike breaks something about the leader of a partition for a moment.
type strike func(t *testing.T, c *lab.Cluster, leader int32, random *rand.Rand)

// TestConsumersShareRecordsUnderKills: whoever dies, consumers or leaders, each record that was written is
// delivered until it is finished, to one consumer at a time, in order, and never again after that.
func TestConsumersShareRecordsUnderKills(t *testing.T) {
	t.Parallel()
	shareUnder(t, nil, func(t *testing.T, c *lab.Cluster, leader int32, random *rand.Rand) {
		c.Node(leader).Kill()
		pause(t, random)
		c.Node(leader).Start()
	})
}

// TestConsumersShareRecordsOverBrokenLinks: the same if leaders cannot be heard, or hear nothing: by the other
// nodes, by the consumers, or by anybody.
func TestConsumersShareRecordsOverBrokenLinks(t *testing.T) {
	t.Parallel()
	network, err := wire.New(3)
	if err != nil {
		t.Skipf("no network namespaces here: %v (it takes root and /dev/net/tun)", err)
	}
	t.Cleanup(network.Close)
	shareUnder(t, network, func(t *testing.T, _ *lab.Cluster, leader int32, random *rand.Rand) {
		const clients = 0
		way, whom := random.IntN(3), random.IntN(3)
		for other := range int32(4) {
			if other == leader || whom == 1 && other == clients || whom == 2 && other != clients {
				continue
			}
			network.Set(other, leader, wire.Fault{Cut: way != 1})
			network.Set(leader, other, wire.Fault{Cut: way != 2})
		}
		pause(t, random)
		network.Heal()
	})
}

// TestConsumersShareRecordsWhileActorsCrash: the same if the actors that serve consumers panic, one kind after the
// other: before, in the middle of or after any message.
func TestConsumersShareRecordsWhileActorsCrash(t *testing.T) {
	t.Parallel()
	kinds := []string{
		"shares/share-*", "listener-*/conn-*/share-*", "shares", "raft/group-" + topic + "-*/applier",
		"groups/coordinator-*/consumers-*",
	}
	turn := 0
	shareUnder(t, nil, func(t *testing.T, c *lab.Cluster, _ int32, random *rand.Rand) {
		point := []kit.Point{kit.Before, kit.Middle, kit.After}[random.IntN(3)]
		crash(t, c, admin.Fault{Path: "broker/" + kinds[turn%len(kinds)], Point: string(point)})
		turn++
		pause(t, random)
	})
}

// crash arms a fault on all nodes, until it has struck on one of them.
func crash(t *testing.T, c *lab.Cluster, fault admin.Fault) {
	t.Helper()
	each := func(call func(*lab.Node) error) {
		for _, n := range c.Nodes {
			if err := call(n); err != nil {
				t.Fatal(err)
			}
		}
	}
	each(func(n *lab.Node) error { return n.Fault(t.Context(), fault) })
	c.Until(lab.Patience, "a crash of "+fault.Path, func(ctx context.Context) error {
		for _, n := range c.Nodes {
			if count, err := n.Strikes(ctx); err != nil || count > 0 {
				return err
			}
		}
		return errors.New("there has been none")
	})
	each(func(n *lab.Node) error { return n.EndFaults(t.Context()) })
}

func pause(t *testing.T, random *rand.Rand) {
	lab.Pass(t.Context(), time.Duration(random.IntN(1000))*time.Millisecond)
}

// shareUnder has consumers share records while leaders are struck, and checks what they have seen.
func shareUnder(t *testing.T, network *wire.Network, strike strike) {
	t.Helper()
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	c := lab.New(t, lab.Options{
		Binary: server, Nodes: 3, Lines: []string{"injected fault"}, Network: network,
		Env: []string{
			"CHRONIK_STORAGE_RESERVE_BYTES=0", "CHRONIK_GROUPS_OFFSETS_PARTITIONS=5",
			"CHRONIK_ADMIN_FAULTS=true", "CHRONIK_ADMIN_API_KEY=" + lab.APIKey,
		},
	})
	c.StartAll()
	c.Create(topic, places, 3)
	c.AwaitInSync(lab.Patience, topic)
	configure(t, c)
	b := newRecorder()
	b.Lock, b.Limit = lock, limit

	var calm, done, full atomic.Bool
	var writing, working sync.WaitGroup
	writing.Go(func() { write(t, c, b, &full) })
	for i := range crew {
		own := rand.New(rand.NewPCG(random.Uint64(), 0))
		working.Go(func() {
			for incarnation := 0; ; incarnation++ {
				w := &consumer{t: t, c: c, recorder: b, random: own, calm: &calm, done: &done}
				w.name = fmt.Sprintf("%d.%d", i, incarnation)
				if w.work() {
					return
				}
			}
		})
	}
	t.Cleanup(func() {
		full.Store(true)
		done.Store(true)
		writing.Wait()
		working.Wait()
	})
	struck := disturb(t, c, b, random, strike)
	full.Store(true)
	writing.Wait()
	calm.Store(true)
	c.Until(lab.Patience, "all records are finished", func(context.Context) error {
		if left := b.left(); left > 0 {
			return fmt.Errorf("%d are not", left)
		}
		return nil
	})
	done.Store(true)
	working.Wait()
	noteElections(t, c, b)
	for _, anomaly := range history.Check(&b.History) {
		t.Error(anomaly)
	}
	t.Logf("%d records, %d deliveries, %d faults, %d strikes",
		len(b.Written), len(b.Deliveries), len(b.Faults), struck)
	if len(b.Deliveries) < len(b.Written) {
		t.Error("there were fewer deliveries than records")
	}
}

// noteElections adds the changes of leaders that no strike has caused: a partition goes back to its preferred
// leader some seconds after one, and on a busy machine a node may seem silent. The span of a change reaches
// back to the time that the node wrote into its log, because a slow machine reads the line late.
func noteElections(t *testing.T, c *lab.Cluster, b *recorder) {
	t.Helper()
	for index := range places {
		for _, election := range c.Elections(fmt.Sprintf("%s-%d", topic, index)) {
			var logged struct{ Time time.Time }
			if err := json.Unmarshal([]byte(election.Line), &logged); err != nil {
				t.Fatal(err)
			}
			at := election.At.Sub(b.begun)
			b.fault("", history.Span{From: min(at-time.Second, logged.Time.Sub(b.begun)), To: at + time.Second})
		}
	}
}

// configure has the group begin at the first record.
func configure(t *testing.T, c *lab.Cluster) {
	t.Helper()
	r := kmsg.NewPtrIncrementalAlterConfigsRequest()
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeGroupConfig, group
	for name, value := range map[string]string{
		"share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": fmt.Sprint(lock.Milliseconds()),
		"share.delivery.count.limit": fmt.Sprint(limit),
	} {
		config := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		config.Name, config.Value = name, &value
		resource.Configs = append(resource.Configs, config)
	}
	r.Resources = append(r.Resources, resource)
	c.Until(lab.Patience, "settings of the group", func(ctx context.Context) error {
		answer, err := c.Node(1).Ask(ctx, r)
		if err != nil {
			return err
		}
		if one := answer.(*kmsg.IncrementalAlterConfigsResponse).Resources[0]; one.ErrorCode != 0 {
			return fmt.Errorf("error code %d", one.ErrorCode)
		}
		return nil
	})
}

// write adds some records every now and then, until it is enough.
func write(t *testing.T, c *lab.Cluster, b *recorder, full *atomic.Bool) {
	client, err := kgo.NewClient(append(c.Impatient(c.Seeds()[0]), kgo.SeedBrokers(c.Seeds()...),
		kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))...)
	if err != nil {
		t.Error(err)
		return
	}
	defer client.Close()
	for !full.Load() && !t.Failed() {
		records := make([]*kgo.Record, 20)
		for i := range records {
			records[i] = kgo.StringRecord("do it")
		}
		begun := b.now()
		ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
		results := client.ProduceSync(ctx, records...)
		cancel()
		var written []history.Record
		for _, one := range results {
			if one.Err == nil {
				written = append(written, recordOf(one.Record))
			}
		}
		b.write(written, history.Span{From: begun, To: b.now()})
		lab.Pass(t.Context(), 100*time.Millisecond)
	}
}

// disturb strikes leaders of partitions, one after the other, and returns how often.
func disturb(t *testing.T, c *lab.Cluster, b *recorder, random *rand.Rand, strike strike) (struck int) {
	t.Helper()
	for range lab.Rounds(t, strikes) {
		want := b.written() + recordsBetween
		c.Until(lab.Patience, "records are written between two strikes", func(context.Context) error {
			if missing := want - b.written(); missing > 0 {
				return fmt.Errorf("%d are missing", missing)
			}
			return nil
		})
		victim := c.AwaitInSync(lab.Patience, topic)[topic][random.IntN(places)].Leader
		begun := b.now()
		strike(t, c, victim, random)
		c.AwaitInSync(lab.Patience, topic)
		b.fault("", history.Span{From: begun, To: b.now()})
		struck++
	}
	return struck
}
