package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

// firstWrite makes a topic with three replicas and writes to it with acks=all, both through one node that may
// not even be up yet. It returns when the write was acknowledged.
func firstWrite(ctx context.Context, c *lab.Cluster, n *lab.Node) (time.Time, error) {
	name := fmt.Sprintf("first-%d", n.ID)
	if err := lab.Poll(ctx, lab.Patience, func(ctx context.Context) error { return createThrough(ctx, n, name) }); err != nil {
		return time.Time{}, err
	}
	client, err := kgo.NewClient(append(c.Impatient(n.Kafka), kgo.ProducerLinger(0), kgo.UnknownTopicRetries(-1))...)
	if err != nil {
		return time.Time{}, err
	}
	defer client.Close()
	err = client.ProduceSync(ctx, &kgo.Record{Topic: name, Value: []byte("first")}).FirstErr()
	return time.Now(), err
}

// createThrough asks one node for a topic, whoever the controller is.
func createThrough(ctx context.Context, n *lab.Node, name string) error {
	one := kmsg.NewCreateTopicsRequestTopic()
	one.Topic, one.NumPartitions, one.ReplicationFactor = name, 1, 3
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics, request.TimeoutMillis = append(request.Topics, one), 5_000
	answer, err := n.Ask(ctx, request)
	if err != nil {
		return err
	}
	err = kerr.ErrorForCode(answer.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
	if err == kerr.TopicAlreadyExists { // asked for before, and the answer was lost
		return nil
	}
	return err
}

// firstWrites writes through every node at once and returns how long the slowest took.
func firstWrites(t *testing.T, c *lab.Cluster, begun time.Time) time.Duration {
	t.Helper()
	type result struct {
		at  time.Time
		err error
	}
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	results := make(chan result)
	for _, n := range c.Members() {
		go func() {
			at, err := firstWrite(ctx, c, n)
			if err != nil {
				err = fmt.Errorf("through node %d: %w", n.ID, err)
			}
			results <- result{at, err}
		}()
	}
	slowest := time.Duration(0)
	for range c.Members() {
		r := <-results
		if r.err != nil {
			t.Error(r.err)
		}
		slowest = max(slowest, r.at.Sub(begun))
	}
	return slowest
}

func TestThreeNodesStartedTogether(t *testing.T) {
	parallel(t)
	var took []time.Duration
	starts(t, "together", form(3, 20), func(c *lab.Cluster) {
		begun := time.Now()
		for _, n := range c.Members() {
			n.Launch()
		}
		took = append(took, firstWrites(t, c, begun))
	})
	timeRow(t, "three nodes started together, to the first acks=all write on 3 replicas through the slowest node",
		1500*time.Millisecond, took...)
}

// starts founds so many clusters with the given function. Each must elect its metadata leader in one
// election.
func starts(t *testing.T, how string, count int, start func(c *lab.Cluster)) {
	t.Helper()
	var elections []error
	for range count {
		elections = append(elections, withoutElections(t, func() error {
			c := newCluster(t, lab.Options{})
			defer c.End()
			start(c)
			return oneElection(t, c)
		}))
	}
	electionsRow(t, "started "+how+": further elections of the metadata, or a term above 2", elections...)
}

// oneElection returns an error unless the metadata has elected exactly one leader, at term 1 or 2. Two
// leaders in one term fail the test, since no delay excuses them.
func oneElection(t *testing.T, c *lab.Cluster) error {
	t.Helper()
	awaitElection(c)
	elections, quorum := c.Elections(lab.MetadataGroup), c.AwaitQuorum()
	var terms []uint64
	for _, entry := range elections {
		if slices.Contains(terms, entry.Term) {
			t.Errorf("the metadata had two leaders at term %d", entry.Term)
		}
		terms = append(terms, entry.Term)
	}
	if len(terms) != 1 || terms[0] > 2 || quorum.Epoch != int32(terms[0]) {
		return fmt.Errorf("leaders were elected at the terms %d, and the epoch is %d", terms, quorum.Epoch)
	}
	return nil
}

const stagger = 2 * time.Second

// TestNodesStartedTwoSecondsApart has the first two wait for the third, which may have the data of a cluster.
func TestNodesStartedTwoSecondsApart(t *testing.T) {
	parallel(t)
	var led, serving []time.Duration
	starts(t, "2 s apart", form(2, 10), func(c *lab.Cluster) {
		for _, n := range c.Members()[:2] {
			n.Launch()
			lab.Pass(t.Context(), stagger)
			awaitLogged(c, n, "waiting for other nodes")
		}
		if elections := c.Elections(lab.MetadataGroup); len(elections) > 0 {
			t.Fatalf("two nodes of three elected a leader by themselves: %s", elections[0].Line)
		}
		third := c.Node(3).Launch()
		led = append(led, awaitElection(c).Sub(third))
		c.Until(lab.Patience, "the third node serves", func(ctx context.Context) error { return serves(ctx, c, c.Node(3)) })
		serving = append(serving, time.Since(third))
		firstWrites(t, c, third)
	})
	timeRow(t, "started 2 s apart: metadata leader after the start of the last node", 500*time.Millisecond, led...)
	timeRow(t, "started 2 s apart: the third node serves after its own start", 700*time.Millisecond, serving...)
}

// awaitElection returns when the first leader of the metadata said so.
func awaitElection(c *lab.Cluster) time.Time {
	var at time.Time
	c.Until(lab.Patience, "a leader of the metadata", func(context.Context) error {
		elections := c.Elections(lab.MetadataGroup)
		if len(elections) == 0 {
			return fmt.Errorf("none yet")
		}
		at = elections[0].At
		return nil
	})
	return at
}

// serves tells as an error whether a node does not yet answer clients with a cluster that it is part of.
func serves(ctx context.Context, c *lab.Cluster, n *lab.Node) error {
	request := kmsg.NewPtrMetadataRequest()
	answer, err := n.Ask(ctx, request)
	if err != nil {
		return err
	}
	response := answer.(*kmsg.MetadataResponse)
	if len(response.Brokers) != len(c.Running()) || response.ControllerID < 0 {
		return fmt.Errorf("node %d knows %d brokers and controller %d", n.ID, len(response.Brokers), response.ControllerID)
	}
	return nil
}

func TestEveryStartTakesOneElection(t *testing.T) {
	parallel(t)
	random := seeded(t)
	starts(t, "in any order", form(4, 20), func(c *lab.Cluster) {
		startInAnyOrder(t, c, random)
		for _, n := range c.Members() {
			n.AwaitReady()
		}
		firstWrites(t, c, time.Now())
	})
}

// startInAnyOrder starts the nodes up to a second apart.
func startInAnyOrder(t *testing.T, c *lab.Cluster, random *rand.Rand) {
	t.Helper()
	members := slices.Clone(c.Members())
	random.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	for _, n := range members {
		n.Launch()
		if random.IntN(2) == 0 {
			lab.Pass(t.Context(), time.Duration(random.Int64N(int64(time.Second))))
		}
	}
}
