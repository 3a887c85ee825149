package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
)

// answerTime is when a client gives up on a node that takes a request and never answers. Nothing tells a
// client of a frozen node but its own clock.
var answerTime = form(2*time.Second, 300*time.Millisecond)

// pastElection is a number of records that the load takes longer to send than a follower waits for its
// leader.
var pastElection = 3 * loadRate / 2

func TestLeaderFrozen(t *testing.T) {
	parallel(t)
	random := seeded(t)
	c := running(t, lab.Options{Env: linksTimeOut, Warnings: []string{linkLost, controllerLost}}, loadPartitions)
	o := options(c, loadPartitions, loadRate, loadBytes)
	o.AnswerTime = answerTime
	l := startLoad(t, o)
	c.Create(staleTopic, loadPartitions, 3)
	awaitAcked(c, l, warmUp)
	var gaps []time.Duration
	var elections, stale []error
	freeze := func() error {
		late, led := lateWriterOfALeader(t, c, random)
		l.AwaitInFlight()
		node, frozen := c.Node(late.node), l.Now()
		node.Freeze()
		late.write(t)
		awaitServed(c, l, led, frozen)
		awaitServed(c, l, l.Partitions(), l.Now())
		gaps = append(gaps, l.Gap(led, load.Window{From: frozen, To: l.Now()}))
		before := stableLeaders(c)
		node.Thaw()
		after := c.AwaitInSync(lab.Patience, topic, staleTopic)
		stale = append(stale, late.stale(t)...)
		return sameViews(before, after)
	}
	for range form(2, 10) {
		elections = append(elections, withoutElections(t, freeze))
	}
	finish(t, c, l)
	timeRow(t, "leader frozen with SIGSTOP: unavailable", 1500*time.Millisecond, gaps...)
	electionsRow(t, "leader thawed: elections that it causes", elections...)
	row(t, "leader thawed: stale writes that it acknowledges", "0", len(stale) == 0, "%d %v", len(stale), stale)
}

// lateWriterOfALeader connects to a node that leads partitions of both topics. It also returns the partitions
// of the load that this node leads.
func lateWriterOfALeader(t *testing.T, c *lab.Cluster, random *rand.Rand) (late *lateWriter, led []int32) {
	t.Helper()
	c.Until(lab.Patience, "a write to a leader of both topics", func(ctx context.Context) error {
		view := c.AwaitInSync(lab.Patience, topic, staleTopic)
		var node *lab.Node
		node, led = victim(c, view, random)
		written := lab.LedBy(node.ID, view[staleTopic])
		if len(written) == 0 {
			return fmt.Errorf("node %d leads no partition of %s", node.ID, staleTopic)
		}
		var err error
		late, err = newLateWriter(ctx, c, node, written)
		return err
	})
	return late, led
}

// stableLeaders is a view that all running nodes agree on, whatever is in sync, and in which running nodes lead
// everything: also what nobody writes to.
func stableLeaders(c *lab.Cluster) lab.View {
	var common lab.View
	c.Until(lab.Patience, "the nodes that run agree on the leaders", func(ctx context.Context) error {
		common = nil
		for _, n := range c.Running() {
			view, err := n.View(ctx, topic, staleTopic)
			if err != nil {
				return err
			}
			if common == nil {
				common = view
			}
			err = errors.Join(sameViews(common, view), ledByRunning(c, view[topic]), ledByRunning(c, view[staleTopic]))
			if err != nil {
				return err
			}
		}
		return nil
	})
	return common
}

func ledByRunning(c *lab.Cluster, partitions []lab.Partition) error {
	for p, partition := range partitions {
		if partition.Leader < 0 || !c.Node(partition.Leader).Running() {
			return fmt.Errorf("partition %d is led by %d", p, partition.Leader)
		}
	}
	return nil
}

// staleTopic takes the writes that a frozen leader finds when it wakes up.
const staleTopic = "stale"

// lateWriter sends writes to a node that is frozen and reads their answers after it is thawed.
type lateWriter struct {
	client     *kgo.Client
	node       int32
	topic      [16]byte
	partitions []int32
	answers    chan lateAnswer
}

type lateAnswer struct {
	partition int32
	acks      int16
	value     string
	offset    int64
	err       error
}

// newLateWriter opens the connection, which must be there before the node freezes.
func newLateWriter(ctx context.Context, c *lab.Cluster, n *lab.Node, partitions []int32) (*lateWriter, error) {
	w := &lateWriter{
		client: c.Client(n, kgo.RequestRetries(0)), node: n.ID, partitions: partitions,
		answers: make(chan lateAnswer, 2*len(partitions)),
	}
	request, one := kmsg.NewPtrMetadataRequest(), kmsg.NewMetadataRequestTopic()
	one.Topic = kmsg.StringPtr(staleTopic)
	request.Topics = append(request.Topics, one)
	metadata, err := request.RequestWith(ctx, w.client) // and the client learns the brokers
	if err != nil {
		return nil, err
	}
	w.topic = metadata.Topics[0].TopicID
	return w, w.produce(ctx, partitions[0], -1, "before").err
}

// write sends the requests, with acks=all and acks=1. They lie in the node's socket until it is thawed.
func (w *lateWriter) write(t *testing.T) {
	for _, partition := range w.partitions {
		for _, acks := range []int16{-1, 1} {
			text := fmt.Sprintf("late-%d-%d-%d-%d", w.node, partition, acks, time.Now().UnixNano())
			go func() { w.answers <- w.produce(t.Context(), partition, acks, text) }()
		}
	}
}

