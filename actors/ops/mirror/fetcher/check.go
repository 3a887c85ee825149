package fetcher

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/protocol"
)

// check asks the source for the bounds of the lane's unchecked partitions, and lets those fetch that agree
// with it.
func (a *Actor) check(c *kit.Context, l *lane) {
	cursors := a.cursorsOf(l, unchecked)
	if l.unchecked = false; len(cursors) == 0 {
		a.advance(c)
		return
	}
	places, epochs := make([]site.Place, len(cursors)), map[site.Place]int32{}
	for i, p := range cursors {
		p.become(c, checking)
		places[i], epochs[p.place] = p.place, p.SourceEpoch
	}
	list := func(bound site.Bound, found site.Offsets) steps.Step {
		return func(c *kit.Context, done steps.Done) {
			request := site.ListOffsets(places, bound, func(place site.Place) int32 { return epochs[place] })
			site.Send(c, a.source, a.call(l, request), func(c *kit.Context, r *kmsg.ListOffsetsResponse, err error) {
				found.Add(places, r, err)
				done(c, err)
			})
		}
	}
	starts, ends, epochEnds := site.Offsets{}, site.Offsets{}, site.Offsets{}
	l.busy, l.checkedLast = true, true
	askEpochs := a.askEpochs(l, cursors, epochEnds)
	steps.Together(list(site.LogStart, starts), list(site.HighWatermark, ends), askEpochs)(
		c, func(c *kit.Context, err error) {
			if l.busy = false; err != nil {
				a.disconnect(c, l, err)
				return
			}
			a.onChecked(c, l, cursors, starts, ends, epochEnds)
		})
}

// askEpochs returns the step that finds where the source has ended the epochs of the cursors' last batches.
func (a *Actor) askEpochs(l *lane, cursors []*cursor, found site.Offsets) steps.Step {
	request := kmsg.NewPtrOffsetForLeaderEpochRequest()
	request.ReplicaID = -1
	for _, p := range cursors {
		if found[p.place] = (site.Offset{At: protocol.NoOffset}); !p.tail.asksEpoch() {
			continue
		}
		if n := len(request.Topics); n == 0 || request.Topics[n-1].Topic != p.place.Topic {
			request.Topics = append(request.Topics, kmsg.OffsetForLeaderEpochRequestTopic{Topic: p.place.Topic})
		}
		topic := &request.Topics[len(request.Topics)-1]
		topic.Partitions = append(topic.Partitions, kmsg.OffsetForLeaderEpochRequestTopicPartition{
			Partition: p.place.Partition, CurrentLeaderEpoch: p.SourceEpoch, LeaderEpoch: int32(p.tail.last.Epoch),
		})
		delete(found, p.place)
	}
	if len(request.Topics) == 0 {
		return steps.InOrder()
	}
	return func(c *kit.Context, done steps.Done) {
		call := a.call(l, request)
		site.Send(c, a.source, call, func(c *kit.Context, r *kmsg.OffsetForLeaderEpochResponse, err error) {
			for i := 0; err == nil && i < len(r.Topics); i++ {
				for _, p := range r.Topics[i].Partitions {
					end := site.Offset{At: protocol.Offset(p.EndOffset), Err: kafkaclient.ErrorOf(p.ErrorCode, nil)}
					// Kafka before 2.3 answers only brokers. The comparison of the last batch has to do then.
					if protocol.Code(p.ErrorCode) == protocol.ClusterAuthorizationFailed {
						end = site.Offset{At: protocol.NoOffset}
					}
					found[site.Place{Topic: r.Topics[i].Topic, Partition: p.Partition}] = end
				}
			}
			done(c, err)
		})
	}
}

