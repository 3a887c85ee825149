package sim

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// mirrorName is the name of the mirror in both clusters.
const mirrorName = "standby"

func mirrorsOf(broker kit.Address) kit.Address { return broker.Child("mirrors") }

// askMirrors sends a request of package api to a node.
func (s *mirrorSite) askMirrors(to int32, request any, answer func(response any, err error)) {
	s.operator.askPart(to, mirrorsOf,
		func(replyTo kit.Address) any { return mirror.Request{Body: request, ReplyTo: replyTo} },
		func(message any, err error) {
			m, _ := message.(mirror.Responded)
			answer(m.Body, cmp.Or(err, m.Err))
		})
}

// operate runs the simulation until a request of package api is answered. obstacle is its error, or "".
func operate[R any](s *mirrorSite, request any) (response R, obstacle string) {
	obstacle = errReset.Error()
	s.converse(func(to int32, answered func()) {
		s.askMirrors(to, request, func(body any, err error) {
			if answered(); err != nil {
				obstacle = err.Error()
				return
			}
			response, obstacle = *body.(*R), ""
		})
	})
	return response, obstacle
}

// converse asks any node, and runs the simulation until there is an answer or the node has crashed.
func (s *mirrorSite) converse(ask func(to int32, answered func())) {
	n, answered := s.nemesis.one(), false
	l := n.process
	ask(n.id, func() { answered = true })
	s.await(2*requestTimeout, func() bool { return answered || l != nil && l.dead })
}

func (s *mirrorSite) change(request api.Change) (obstacle string) {
	request.Name = mirrorName
	s.log("mirror %s %v", request.Action, request.Topics)
	_, obstacle = operate[api.Changed](s, request)
	return obstacle
}

// status returns that of the mirror if the node that is asked knows all of its topics.
func (s *mirrorSite) status() (status api.Mirror, obstacle string) {
	all, obstacle := operate[api.Status](s, api.Describe{Name: mirrorName})
	if obstacle != "" {
		return status, obstacle
	}
	if status = all.Mirrors[0]; len(status.Topics) < len(s.options.topics) {
		return status, "the status lacks a topic"
	}
	return status, ""
}

func partitionsIn(status api.Mirror) iter.Seq2[history.Place, api.Partition] {
	return func(yield func(history.Place, api.Partition) bool) {
		for _, topic := range status.Topics {
			for _, one := range topic.Partitions {
				if !yield(history.Place{Topic: topic.Name, Partition: one.Index}, one) {
					return
				}
			}
		}
	}
}

// send runs the simulation until a Kafka request is answered, whatever the answer is.
func (s *mirrorSite) send(request kmsg.Request) {
	s.converse(func(to int32, answered func()) {
		s.operator.request(to, request, func(kmsg.Response, error) { answered() })
	})
}

// compactAfter has the compacted topic cleaned every few seconds, except for records that are younger than
// lag.
func (s *mirrorSite) compactAfter(lag time.Duration) {
	const key = "min.compaction.lag.ms"
	value := fmt.Sprint(lag.Milliseconds())
	s.pair.insist("the compaction is set", func() string {
		if s.image.Topic(compactedTopic).Configs[key] == value {
			return ""
		}
		s.send(alterConfigs(kmsg.ConfigResourceTypeTopic, compactedTopic, [2]string{"cleanup.policy", "compact"},
			[2]string{"segment.ms", "3000"}, [2]string{"min.cleanable.dirty.ratio", "0.01"}, [2]string{key, value}))
		return "it has another lag"
	})
}

// deleteTopic deletes by the id, so that a late request cannot hit the next copy.
func (s *mirrorSite) deleteTopic(name string) {
	doomed := s.image.Topic(name)
	s.log("topic %s is deleted", name)
	s.pair.insist("topic "+name+" is deleted", func() string {
		if doomed == nil || s.image.TopicByID(doomed.ID) == nil {
			return ""
		}
		s.send(&kmsg.DeleteTopicsRequest{
			Version: 6, TimeoutMillis: 10_000, Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: doomed.ID}},
		})
		return "it is still there"
	})
}

