package deadletter

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Actor writes letters. See the package comment for its card.
type Actor struct {
	options Options
	log     zerolog.Logger           // sampled
	open    map[uint64]*letter       // being written, by token
	queue   []*letter                // that wait for one of them
	served  map[uint64]link.Incoming // writes for other nodes, by token
	last    uint64                   // token
}

// letter is the records of one Send.
type letter struct {
	Send
	next   protocol.Offset // that is not written yet
	end    protocol.Offset // after those of the write under way
	failed int             // attempts in a row
	unread int             // attempts in a row to read the records that are to be copied
}

const (
	// maxOpen bounds the letters that are written at the same time, and those for other nodes.
	maxOpen = 64
	// attempts, with pauses from firstPause to longestPause, are made before a letter is given up.
	attempts     = 5
	firstPause   = time.Second
	longestPause = 30 * time.Second
	// patience is how long one attempt may take.
	patience = 30 * time.Second
)

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				options: options, open: map[uint64]*letter{}, served: map[uint64]link.Incoming{},
				log: options.Log.Sample(&zerolog.BurstSampler{Burst: 3, Period: time.Minute}),
			}
		},
		Log: &options.Log,
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case Send:
		a.queue = append(a.queue, &letter{Send: m, next: m.First})
		a.proceed(c)
	case again:
		a.write(c, m.token)
	case group.Proposed:
		a.onProposed(c, m)
	case link.Returned:
		a.ended(c, m.Token, m.Err)
	case metadata.Submitted:
		a.onSubmitted(c, m)
	case link.Incoming:
		a.onIncoming(c, m)
	case kit.Stopping:
		for _, one := range kit.InOrder(a.served) {
			one.Refuse(kit.ErrStopped)
		}
	}
}

// proceed begins as many letters as may be under way.
func (a *Actor) proceed(c *kit.Context) {
	for len(a.queue) > 0 && len(a.open) < maxOpen {
		a.last++
		a.open[a.last] = a.queue[0]
		a.queue = a.queue[1:]
		a.write(c, a.last)
	}
}

var (
	errNoTopic  = errors.New("the topic does not exist, and none may be made")
	errNotAllow = errors.New("the topic does not allow dead letters: " + EnabledTopic + " is false")
	errInternal = errors.New("its name begins with __")
	errNoLeader = errors.New("the topic has no leader here")
	errDiskLow  = errors.New("the disk is nearly full")
)

// write writes the next records of a letter, as many as one batch takes.
func (a *Actor) write(c *kit.Context, token uint64) {
	one := a.open[token]
	if one == nil {
		return
	}
	settings := a.options.Settings(one.Group)
	if settings.Topic == "" { // switched off meanwhile
		a.close(c, token)
		return
	}
	topic := a.options.Image().Topic(settings.Topic)
	switch err := a.check(settings, topic); {
	case err != nil:
		a.giveUp(c, token, err)
	case topic == nil:
		enabled := "true"
		a.options.Metadata.Tell(metadata.Submit{
			Request: controller.CreateTopic{
				Name: settings.Topic, Partitions: controller.FromDefault, ReplicationFactor: controller.FromDefault,
				Configs: map[string]*string{EnabledTopic: &enabled},
			},
			Timeout: patience, ReplyTo: c.Self(), Token: token,
		})
	default:
		a.append(c, token, topic, settings)
	}
}

// check tells what speaks against a topic for good.
func (a *Actor) check(s Settings, topic *image.Topic) error {
	switch {
	case strings.HasPrefix(s.Topic, "__"):
		return errInternal
	case !strings.HasPrefix(s.Topic, s.Prefix):
		return fmt.Errorf("its name does not begin with %q", s.Prefix)
	case topic == nil && !s.Create:
		return errNoTopic
	case topic != nil && !strings.EqualFold(a.options.Layers(topic).TopicValue(EnabledTopic), "true"):
		return errNotAllow
	}
	return nil
}

