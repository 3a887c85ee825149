package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/tests/harness/schemahistory"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

const (
	orders     = "orders"
	payments   = "payments" // written in transactions
	partitions = 3
	internal   = 2 // partitions of each topic that has coordinators
	// recordsPerTransaction is how many records each transaction has.
	recordsPerTransaction = 3
	// produceDeadline is when a produce or fetch request is answered or its connection closed, and requestDeadline
	// when any other request is. They are the node's limits.produce_time and limits.request_time, plus the transit.
	produceDeadline = 10*time.Second + atOnce
	requestDeadline = 30*time.Second + atOnce
)

// These are the mean pauses between two steps of a client. They set the CPU time of a run, so they are as long
// as they can be while each type of message still comes within strikeTime.
const (
	recordPace  = 100 * time.Millisecond // writes and reads
	requestPace = 200 * time.Millisecond // commits, transactions and requests of administrators
	topicPace   = 300 * time.Millisecond // a topic is made and removed
	sealPace    = 500 * time.Millisecond // the sorter gets a file
	userPace    = time.Second            // a user is made and removed, which takes several key derivations
)

// load is what the clients do.
type load struct {
	world   *world
	ledger  *ledger
	schemas *schemahistory.History
	errors  atomic.Int64 // that clients saw: answers with an error, connections that closed
	ctx     context.Context
	end     context.CancelFunc
	all     sync.WaitGroup
	orders  [16]byte // id of the topic

	mu   sync.Mutex
	slow map[string]time.Duration // by what a client does: the longest that it took, retries included
}

// newLoad creates the topics, and starts no client.
func (w *world) newLoad() *load {
	l := &load{world: w, ledger: newLedger(), schemas: schemahistory.New(), slow: map[string]time.Duration{}}
	l.ctx, l.end = context.WithCancel(context.Background())
	l.create()
	return l
}

func (w *world) load() *load {
	l := w.newLoad()
	for p := range int32(partitions) {
		l.all.Go(func() { l.produce(fmt.Sprintf("steady-%d", p), p) })
		l.all.Go(func() { l.probe(fmt.Sprintf("probe-%d", p), p) })
		l.all.Go(func() { l.consume(p) })
	}
	for _, n := range w.nodes {
		l.all.Go(func() { l.embed(n) })
		l.all.Go(func() { l.look(n) })
		l.all.Go(func() { l.seal(n) })
	}
	for range 2 {
		l.all.Go(l.registerSchemas)
	}
	l.all.Go(l.group)
	l.all.Go(l.commit)
	l.all.Go(l.change)
	l.all.Go(l.administer)
	l.all.Go(l.admit)
	l.all.Go(l.transact)
	l.all.Go(l.readAhead)
	return l
}

func (l *load) stop() {
	l.end()
	l.all.Wait()
}

// running pauses for half to one and a half times the pace, and tells whether to go on. The pause is a multiple of a
// quarter of the pace, so that the steps of different clients often begin in the same instant and run concurrently.
func (l *load) running(pace time.Duration) bool {
	step := pace / 4
	timer := time.NewTimer(time.Until(time.Now().Truncate(step).Add(step * time.Duration(2+rand.IntN(5)))))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-l.ctx.Done():
		return false
	}
}

func (l *load) create() {
	client := l.world.client()
	defer client.Close()
	ctx, cancel := context.WithTimeout(l.ctx, stepTimeout)
	defer cancel()
	for _, name := range []string{orders, payments} {
		if err := createTopic(ctx, client, name, "delete"); err != nil {
			l.world.t.Fatalf("create %s: %v", name, err)
		}
	}
	if err := createTopic(ctx, client, "table", "compact"); err != nil {
		l.world.t.Fatalf("create table: %v", err)
	}
	var err error
	if l.orders, err = identify(ctx, client, orders); err != nil {
		l.world.t.Fatalf("ask for the id of %s: %v", orders, err)
	}
}

// identify returns the id of a topic.
func identify(ctx context.Context, client *kgo.Client, name string) (id [16]byte, err error) {
	topic, err := topicOf(ctx, client, name)
	return topic.TopicID, err
}

// topicOf returns what clients are told of a topic.
func topicOf(ctx context.Context, client *kgo.Client, name string) (told kmsg.MetadataResponseTopic, err error) {
	request := kmsg.NewPtrMetadataRequest()
	topic := kmsg.NewMetadataRequestTopic()
	topic.Topic = kmsg.StringPtr(name)
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return told, err
	}
	return response.Topics[0], kerr.ErrorForCode(response.Topics[0].ErrorCode)
}