// follow does what the commands mirror add and mirror reverse do, and repeats that after any error.
func (p *sitePair) follow(reverses bool) {
	request := api.Add{Mirror: image.Mirror{Name: mirrorName, Reverses: reverses}}
	for _, n := range p.source.nodes {
		request.Seeds = append(request.Seeds, clientAddress(n.id))
	}
	p.standby.log("mirror add, reverses: %t", reverses)
	p.insist("the mirror is stored", func() string {
		obstacle := p.tryAdding(request)
		if strings.Contains(obstacle, "no selected topic of the source was promoted") && !p.source.hasForked() {
			request.Reverses = false
		}
		return obstacle
	})
	p.awaitCopies()
	if len(p.openEnds) > 0 { // A partition that has taken a record after the comparison has to fail.
		p.copyFailedAgain(p.world.scheduler.now)
		clear(p.openEnds)
	}
	for _, place := range p.standby.places {
		p.standby.logOf(place).final = 0
	}
	p.following, p.source.stepRisk, p.standby.stepRisk = true, 0, 0
	p.firstWhole = len(p.world.ledger.transactions)
}

func (p *sitePair) tryAdding(request api.Add) (obstacle string) {
	standby := p.standby
	add := func(dryRun bool) (api.Plan, string) {
		request.DryRun = dryRun
		plan, obstacle := operate[api.Plan](standby, request)
		return plan, cmp.Or(obstacle, strings.Join(plan.Refusals, "; "))
	}
	plan, obstacle := add(true)
	if obstacle != "" {
		return obstacle
	}
	for _, topic := range plan.Topics {
		switch standby.checkPlanned(topic); {
		case topic.State == api.Returns:
			request.Adopt = append(request.Adopt, api.Adoption{Topic: topic.Name, ID: topic.ID, Ends: topic.Ends})
			for index, end := range topic.Ends {
				if !topic.Final {
					p.openEnds[history.Place{Topic: topic.Name, Partition: int32(index)}] = end
				}
			}
		case topic.State != api.Diverged && topic.State != api.Exists:
		case topic.Final && topic.State == api.Diverged && topic.Truncates && p.world.options.seed%4 > 0:
			standby.exposure[returnsByTruncation]++
			request.Adopt = append(request.Adopt,
				api.Adoption{Topic: topic.Name, ID: topic.ID, Ends: topic.Ends, Truncate: true, Kept: topic.Kept})
		case topic.Final:
			standby.exposure[returnsByCopy]++
			standby.deleteTopic(topic.Name)
		default:
			obstacle = cmp.Or(standby.change(api.Change{Action: api.Seal, Topics: []string{topic.Name}}),
				"topic "+topic.Name+" may still change")
		}
	}
	if obstacle == "" {
		_, obstacle = add(false)
	}
	if obstacle == "" {
		standby.exposure[returnsInPlace] += len(request.Adopt)
	}
	return obstacle
}

// awaitCopies waits until the metadata of the standby has all topics. They need not have a record yet.
func (p *sitePair) awaitCopies() {
	p.insist("the standby has all topics", func() string {
		for _, one := range p.standby.options.topics {
			if topic := p.standby.image.Topic(one.name); topic == nil || !topic.Copy.Follows() {
				return one.name + " does not follow"
			}
		}
		return ""
	})
}

// switchOver makes the standby the source. Clients go on writing to both sites.
func (p *sitePair) switchOver() {
	s, source, standby := p.world.scheduler, p.source, p.standby
	source.stepRisk = pick(p.world, 0, 0, 0.05, 0.2)
	standby.stepRisk = source.stepRisk
	committed := source.consumer.positions()
	if s.chance(0.2) {
		p.interruptPromotion()
	}
	if p.following = false; s.chance(0.5) {
		p.promote()
		p.finishSwitch(true, committed)
		return
	}
	p.failOver()
}

// finishSwitch waits until all partitions of the standby are writable, checks them, and swaps the roles. A
// planned switch has to bring the offsets that were committed before it.
func (p *sitePair) finishSwitch(planned bool, committed map[history.Place]int64) (status api.Mirror) {
	source, standby := p.source, p.standby
	p.insist("all partitions are writable", func() (obstacle string) {
		status, obstacle = standby.status()
		for place, one := range partitionsIn(status) {
			if one.State != api.Promoted {
				return fmt.Sprintf("%s is %s: %s", nameOf(place), one.State, one.Problem)
			}
		}
		return obstacle
	})
	if p.world.broken != nil {
		return status
	}
	p.checkForks(status, planned)
	if planned {
		standby.expectPositions(committed)
	}
	clear(source.consumer.acked)
	p.source, p.standby = standby, source
	return status
}