// append sends a batch to the leader of its partition, on whatever node that is.
func (a *Actor) append(c *kit.Context, token uint64, topic *image.Topic, settings Settings) {
	one := a.open[token]
	index := one.Source.Partition % int32(len(topic.Partitions))
	kept, _ := topic.Partition(index)
	replica := a.options.Replicas.LookupID(topic.ID, index)
	leader := a.options.Leaders.Newest(kept.Group, replica, a.options.Node)
	most := partition.ConfigOf(a.options.Layers(topic)).MaxMessageBytes
	records, err := one.compose(c.Now(), settings.Copy, most)
	if err == nil {
		one.unread = 0
	} else if one.unread++; one.unread >= attempts { // The headers alone still say where the records are.
		a.log.Error().Err(err).Str("group", one.Group).Str("topic", one.Source.Topic).
			Int32("partition", one.Source.Partition).Int64("offset", int64(one.next)).
			Msg("cannot read records; their dead letters go without content")
		records, err = one.compose(c.Now(), false, most)
	}
	switch {
	case err != nil:
		a.retry(c, token, one.unread)
	case leader.Node == partition.NoLeader:
		a.ended(c, token, errNoLeader)
	case leader.Node == a.options.Node:
		if err := a.propose(c, replica, records, token); err != nil {
			a.ended(c, token, err)
		}
	default:
		body := binary.BigEndian.AppendUint32(append([]byte(nil), topic.ID[:]...), uint32(index))
		a.options.Links.Link(leader.Node).Tell(link.Call{
			Node: leader.Node, Service: link.ServiceLetters, Body: append(body, records...), Timeout: patience,
			ReplyTo: c.Self(), Token: token,
		})
	}
}

// propose appends a batch to a partition, which is led here.
func (a *Actor) propose(c *kit.Context, replica *partition.Replica, records batch.Batch, token uint64) error {
	switch {
	case replica == nil || !replica.Leadership().Ready:
		return errNoLeader
	case a.options.Low != nil && a.options.Low():
		return errDiskLow
	}
	replica.Core.Tell(group.Propose{
		Request: partition.Append{Batch: records, AppendTime: -1}, ReplyTo: c.Self(), Token: token,
	})
	return nil
}

// onProposed hears of a write on this node, which may be for another one.
func (a *Actor) onProposed(c *kit.Context, m group.Proposed) {
	if one, waits := a.served[m.Token]; waits {
		delete(a.served, m.Token)
		one.ReplyTo.Tell(link.Answer{Token: one.Token, Err: m.Err})
		return
	}
	a.ended(c, m.Token, m.Err)
}

// onSubmitted hears that the topic was made, perhaps by another node. Soon it will have a leader.
func (a *Actor) onSubmitted(c *kit.Context, m metadata.Submitted) {
	if m.Err == nil || protocol.CodeOf(m.Err) == protocol.TopicAlreadyExists {
		m.Err = errNoLeader
	}
	a.ended(c, m.Token, m.Err)
}

// ended goes on behind what was written, or tries it again after a pause.
func (a *Actor) ended(c *kit.Context, token uint64, err error) {
	one := a.open[token]
	switch {
	case one == nil:
	case err != nil:
		if one.failed++; one.failed >= attempts {
			a.giveUp(c, token, err)
			return
		}
		a.retry(c, token, one.failed)
	default:
		a.options.Metrics.wrote(int(one.end - one.next))
		if one.next, one.failed = one.end, 0; one.next > one.Last {
			a.close(c, token)
			return
		}
		a.write(c, token)
	}
}

// retry schedules the next attempt after so many failures.
func (a *Actor) retry(c *kit.Context, token uint64, failures int) {
	c.After(min(cmp.Or(a.options.Pause, firstPause)<<(failures-1), longestPause), again{token})
}

func (a *Actor) giveUp(c *kit.Context, token uint64, err error) {
	one := a.open[token]
	a.options.Metrics.gaveUp(int(one.Last-one.next) + 1)
	a.log.Error().Err(err).Str("group", one.Group).Str("letters", a.options.Settings(one.Group).Topic).
		Str("topic", one.Source.Topic).Int32("partition", one.Source.Partition).
		Int64("first", int64(one.next)).Int64("last", int64(one.Last)).
		Msg("cannot write to a dead-letter topic; the records are given up without")
	a.close(c, token)
}

// close tells the share-partition that it need not wait for a letter.
func (a *Actor) close(c *kit.Context, token uint64) {
	one := a.open[token]
	delete(a.open, token)
	one.ReplyTo.Tell(Delivered{First: one.First, Last: one.Last})
	a.proceed(c)
}

// onIncoming writes the letters of another node.
func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	const head = 16 + 4
	err := error(link.ErrBusy)
	if len(a.served) < maxOpen {
		err = errNoLeader
		if len(m.Body) > head {
			var records batch.Batch
			index := int32(binary.BigEndian.Uint32(m.Body[16:]))
			if records, err = batch.Check(m.Body[head:], len(m.Body)); err == nil {
				a.last++
				err = a.propose(c, a.options.Replicas.LookupID(image.TopicID(m.Body[:16]), index), records, a.last)
			}
		}
	}
	if err != nil {
		m.Refuse(err)
		return
	}
	a.served[a.last] = m
}