func (w *lateWriter) produce(ctx context.Context, number int32, acks int16, text string) lateAnswer {
	one := kmsg.NewProduceRequestTopicPartition()
	one.Partition = number
	one.Records = batch.Build(batch.Options{}, batch.Record{Value: []byte(text)})
	name := kmsg.NewProduceRequestTopic()
	name.Topic, name.TopicID = staleTopic, w.topic // by name or by id, as the version has it
	name.Partitions = append(name.Partitions, one)
	request := kmsg.NewPtrProduceRequest()
	request.Acks, request.TimeoutMillis, request.Topics = acks, 5_000, append(request.Topics, name)
	answer := lateAnswer{partition: number, acks: acks, value: text}
	response, err := w.client.Broker(int(w.node)).Request(ctx, request)
	if err != nil {
		answer.err = err
		return answer
	}
	got := response.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
	answer.offset, answer.err = got.BaseOffset, kerr.ErrorForCode(got.ErrorCode)
	return answer
}

// stale reads the answers and returns those that acknowledged a record which is not there.
func (w *lateWriter) stale(t *testing.T) (stale []error) {
	t.Helper()
	refused := 0
	for range 2 * len(w.partitions) {
		answer := <-w.answers
		if answer.err != nil {
			refused++
			continue
		}
		if value := readOne(t, w.client, answer.partition, answer.offset); value != answer.value {
			stale = append(stale, fmt.Errorf("partition %d: acks=%d acknowledged at %d, where %q stands",
				answer.partition, answer.acks, answer.offset, value))
		}
	}
	t.Logf("thawed node %d: %d late writes, %d refused", w.node, 2*len(w.partitions), refused)
	return stale
}

// readOne reads the record at an offset from whoever leads the partition; it returns "" if none comes.
func readOne(t *testing.T, client *kgo.Client, partition int32, offset int64) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	client.AddConsumePartitions(map[string]map[int32]kgo.Offset{staleTopic: {partition: kgo.NewOffset().At(offset)}})
	defer client.RemoveConsumePartitions(map[string][]int32{staleTopic: {partition}})
	for {
		fetches := client.PollFetches(ctx)
		if errs := fetches.Errors(); len(errs) > 0 {
			t.Errorf("read offset %d of %s-%d: %v", offset, staleTopic, partition, errs)
			return ""
		}
		for _, r := range fetches.Records() {
			if r.Partition == partition && r.Offset == offset {
				return string(r.Value)
			}
		}
	}
}

// followerOf returns a node that leads neither the metadata nor any partition of the topic, which it makes:
// the other two lead half of the partitions each.
func followerOf(c *lab.Cluster, partitions int) *lab.Node {
	follower := c.AwaitQuorum().Leader%3 + 1
	first, second := follower%3+1, (follower+1)%3+1
	var assignment [][]int32
	for p := range partitions {
		one := []int32{first, second, follower}
		if p%2 == 1 {
			one = []int32{second, first, follower}
		}
		assignment = append(assignment, one)
	}
	c.CreateAssigned(topic, assignment)
	return c.Node(follower)
}

// TestFollowerFrozen checks that records are acknowledged while a follower is frozen, both before and after
// the other nodes have noticed it, and that the follower causes no election when it returns.
func TestFollowerFrozen(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Env: linksTimeOut, Warnings: []string{linkLost, controllerLost}})
	c.StartAll()
	follower := followerOf(c, loadPartitions)
	c.AwaitInSync(lab.Patience, topic)
	l := startLoad(t, options(c, loadPartitions, loadRate, loadBytes))
	d := watchDisk(t, l)
	awaitAcked(c, l, warmUp)

	// Windows with and without the fault alternate, so that the other work of the machine affects both.
	var well, frozen []load.Window
	var elections []error
	records := form(warmUp, 60*loadRate)
	freeze := func() error {
		well = append(well, awaitAcked(c, l, records))
		before := preferredLeaders(c, topic)
		follower.Freeze()
		frozen = append(frozen, awaitAcked(c, l, records))
		awaitOut(c, follower)
		awaitAcked(c, l, pastElection)
		follower.Thaw()
		return before.changed(c)
	}
	for range form(3, 1) {
		elections = append(elections, withoutElections(t, freeze))
	}
	well = append(well, awaitAcked(c, l, records))
	compare(t, l, d, fmt.Sprintf("one follower frozen for %d records", records), 1.2, well, frozen)
	finish(t, c, l)
	electionsRow(t, "one follower frozen: elections until it has caught up", elections...)
}

// compare prints the 99th percentile with a fault beside that without, each of the window in the middle: a disk
// that is slow for a moment, which a majority of two shows and one of three hides, spoils one window, and a
// peer that holds others up spoils all.
func compare(t *testing.T, l *load.Load, d *disk, what string, most float64, well, faulty []load.Window) {
	t.Helper()
	t.Logf("%s: without: %s; with: %s", what, l.Summarize(well...), l.Summarize(faulty...))
	before, during := l.Summarize(middle(l, well)), l.Summarize(middle(l, faulty))
	syncs := d.p99(middle(l, faulty))
	ratio := float64(during.P99) / float64(before.P99)
	speedRow(t, what+": produce p99 against without", fmt.Sprintf("≤ %.2g x", most), ratio <= most,
		"%.2f x (%s, %s without; p99 of a sync %s)", ratio, show(during.P99), show(before.P99), show(syncs))
}

// middle returns the window whose 99th percentile is the middle one, the upper one of two.
func middle(l *load.Load, windows []load.Window) load.Window {
	sorted := slices.Clone(windows)
	slices.SortFunc(sorted, func(a, b load.Window) int {
		return cmp.Compare(l.Summarize(a).P99, l.Summarize(b).P99)
	})
	return sorted[len(sorted)/2]
}
