package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// A cut is the end of each partition together with the transactions that are open there. A restore leaves
// those out, as if the cluster had crashed at that moment and aborted them.
//
//	sample   all leaders answer once, so that no commit waits for a partition or a node that is down
//	hold     the transaction coordinators keep back new commit markers, and finish those under way
//	sample   the leaders note their ends; each transaction now has all of its commit markers or none
//	release  the markers go out, and each coordinator confirms that it has held them all the time
//	confirm  the nodes confirm that those leaders and coordinators were the real ones; the controller, that
//	         no partition with transactions was overlooked
//
// No commit becomes visible between the last hold and the first release. So a transaction in the cut cannot
// depend on one that is not, whichever coordinators they have. Marking each commit as before or after the cut
// would spare the wait, but not give that order. Produce requests never wait, and a commit waits for about as
// long as it takes to write a marker.
const (
	// A hold ends by itself after firstHold. That doubles with each attempt that was too slow, up to maxHold.
	firstHold = 250 * time.Millisecond
	maxHold   = 2 * time.Second
	// cutTimeout is how long attempts are repeated while leaders change or markers fail.
	cutTimeout = 5 * time.Second
	// compactionLease is how long compaction stays below the cut if the backup does not end the limit.
	compactionLease = 5 * time.Minute
)

// cut is one attempt at a cut.
type cut struct {
	*Node
	image   *image.Image
	extents []*extent // of the topics whose records the bucket gets, and of __consumer_offsets
	sampled []*extent // those of them that have answered before the hold
	holders []*extent // the partitions of __transaction_state, whose samples have only the epoch of the hold
	id      uint64
	limit   time.Duration // of the hold
	slow    bool          // the attempt has failed at that limit

	added map[transaction.TopicPartition]bool // the partitions that were created after the image
}

// takeCut returns a cut. After an error it still has the image, and no samples.
func (n *Node) takeCut(ctx context.Context) (*cut, error) {
	for limit, wait := firstHold, (retrier{limit: cutTimeout}); ; {
		c := &cut{Node: n, id: max(1, kit.Random.Uint64()), limit: limit}
		err := inOrder(ctx, c.findLeaders, c.sampleWhileHeld, c.confirmLeaders, c.confirmPartitions)
		if err == nil {
			return c, nil
		}
		if c.slow {
			limit *= 2
		}
		if limit > maxHold || !wait.pause(ctx) {
			return &cut{Node: n, image: n.Env.Image()}, err
		}
	}
}

// cutTopics returns the topics that a cut is about. The registry's topic is not among them: it is saved
// after all others, so that it has their schemas.
func (n *Node) cutTopics(i *image.Image) (topics []*image.Topic) {
	for topic := range i.Topics() {
		isWanted := !topic.Internal()
		if n.standby != nil {
			isWanted = isWanted && topic.Name != image.ImportTopic && n.standby.Selects(topic.Name)
		} else {
			isWanted = n.isSaved(i, topic) && (kafkaconfig.IsTiered(topic.Configs) || n.covers(i, topic))
		}
		if isWanted && !isPending(topic) && topic.Name != image.SchemasTopic || topic.Name == image.OffsetsTopic {
			topics = append(topics, topic)
		}
	}
	return topics
}

// limitCompaction keeps compaction below the next cut for a while, on all nodes; a lease of 0 ends that. A
// node that misses the request may compact beyond the cut, which the backup notices.
func (n *Node) limitCompaction(ctx context.Context, i *image.Image, lease time.Duration) {
	limit, brokers := chunks.Limit{For: lease}, i.Brokers()
	for _, topic := range n.cutTopics(i) {
		if n.isCompacted(i, topic) {
			limit.Topics = append(limit.Topics, manifest.TopicID(topic.ID))
		}
	}
	if len(limit.Topics) == 0 && lease > 0 {
		return
	}
	_ = each(ctx, len(brokers), func(ctx context.Context, at int) error { // It fails only when ctx has ended.
		if id := brokers[at].ID; n.Env.Alive == nil || n.Env.Alive(id) {
			_, _ = n.callNode(ctx, id, chunks.Request{Limit: &limit}, queryTimeout) // See above.
		}
		return nil
	})
}

func (c *cut) findLeaders(ctx context.Context) error {
	now, err := c.current(ctx) // It has every topic that was written before the offsets were fetched.
	if err != nil {
		return err
	}
	c.image, c.extents = now, extentsOf(c.cutTopics(now))
	_, err = c.askLeaders(ctx, c.extents, queryTimeout, c.sampleAt, func(int) {})
	c.sampled = slices.DeleteFunc(slices.Clone(c.extents), func(e *extent) bool { return e.sample == nil })
	return err
}

func (c *cut) sampleWhileHeld(ctx context.Context) error {
	topic := c.image.Topic(image.TransactionsTopic)
	if topic == nil || len(c.sampled) == 0 || planted.CutWithoutHold {
		return c.sample(ctx)
	}
	nodes := map[int32]bool{}
	for index := range int32(len(topic.Partitions)) {
		nodes[c.leader(topic, index)] = true
	}
	coordinators := slices.Sorted(maps.Keys(nodes))
	if coordinators[0] < 0 {
		return errors.New("a transaction coordinator has no leader")
	}
	hold := chunks.Hold{ID: c.id, For: c.limit, Ignore: c.leaderless()}
	held, cancel := context.WithTimeout(ctx, c.limit)
	defer cancel()
	err := c.askCoordinators(held, coordinators, chunks.Request{Hold: &hold})
	if err == nil {
		err = c.sample(held)
	}
	released := c.askCoordinators(ctx, coordinators, chunks.Request{Release: c.id})
	if c.slow = held.Err() != nil; c.slow && err != nil {
		return fmt.Errorf("commit markers and leaders have taken longer than %s", c.limit)
	}
	return cmp.Or(err, released)
}

