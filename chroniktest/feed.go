package chroniktest

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

const (
	// feedPace is the time between two records of a feed.
	feedPace = 200 * time.Millisecond
	// feedKeys is the number of different keys of Feed.
	feedKeys = 10
	// feedBacklog bounds the records that wait for one partition. The feed pauses beyond it.
	feedBacklog = 1000
)

// Feed writes 5 records a second to an existing topic, as the input of a consumer under test. The values are
// the decimal numbers from 0 on, and the keys are key-0 to key-9 in turn. It returns the Ledger of the
// acknowledged records, each of which is in the topic once.
//
// The feed ends with the faults of Chaos, and otherwise at Settle or at the first assertion.
func (b *Broker) Feed(topic string) *Ledger {
	b.t.Helper()
	return b.FeedWith(topic, func(n int) (key, value []byte) {
		return fmt.Append(nil, "key-", n%feedKeys), fmt.Append(nil, n)
	})
}

// FeedWith is like Feed for the records that record returns for 0, 1, 2 and so on. The key selects the
// partition, as in Kafka's Java client.
func (b *Broker) FeedWith(topic string, record func(n int) (key, value []byte)) *Ledger {
	b.t.Helper()
	f := &feed{of: b, topic: topic, record: record, stopped: make(chan struct{}), done: make(chan struct{})}
	f.stop = sync.OnceFunc(func() { close(f.stopped) })
	partitions, err := b.awaitPartitions(topic, patience)
	if err == nil {
		err = b.retry(patience, f.initProducer)
	}
	if err != nil {
		b.t.Errorf("chroniktest: cannot feed topic %q: %v", topic, err)
		return &f.acknowledged
	}
	b.workload.mu.Lock()
	b.workload.feeds = append(b.workload.feeds, f)
	b.workload.mu.Unlock()
	b.spawn(func() { f.run(len(partitions)) })
	return &f.acknowledged
}

// feed is an idempotent producer. It does not use franz-go, whose mutexes can stop virtual time.
type feed struct {
	of           *Broker
	topic        string
	record       func(n int) (key, value []byte)
	producer     broker.Producer
	acknowledged Ledger

	stop    func()
	stopped chan struct{}
	done    chan struct{} // is closed when all records are acknowledged or given up
}

func (f *feed) initProducer() error {
	problem := errNoNode
	for _, n := range f.of.nodes {
		response, err := request[*kmsg.InitProducerIDResponse](n, 0, kmsg.NewPtrInitProducerIDRequest())
		if err == nil {
			err = kafkaclient.ErrorOf(response.ErrorCode, nil)
		}
		if problem = err; err == nil {
			f.producer = broker.Producer{ID: response.ProducerID, Epoch: response.ProducerEpoch}
			break
		}
	}
	return problem
}

func (f *feed) run(partitions int) {
	defer close(f.done)
	var writers sync.WaitGroup
	defer writers.Wait()
	queues := make([]chan broker.Record, partitions)
	partitioner := kgo.StickyKeyPartitioner(nil).ForTopic(f.topic)
	var healed <-chan struct{}
	if f.of.chaos != nil {
		healed = f.of.healed()
	}
	for n := 0; ; n++ {
		key, value := f.record(n)
		index := n % partitions
		if key != nil {
			index = partitioner.Partition(&kgo.Record{Key: key}, partitions)
		}
		if queues[index] == nil {
			queue := make(chan broker.Record, feedBacklog)
			defer close(queue)
			queues[index] = queue
			writers.Go(func() { f.write(int32(index), queue) })
		}
		queues[index] <- broker.Record{Key: key, Value: value}
		select {
		case <-time.After(feedPace):
			continue
		case <-f.stopped:
		case <-healed:
		case <-f.of.alive.Done():
		}
		return
	}
}

// write sends the records of one partition. After a failure it only empties the queue.
func (f *feed) write(index int32, queue <-chan broker.Record) {
	b, producer := f.of, f.producer
	var leader *node
	var failure error
	for first := range queue {
		records := []broker.Record{first}
		for range len(queue) {
			records = append(records, <-queue)
		}
		if failure != nil {
			continue
		}
		batch := broker.Produce{Topic: f.topic, Partition: index, Records: records, Producer: new(producer)}
		failure = b.retry(patience, func() (err error) {
			leader, err = f.send(leader, batch)
			return err
		})
		if failure != nil {
			if b.alive.Err() == nil {
				b.t.Errorf("chroniktest: cannot feed %s-%d: %v", f.topic, index, failure)
			}
			continue
		}
		producer.Sequence += int32(len(records))
		for _, record := range records {
			f.acknowledged.Add(record.Key, record.Value)
		}
	}
}

// send looks the leader up if it is nil, and returns it after a success.
func (f *feed) send(leader *node, batch broker.Produce) (_ *node, err error) {
	if leader == nil {
		if leader, err = f.of.awaitLeader(f.topic, batch.Partition, 0); err != nil {
			return nil, err
		}
	}
	produced, err := askNode[broker.Produced](leader, batch.AnswerTo)
	switch err = cmp.Or(err, produced.Err); {
	case err == nil:
		return leader, nil
	case kafkaclient.Retriable(err) || kit.IsGone(err):
		return nil, err
	}
	return nil, finalError{err}
}

// stopFeeds returns when the feeds have written their last records.
func (w *workload) stopFeeds() {
	w.mu.Lock()
	feeds := slices.Clone(w.feeds)
	w.mu.Unlock()
	for _, f := range feeds {
		f.stop()
	}
	for _, f := range feeds {
		<-f.done
	}
}