// interruptPromotion begins a promotion. It is then given up, or left for the next command to meet.
func (p *sitePair) interruptPromotion() {
	s := p.world.scheduler
	p.following = false
	p.standby.change(api.Change{Action: api.Promote, Timeout: s.between(time.Second, 5*time.Second)})
	p.world.pass(s.between(0, 3*time.Second>>s.random.IntN(5)))
	if s.chance(0.5) || p.standby.change(api.Change{Action: api.Resume}) != "" {
		return
	}
	follows := func(t *image.Topic) bool { return t.Copy.Is(image.Following) && t.Copy.GivenUp != "" }
	topics := image.MirroredTopics(p.standby.image, mirrorName)
	if !slices.ContainsFunc(topics, func(t *image.Topic) bool { return !follows(t) }) {
		p.world.exposure[promotionsEnded]++
		p.awaitProducers() // The source has to become writable again.
	}
}

func (p *sitePair) promote() {
	p.world.exposure[promotions]++
	p.insist("all topics are promoted", func() string {
		status, obstacle := p.standby.status()
		for _, topic := range status.Topics {
			if topic.Promoted && p.standby.image.Topic(topic.Name).Copy.Follows() {
				return "a node that is cut off has reported an earlier promotion"
			}
			if !topic.Promoted {
				obstacle = cmp.Or(obstacle, status.Waiting, topic.Name+" follows")
			}
			if !topic.Promoted && topic.Deadline.IsZero() {
				request := api.Change{Action: api.Promote, Timeout: 10 * time.Second}
				if p.world.options.seed%2 == 0 {
					request.ReadOnlyFor = 5 * time.Second
				}
				return cmp.Or(p.standby.change(request), obstacle)
			}
		}
		return obstacle
	})
}

// drill lets the clients write to the standby for a while, and discards that.
func (p *sitePair) drill() {
	s, standby := p.world.scheduler, p.standby
	p.following = false
	standby.stepRisk = pick(p.world, 0, 0, 0.05, 0.2)
	p.insist("the drill has begun", func() string { return standby.change(api.Change{Action: api.Failover, Drill: true}) })
	p.world.pass(s.between(0, 5*time.Second))
	p.insist("the drill is discarded", func() string { return standby.change(api.Change{Action: api.Discard}) })
	p.awaitCopies()
	p.world.exposure[drills]++
	p.following, standby.stepRisk = true, 0
}

// failOver begins without a flag, and takes one only from a refusal. Most operators prefer any other to
// --as-is.
func (p *sitePair) failOver() {
	s := p.world.scheduler
	p.world.exposure[failovers]++
	if s.chance(0.5) {
		p.source.cutOff(p.source.nodes, s.between(2*time.Second, 12*time.Second))
		p.world.pass(s.between(0, 2*time.Second))
	}
	request, isCareful := api.Change{Name: mirrorName, Action: api.Failover}, s.chance(0.75)
	p.insist("the failover is stored", func() string {
		obstacle := p.standby.tryFailover(request)
		switch offers := func(flag string) bool { return strings.Contains(obstacle, flag) }; {
		case isCareful && offers("--abandon-source") && !request.AbandonSource:
			request.AbandonSource = true
		case isCareful && offers("--consistent") && !request.Consistent:
			request.Consistent = true
		case offers("--as-is"):
			request.AsIs, request.Consistent = true, false
		}
		return obstacle
	})
	status := p.finishSwitch(false, nil)
	if request.AsIs {
		p.world.exposure[failoversAsIs]++
	} else {
		p.source.checkWhole(status)
	}
	if s.chance(0.5) { // Otherwise the reverse may come before the fence.
		p.standby.checkFenced()
	}
}

// tryFailover sends the requests of the command mirror failover --yes, and saves no records.
func (s *mirrorSite) tryFailover(request api.Change) (obstacle string) {
	trial := request
	trial.DryRun = true
	changed, obstacle := operate[api.Changed](s, trial)
	request.AbandonSource = request.AbandonSource || changed.SourceGone
	if obstacle == "" && changed.Cut != nil {
		freeze := request
		freeze.Action = api.Freeze
		if changed, obstacle = operate[api.Changed](s, freeze); changed.Cut != nil {
			request.CutAt = changed.Cut.At.UnixMilli()
		}
	}
	if obstacle != "" {
		return obstacle
	}
	return s.change(request)
}