// leaderless returns the partitions outside the cut whose markers may not be written soon.
func (c *cut) leaderless() (partitions []transaction.TopicPartition) {
	sampled := map[chunks.Partition]bool{}
	for _, e := range c.extents {
		sampled[e.partition()] = e.sample != nil
	}
	for _, e := range extentsOf(slices.Collect(c.image.Topics())) {
		if answered, asked := sampled[e.partition()]; !answered && (asked || c.leader(e.topic, e.index) < 0) {
			partitions = append(partitions, transaction.TopicPartition{Topic: e.topic.Name, Partition: e.index})
		}
	}
	return partitions
}

// askCoordinators sends a Hold or a Release to some nodes, and checks that all coordinators have taken it. A
// failed Hold ends the wait for the others, but every node gets its Release.
func (c *cut) askCoordinators(ctx context.Context, nodes []int32, r chunks.Request) error {
	var answered sync.Map
	failures := make([]error, len(nodes))
	err := eachOf(ctx, len(nodes), len(nodes), func(ctx context.Context, i int) error {
		response, err := c.callNode(ctx, nodes[i], r, queryTimeout)
		for _, holder := range response.Coordinators {
			answered.Store(holder.Partition, &chunks.Sample{Group: holder.Group, Epoch: holder.Epoch})
		}
		if failures[i] = failureOf(nodes[i], response, err); r.Hold != nil {
			return failures[i]
		}
		return nil
	})
	if err = cmp.Or(err, cmp.Or(failures...)); err != nil {
		return err
	}
	c.holders = extentsOf([]*image.Topic{c.image.Topic(image.TransactionsTopic)})
	for _, e := range c.holders {
		sample, has := answered.Load(e.index)
		if !has {
			return errors.New("a transaction coordinator has moved")
		}
		e.sample = sample.(*chunks.Sample)
	}
	return nil
}

// sample asks the leaders once, all at the same time.
func (c *cut) sample(ctx context.Context) error {
	leaders, batches := c.byLeader(c.sampled)
	return eachOf(ctx, len(batches), -1, func(ctx context.Context, i int) error {
		c.sampleAt(ctx, leaders[i], batches[i])
		for _, e := range batches[i] {
			if e.err != nil {
				return fmt.Errorf("%s-%d: %w", e.topic.Name, e.index, e.err)
			}
		}
		return nil
	})
}

// confirmLeaders fails if a leader or a coordinator had been replaced without knowing it. If every node is
// still in the same epochs, none has led since. Only otherwise are the quorums asked, which costs an entry in
// the log of each partition.
func (c *cut) confirmLeaders(ctx context.Context) error {
	all, brokers := slices.Concat(c.sampled, c.holders), c.Env.Image().Brokers()
	if each(ctx, len(brokers), func(ctx context.Context, i int) error {
		for batch := range slices.Chunk(all, perRequest) {
			response, err := c.callNode(ctx, brokers[i].ID, chunks.Request{Compare: epochsOf(batch)}, firstHold)
			if err = failureOf(brokers[i].ID, response, err); err != nil {
				return err
			}
		}
		return nil
	}) == nil {
		return nil
	}
	leaders, batches := c.byLeader(all)
	return each(ctx, len(batches), func(ctx context.Context, i int) error {
		response, err := c.callNode(ctx, leaders[i], chunks.Request{Confirm: epochsOf(batches[i])}, requestTimeout)
		return failureOf(leaders[i], response, err)
	})
}

func epochsOf(batch []*extent) (epochs []chunks.Confirm) {
	for _, e := range batch {
		epochs = append(epochs,
			chunks.Confirm{Partition: e.partition(), Group: e.sample.Group, Epoch: e.sample.Epoch})
	}
	return epochs
}

// confirmPartitions fails if a transaction in the cut may have a coordinator or a partition that the image
// of the cut lacks.
func (c *cut) confirmPartitions(ctx context.Context) error {
	now, err := c.current(ctx)
	if err != nil || now.Topic(image.TransactionsTopic) == nil {
		return err
	}
	if c.image.Topic(image.TransactionsTopic) == nil {
		return errors.New("the transaction coordinators have only just started")
	}
	added := slices.DeleteFunc(extentsOf(c.cutTopics(now)), func(e *extent) bool {
		known := c.image.TopicByID(e.topic.ID)
		return known != nil && int(e.index) < len(known.Partitions)
	})
	c.added = map[transaction.TopicPartition]bool{}
	for _, e := range added {
		c.added[transaction.TopicPartition{Topic: e.topic.Name, Partition: e.index}] = true
	}
	return each(ctx, len(added), func(ctx context.Context, i int) error {
		e, p := added[i], added[i].partition()
		asked, cancel := context.WithTimeout(ctx, queryTimeout)
		defer cancel()
		response, err := c.callLeader(asked, p, chunks.Request{FindTransaction: &p}, queryTimeout)
		if response.Transactional || err != nil && err != errDeleted {
			return fmt.Errorf("%s-%d was created while the cut was taken", e.topic.Name, e.index)
		}
		return nil
	})
}