func createTopic(ctx context.Context, client *kgo.Client, name, policy string) error {
	return createTopicOf(ctx, client, name, partitions, policy)
}

// createTopicOf makes a topic with a new name. It may exist all the same: a client whose answer was lost asks again.
func createTopicOf(ctx context.Context, client *kgo.Client, name string, partitions int32, policy string) error {
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, partitions, -1
	config := kmsg.NewCreateTopicsRequestTopicConfig()
	config.Name, config.Value = "cleanup.policy", kmsg.StringPtr(policy)
	topic.Configs = append(topic.Configs, config)
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics, request.TimeoutMillis = append(request.Topics, topic), 10_000
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	if code := response.Topics[0].ErrorCode; code != kerr.TopicAlreadyExists.Code {
		return kerr.ErrorForCode(code)
	}
	return nil
}

// took notes how long something took that began then.
func (l *load) took(what string, begun time.Time) {
	if l.ctx.Err() != nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.slow[what] = max(l.slow[what], time.Since(begun))
}

func (l *load) slowest() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var all []string
	for what, took := range l.slow {
		all = append(all, fmt.Sprintf("%s %v", what, took.Round(time.Millisecond)))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// produce is an idempotent producer: what it was acked is there once, and there is no crash that makes it
// give up.
func (l *load) produce(name string, partition int32) {
	client := l.client(int(partition), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.StopProducerOnDataLossDetected())
	defer client.Close()
	for l.running(recordPace) {
		value := l.ledger.next(name)
		record := &kgo.Record{Topic: orders, Partition: partition, Value: []byte(value)}
		begun := time.Now()
		err := client.ProduceSync(l.ctx, record).FirstErr()
		l.took("idempotent produce", begun)
		switch {
		case err == nil:
			l.ledger.ack(value, record.Partition, record.Offset)
		case l.ctx.Err() != nil:
			return
		default:
			l.ledger.violation("the idempotent producer %s had to give up: %v", name, err)
			return
		}
	}
}

// probe sends one record at a time and never again, and counts what goes wrong. Everything is answered in
// time.
func (l *load) probe(name string, partition int32) {
	client := l.world.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite(),
		kgo.RecordRetries(0), kgo.ProduceRequestTimeout(5*time.Second), kgo.MaxProduceRequestsInflightPerBroker(1))
	defer client.Close()
	for l.running(recordPace) {
		value := l.ledger.next(name)
		record := &kgo.Record{Topic: orders, Partition: partition, Value: []byte(value)}
		ctx, cancel := context.WithTimeout(l.ctx, produceDeadline)
		begun := time.Now()
		err := client.ProduceSync(ctx, record).FirstErr()
		l.took("produce", begun)
		late := ctx.Err() != nil && l.ctx.Err() == nil
		cancel()
		switch {
		case err == nil:
			l.ledger.ack(value, record.Partition, record.Offset)
		case late:
			l.ledger.violation("produce of %s was not answered within %v: %v", value, produceDeadline, err)
		case l.ctx.Err() == nil:
			l.errors.Add(1)
		}
	}
}

// consume is the reader of one partition.
func (l *load) consume(partition int32) {
	client := l.client(int(partition), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{
		orders: {partition: kgo.NewOffset().At(0)},
	}), kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	defer client.Close()
	for l.ctx.Err() == nil {
		fetches := l.poll(l.ctx, client)
		fetches.EachPartition(func(p kgo.FetchTopicPartition) {
			for _, record := range p.Records {
				l.ledger.see(record.Partition, record.Offset, p.HighWatermark, string(record.Value))
			}
		})
	}
}

// poll polls a client. An error is a violation if it says that records are gone, and is counted otherwise.
func (l *load) poll(ctx context.Context, client *kgo.Client) kgo.Fetches {
	fetches := client.PollFetches(ctx)
	for _, failed := range fetches.Errors() {
		if isDataLoss(failed.Err) {
			l.ledger.violation("partition %d: a reader, which was told of the offsets before, got: %v", failed.Partition,
				failed.Err)
		} else if ctx.Err() == nil {
			l.errors.Add(1)
		}
	}
	return fetches
}