func (a *Actor) onChecked(c *kit.Context, l *lane, cursors []*cursor, starts, ends, epochEnds site.Offsets) {
	var passed, losing []*cursor
	outdated := false
	for _, p := range cursors {
		start, end, epochEnd := starts.Of(p.place), ends.Of(p.place), epochEnds.Of(p.place)
		if p.step != checking {
			continue
		}
		if err := cmp.Or(start.Err, end.Err, epochEnd.Err); err != nil {
			outdated = a.refused(c, p, err) || outdated
			continue
		}
		c.Guard(func() { p.Progress.SetSourceEnd(end.At) })
		switch err := p.tail.check(bounds{start.At, end.At, epochEnd.At, p.SourceEpoch, p.outOfRange}); {
		case err != nil && p.mayAskDeposedLeader(c.Now()):
			a.retry(c, p, fmt.Errorf("broker %s leads in an older epoch than the copy has", a.options.Broker))
			outdated = true
		case err != nil:
			a.retry(c, p, err)
		case start.At > max(p.tail.next, p.reported) && (p.tail.next > 0 || p.Progress.CurrentAt() > 0) &&
			!a.isPurged(p):
			losing = append(losing, p)
		default:
			passed = append(passed, p)
		}
	}
	for _, p := range passed {
		p.become(c, fetching)
	}
	if len(losing) > 0 {
		a.reportLoss(c, losing)
	}
	if outdated {
		c.Parent().Tell(Outdated{})
	}
}

// failUnlessCompacted asks the source for the policy of a cursor's topic. If that compacts, the cursor tries
// again until the config is copied.
func (a *Actor) failUnlessCompacted(c *kit.Context, p *cursor, failure error) {
	p.become(c, checking)
	run, topic := p.run, &site.Topic{Name: p.place.Topic}
	a.source.DescribeConfigs([]*site.Topic{topic})(c, func(c *kit.Context, err error) {
		switch err = cmp.Or(err, topic.ConfigsErr); {
		case p.run != run:
		case err != nil:
			a.retry(c, p, fmt.Errorf("the source does not tell whether it compacts the topic: %w", err))
		case topic.IsCompacted():
			a.retry(c, p, errors.New("the source compacts the topic now, and that config is not copied yet"))
		default:
			a.retry(c, p, fmt.Errorf("broker %s: %w", a.options.Broker, failure))
		}
	})
}

// deposedLeaderTime is how long a broker that was frozen may answer as the leader of a former epoch.
const deposedLeaderTime = 10 * time.Second

// mayAskDeposedLeader reports whether it is too early to take a leader with an older epoch than the copy's
// for a source that has lost records.
func (p *cursor) mayAskDeposedLeader(now time.Time) bool {
	if p.SourceEpoch < 0 || p.SourceEpoch >= int32(p.tail.last.Epoch) {
		return false
	}
	p.doubtedAt = cmp.Or(p.doubtedAt, now)
	return now.Sub(p.doubtedAt).Abs() < deposedLeaderTime
}

// isPurged reports whether the source deletes the records of a partition only once they are processed. Kafka
// Streams does so in its repartition topics, which it creates without a retention.
func (a *Actor) isPurged(p *cursor) bool {
	config := p.Replica.Config().Log
	return strings.HasSuffix(p.place.Topic, "-repartition") && !a.assignment.KeepRetention &&
		config.RetentionMs < 0 && config.RetentionBytes < 0
}

// maxNamedLosses bounds the partitions that one report of loss names.
const maxNamedLosses = 10

// reportLoss stores that the source has deleted records before they were copied. The cursors skip them only
// after that, when they are checked again.
func (a *Actor) reportLoss(c *kit.Context, cursors []*cursor) {
	text := "the source of mirror " + a.options.Mirror.Name + " has deleted records before they were copied:"
	runs := make([]int, len(cursors))
	for i, p := range cursors {
		if runs[i] = p.run; i < maxNamedLosses {
			text += fmt.Sprintf(" %s lacks the offsets %d to %d,", p.place, p.tail.next, p.tail.skipTo-1)
		}
	}
	if text = text[:len(text)-1]; len(cursors) > maxNamedLosses {
		text += fmt.Sprintf(", and %d more partitions lack some", len(cursors)-maxNamedLosses)
	}
	a.options.Local.Submit(controller.ReportLoss(text))(c, func(c *kit.Context, err error) {
		for i, p := range cursors {
			switch {
			case p.run != runs[i]:
			case err != nil:
				a.retry(c, p, fmt.Errorf("cannot report that the source has deleted records: %w", err))
			default:
				p.reported = p.tail.skipTo
				p.become(c, unchecked)
			}
		}
	})
}
