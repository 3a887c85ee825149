package assigner

import (
	"cmp"
	"errors"
	"maps"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/fetcher"
	"github.com/chronik-go/chronik/actors/ops/mirror/progress"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/partition"
)

// leaders is what the source has last said about the topics of this node.
type leaders struct {
	topics    map[string]*site.Topic
	err       error // of the last request
	askedAt   time.Time
	asking    bool
	outdated  bool
	fruitless int // requests with short pauses
}

// plan says which partitions are fetched from where. Each pass fills the memory of the last one, because
// collecting the garbage of a pass costs an idle node more than the pass itself.
type plan struct {
	byBroker   map[string][]fetcher.Partition
	replicas   []tracked // all that this node leads
	topics     []string  // that have a partition to fetch
	led, total int       // partitions under the bandwidth limit: here, and in the cluster
}

// tracked is a replica with its progress.
type tracked struct {
	replica  *partition.Replica
	progress *progress.Partition
}

func (p *plan) reset() {
	for broker, partitions := range p.byBroker {
		clear(partitions)
		p.byBroker[broker] = partitions[:0]
	}
	clear(p.replicas)
	p.replicas, p.topics, p.led, p.total = p.replicas[:0], nil, 0, 0
}

var (
	errNotAsked = errors.New("the source has not named its leader yet")
	errNoLeader = errors.New("it has no leader at the source")
)

// assign makes the plan, and publishes the progress of all partitions that this node leads.
func (a *Actor) assign(c *kit.Context, mirror *image.Mirror, topics []*image.Topic) {
	result, added := &a.plan, false
	result.reset()
	before := *cmp.Or(a.progress.Partitions.Load(), new(map[*partition.Replica]*progress.Partition))
	for _, topic := range topics {
		hosted, fetched := a.options.Local.Replicas.TopicByID(topic.ID), 0
		active := topic.Copy.Follows() && !topic.Copy.Paused && !mirror.Paused
		source, problem := a.leaders.find(topic)
		for index := range int32(len(topic.Partitions)) {
			replica := hosted.Replica(index)
			if replica == nil || !replica.Leadership().Ready || !replica.IsCopying() {
				continue
			}
			known := before[replica]
			if known == nil {
				known, added = progress.NewPartition(c.Now()), true
			}
			result.replicas = append(result.replicas, tracked{replica, known})
			state := replica.CopyState()
			if active && state.Phase == image.Following && state.Reached(topic.Copy) {
				fetched++
				a.assignPartition(c, result, source, problem, fetcher.Partition{
					Replica: replica, Progress: known, Term: replica.Leadership().Epoch, Since: state.Since,
				})
			}
		}
		if fetched > 0 {
			result.topics = append(result.topics, topic.Name)
		}
		if active && topic.Name != image.SchemasTopic {
			result.led, result.total = result.led+fetched, result.total+len(topic.Partitions)
		}
	}
	maps.DeleteFunc(result.byBroker, func(_ string, all []fetcher.Partition) bool { return len(all) == 0 })
	if added || before == nil || len(before) != len(result.replicas) {
		a.publish(c)
	}
}

func (a *Actor) publish(c *kit.Context) {
	published := make(map[*partition.Replica]*progress.Partition, len(a.plan.replicas))
	for _, one := range a.plan.replicas {
		published[one.replica] = one.progress
	}
	c.Guard(func() { a.progress.Partitions.Store(&published) })
}

func (a *Actor) assignPartition(c *kit.Context, to *plan, source *site.Topic, problem error,
	p fetcher.Partition,
) {
	index := int(p.Replica.Partition)
	if problem == nil && (index >= len(source.Leaders) || source.Leaders[index] == "") {
		problem = errNoLeader
	}
	if problem != nil {
		a.leaders.outdated = true
		c.Guard(func() { p.Progress.SetProblem(new(problem.Error())) })
		return
	}
	p.SourceID, p.SourceEpoch = source.ID, source.Epochs[index]
	to.byBroker[source.Leaders[index]] = append(to.byBroker[source.Leaders[index]], p)
}

// find returns the source of a topic, or why it cannot be fetched.
func (l *leaders) find(topic *image.Topic) (*site.Topic, error) {
	source, asked := l.topics[topic.Name]
	if !asked {
		return nil, cmp.Or(l.err, errNotAsked)
	}
	return source, source.CheckOriginalOf(topic.Copy)
}

// maybeRefresh asks the source for the leaders of topics. The pause grows while that does not help. Every few
// requests go to another broker, since one that is cut off from its cluster names itself for ever.
func (a *Actor) maybeRefresh(c *kit.Context, topics []string) {
	const rotateEvery, maxDoublings = 4, 4
	l := &a.leaders
	age, pause := c.Now().Sub(l.askedAt).Abs(), refreshPause<<min(l.fruitless, maxDoublings)
	if age > 2*refreshPause<<maxDoublings {
		l.fruitless, pause = 0, 0
	}
	switch {
	case l.asking || len(topics) == 0 || !l.outdated && age < refreshInterval:
		return
	case age < pause:
		a.schedule(c, pause-age)
		return
	}
	rotate := !l.outdated || l.fruitless%rotateEvery == rotateEvery-1
	l.asking, l.outdated, l.fruitless = true, false, l.fruitless+1
	a.source.Survey(c, topics, rotate, func(c *kit.Context, survey *site.Survey, err error) {
		l.asking, l.askedAt, l.err = false, c.Now(), err
		if l.outdated = l.outdated || err != nil; err == nil {
			l.topics = survey.Topics
		}
		a.pass(c)
	})
}