// isDataLoss reports whether the error of a poll means that a log has lost records that the client knew of.
func isDataLoss(err error) bool {
	var lost *kgo.ErrDataLoss
	return errors.Is(err, kerr.OffsetOutOfRange) || errors.As(err, &lost)
}

// readAhead reads anything, more than once, and asks on before it has an answer.
func (l *load) readAhead() {
	one := pipeliner{dial: l.world.dialAny, wrong: l.ledger.violation, depth: 10, deadline: produceDeadline}
	one.run(l.ctx, func() question {
		l.running(recordPace)
		sees := func(r *kgo.Record) { l.ledger.glimpse(r.Partition, r.Offset, string(r.Value)) }
		return reading{
			topic: orders, id: l.orders, from: l.ledger.anywhere(), most: 2 << 10, wrong: l.ledger.violation,
			sees: sees,
		}.question()
	})
}

// group is a member of a consumer group, which joins, commits and leaves again and again.
func (l *load) group() {
	for i := 0; l.running(requestPace); i++ {
		client := l.client(i, kgo.ConsumerGroup("members"), kgo.ConsumeTopics(orders),
			kgo.SessionTimeout(2*time.Second), kgo.HeartbeatInterval(requestPace),
			kgo.AutoCommitInterval(requestPace))
		ctx, cancel := context.WithTimeout(l.ctx, 2*time.Second)
		for ctx.Err() == nil {
			l.poll(ctx, client)
			pause(ctx, requestPace)
		}
		cancel()
		client.CloseAllowingRebalance()
	}
}

// commit has a group whose offset only grows.
func (l *load) commit() {
	client := l.world.client()
	defer client.Close()
	for l.running(requestPace) {
		ctx, cancel := context.WithTimeout(l.ctx, requestDeadline)
		l.ledger.mu.Lock()
		l.ledger.commit.tried++
		offset, acked := l.ledger.commit.tried, l.ledger.commit.acked
		l.ledger.mu.Unlock()
		begun := time.Now()
		if commitOffset(ctx, client, "ascending", l.orders, offset) == nil {
			acked = offset
		}
		got, err := fetchOffset(ctx, client, "ascending", l.orders)
		l.took("commit and fetch of an offset", begun)
		if err == nil && (got < acked || got > offset) {
			l.ledger.violation("the group is at offset %d after %d was committed", got, acked)
		}
		l.ledger.mu.Lock()
		l.ledger.commit.acked = acked
		l.ledger.mu.Unlock()
		cancel()
	}
}

// commitOffset commits an offset of the first partition of the topic with this id.
func commitOffset(ctx context.Context, client *kgo.Client, group string, id [16]byte, offset int64) error {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Generation = group, -1
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic, topic.TopicID = orders, id
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Offset = offset
	topic.Partitions = append(topic.Partitions, p)
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

// fetchOffset returns what was committed there, -1 if nothing was.
func fetchOffset(ctx context.Context, client *kgo.Client, group string, id [16]byte) (int64, error) {
	request := kmsg.NewPtrOffsetFetchRequest()
	one := kmsg.NewOffsetFetchRequestGroup()
	one.Group = group
	topic := kmsg.NewOffsetFetchRequestGroupTopic()
	topic.Topic, topic.TopicID, topic.Partitions = orders, id, []int32{0}
	one.Topics, request.Groups = append(one.Topics, topic), append(request.Groups, one)
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return 0, err
	}
	if err := kerr.ErrorForCode(response.Groups[0].ErrorCode); err != nil {
		return 0, err
	}
	p := &response.Groups[0].Topics[0].Partitions[0]
	return p.Offset, kerr.ErrorForCode(p.ErrorCode)
}

// change makes and removes topics, and writes to a topic that is compacted.
func (l *load) change() {
	client := l.world.client()
	defer client.Close()
	for i := 0; l.running(topicPace); i++ {
		ctx, cancel := context.WithTimeout(l.ctx, requestDeadline)
		name := fmt.Sprintf("temporary-%d", i)
		begun := time.Now()
		_ = createTopic(ctx, client, name, "delete") // it may fail among crashes
		l.took("create topic", begun)
		request := kmsg.NewPtrDeleteTopicsRequest()
		topic := kmsg.NewDeleteTopicsRequestTopic()
		topic.Topic = kmsg.StringPtr(name)
		request.Topics, request.TopicNames = append(request.Topics, topic), []string{name}
		request.TimeoutMillis = 10_000
		_, _ = request.RequestWith(ctx, client) // so may this
		for key := range 5 {
			client.Produce(ctx, &kgo.Record{Topic: "table", Key: []byte(strconv.Itoa(key)), Value: make([]byte, 100)}, nil)
		}
		_ = client.Flush(ctx)
		cancel()
	}
}

// transact writes transactions and ends every other one by aborting it.
func (l *load) transact() {
	for incarnation := 0; l.running(requestPace); incarnation++ {
		client := l.client(incarnation, kgo.TransactionalID("payer"), kgo.TransactionTimeout(5*time.Second),
			kgo.DefaultProduceTopic(payments))
		for i := 0; l.running(requestPace); i++ {
			if l.transaction(client, fmt.Sprintf("%d.%d", incarnation, i), i%2 == 0) != nil {
				break
			}
		}
		client.Close()
	}
}

// transaction runs one transaction. After an error the client cannot go on.
func (l *load) transaction(client *kgo.Client, name string, commit bool) error {
	ctx, cancel := context.WithTimeout(l.ctx, requestDeadline)
	defer cancel()
	end := func(text string) {
		l.ledger.mu.Lock()
		l.ledger.txns[name] = text
		l.ledger.mu.Unlock()
	}
	end("unknown")
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	var failure error
	for range recordsPerTransaction {
		failure = cmp.Or(failure, client.ProduceSync(ctx, kgo.StringRecord(name)).FirstErr())
	}
	try := kgo.TransactionEndTry(commit && failure == nil)
	if failure != nil {
		_ = client.AbortBufferedRecords(ctx)
	}
	if err := client.EndTransaction(ctx, try); err != nil {
		return err
	}
	if bool(try) {
		end("committed")
	} else {
		end("aborted")
	}
	return failure
}

// embed speaks to a node as actors of the same process do.
func (l *load) embed(n *node) {
	for i := 0; l.running(requestPace); i++ {
		running := n.Running()
		if running == nil {
			continue
		}
		ctx, cancel := context.WithTimeout(l.ctx, requestDeadline)
		s, root, partition := running.System(), running.Broker(), int32(i%partitions)
		value := l.ledger.next(fmt.Sprintf("local-%d-%d", n.id, partition))
		produced, err := kit.Ask[broker.Produced](ctx, s, root, func(a kit.Address) any {
			record := broker.Record{Value: []byte(value)}
			return broker.Produce{Topic: orders, Partition: partition, Records: []broker.Record{record}, ReplyTo: a}
		})
		if err == nil && produced.Err == nil {
			l.ledger.ack(value, partition, produced.BaseOffset)
		}
		_, fetchErr := kit.Ask[broker.Fetched](ctx, s, root, func(a kit.Address) any {
			return broker.Fetch{Topic: orders, Partition: partition, ReplyTo: a}
		})
		request := kmsg.Request(kmsg.NewPtrMetadataRequest())
		if i%2 == 1 { // it takes other actors to answer this one
			request = kmsg.NewPtrInitProducerIDRequest()
		}
		request.SetVersion(4)
		begun := time.Now()
		_, requestErr := kit.Ask[broker.Responded](ctx, s, root, func(a kit.Address) any {
			return broker.Request{Body: request, ReplyTo: a}
		})
		l.took("request of an actor", begun)
		if ctx.Err() != nil && l.ctx.Err() == nil && n.Running() == running {
			l.ledger.violation("node %d did not answer an actor within %v: %v, %v, %v", n.id, requestDeadline, err,
				fetchErr, requestErr)
		}
		cancel()
	}
}

// look asks the HTTP listener of a node for its tree.
func (l *load) look(n *node) {
	client := l.world.httpClient()
	defer client.CloseIdleConnections()
	for l.running(topicPace) {
		response, err := client.Get("http://" + n.Config.Bind.Metrics + "/admin/tree")
		if err == nil {
			_, _ = io.Copy(io.Discard, response.Body) // it was cut off
			_ = response.Body.Close()                 // nothing is left to read
		}
	}
}

// seal keeps the sorter of a node busy, since the clients write too little to fill a file of the WAL.
func (l *load) seal(n *node) {
	for l.running(sealPace) {
		if running := n.Running(); running != nil {
			ctx, cancel := context.WithTimeout(l.ctx, sealPace)
			_ = sharedlogtest.Seal(ctx, running) // Crashes interrupt it; the sorter's counts are checked at the end.
			cancel()
		}
	}
}
