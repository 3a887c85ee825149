package sim

import (
	"fmt"
	"maps"
	"time"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// watchLogs reads the logs of both sites far more often than anything can be compacted, and checks them.
func (p *sitePair) watchLogs() {
	p.source.readLogs()
	p.standby.readLogs()
	for _, place := range p.source.places {
		log := p.standby.logOf(place)
		if p.following {
			p.checkPrefix(place, log.end)
		}
		if topic := p.standby.image.Topic(place.Topic); topic != nil && topic.Copy.Follows() {
			log.final = 0
		}
		p.standby.expect(log.final == 0 || log.end == log.final, "%s has grown from %d to %d after a promotion",
			nameOf(place), log.final, log.end)
	}
	p.standby.eachReplica(func(place history.Place, r *partition.Replica) {
		state := r.CopyState()
		compared, wasOpen := p.openEnds[place]
		hasCause := p.rewinding || wasOpen && r.View().End() > compared
		p.standby.expect(state.Phase != image.Failed || hasCause || !r.Leadership().Ready,
			"%s has failed without a cause: %s", nameOf(place), state.Failure)
	})
	p.world.scheduler.after(200*time.Millisecond, p.watchLogs)
}

// checkPrefix checks a partition of the standby before an offset. After the source has lost its tail, it may
// be a prefix of the old log or of the new one, but no mixture.
func (p *sitePair) checkPrefix(place history.Place, before int64) {
	copied := p.standby.logOf(place)
	difference := copied.differenceFrom(p.source.logOf(place), before)
	if lost := p.source.lostLogs[place]; difference != "" && lost != nil && copied.end <= lost.end {
		difference = copied.differenceFrom(lost, before)
	}
	p.standby.expect(difference == "", "%s is no prefix of its source: %s", nameOf(place), difference)
}

func (p *sitePair) watchStatus() {
	if p.following {
		p.checkStatus()
	}
	p.world.scheduler.after(p.world.scheduler.about(time.Second), p.watchStatus)
}

// checkStatus asks the standby for its status. Whatever its state, a partition with an age has all that the
// source had acknowledged so long ago.
func (p *sitePair) checkStatus() {
	standby, asked := p.standby, p.world.scheduler.now
	standby.readLogs()
	sources, copies := maps.Clone(p.source.logs), maps.Clone(standby.logs)
	standby.askMirrors(standby.operator.anyNode(), api.Describe{Name: mirrorName}, func(response any, err error) {
		if err != nil {
			return
		}
		standby.readLogs()
		for place, one := range partitionsIn(response.(*api.Status).Mirrors[0]) {
			standby.expect(one.State != api.Current || one.Age != nil && *one.Age <= api.CurrentWithin.Seconds(),
				"%s is called current without a recent age", nameOf(place))
			if one.Age != nil && copies[place] == standby.logs[place] {
				standby.checkComplete(place, sources[place], completeAt(asked, one), int64(one.End))
			}
		}
	})
}

// completeAt returns the time as of which a partition is called complete, in a status that was asked for
// then.
func completeAt(asked time.Time, one api.Partition) time.Time {
	return asked.Add(-time.Duration(*one.Age * float64(time.Second)))
}

func (s *mirrorSite) checkComplete(place history.Place, source *observedLog, at time.Time, end int64) {
	s.exposure[agesChecked]++
	if missing, found := s.logOf(place).lacks(source.acks, at, end); found {
		s.violate("%s is called complete as of %v with the end %d, but lacks %v", nameOf(place), at.Sub(epoch),
			end, missing)
	}
}

// checkForks checks the standby once all of its partitions are writable. planned says that it was promoted.
func (p *sitePair) checkForks(status api.Mirror, planned bool) {
	source, standby := p.source, p.standby
	source.readLogs()
	standby.readLogs()
	source.checkAcks()
	for place, one := range partitionsIn(status) {
		name, original, fork := nameOf(place), source.logOf(place), one.Fork
		if fork == nil { // It has not begun to follow.
			fork = new(partition.Fork)
		}
		standby.log("%s has forked: %+v", name, *fork)
		standby.exposure[abortsAtFork] += fork.AbortedCount
		p.checkPrefix(place, int64(fork.Offset))
		standby.expect(one.Stable >= fork.Offset, "a transaction of the source is still open at offset %d of %s",
			one.Stable, name)
		if fork.CurrentAt > 0 {
			standby.checkComplete(place, original, time.UnixMilli(fork.CurrentAt), int64(fork.Offset))
		}
		if original.final = 0; planned {
			original.final = int64(fork.Offset)
			standby.expect(original.end == original.final && fork.AbortedCount == 0,
				"after a promotion, %s has the fork %+v, and its source ends at %d", name, *fork, original.end)
		}
	}
}

// checkWhole checks that a failover has left each transaction whole or absent.
func (s *mirrorSite) checkWhole(status api.Mirror) {
	forks := map[history.Place]int64{}
	for place, one := range partitionsIn(status) {
		if one.Fork != nil {
			forks[place] = int64(one.Fork.Offset)
		}
	}
	if len(status.Topics) > 0 && !status.Topics[0].CutAt.IsZero() {
		s.exposure[failoversToCut]++
	}
	split := s.splitTransaction(forks)
	s.expect(split == nil, "the failover at %v has split the transaction %+v", forks, split)
}

// checkFenced waits until a former source is read-only, and checks that it then acknowledges no new record.
func (s *mirrorSite) checkFenced() {
	ends := map[history.Place]int64{}
	s.pair.insist("the former source is fenced", func() string {
		s.eachReplica(func(place history.Place, r *partition.Replica) {
			if r.CopyState().Phase == image.Sealed {
				ends[place] = int64(r.View().End())
			}
		})
		if len(ends) < len(s.places) {
			return fmt.Sprint("the sealed partitions are only ", ends)
		}
		return ""
	})
	s.exposure[fences]++
	s.pass(2 * time.Second)
	for _, place := range s.places {
		for _, ack := range s.logOf(place).acks {
			s.expect(ack.Offset < ends[place], "%s has taken %v despite its fence", nameOf(place), ack)
		}
	}
}

// checkAcks checks that a site has what it has acknowledged, which a clash of producer ids would prevent.
func (s *mirrorSite) checkAcks() {
	for _, place := range s.places {
		log := s.logOf(place)
		if missing, found := log.lacks(log.acks, s.scheduler.now, log.end); found {
			s.violate("%s lacks its own record %v", nameOf(place), missing)
		}
	}
}

// checkPlanned checks the plan for a topic of the former source. After a promotion it goes on in place.
func (s *mirrorSite) checkPlanned(topic api.PlannedTopic) {
	promoted := s.logOf(history.Place{Topic: topic.Name}).final > 0
	s.expect(!promoted || topic.State == api.Returns || topic.State == api.Mirrored,
		"after a promotion, the way back is %+v", topic)
}

// hasForked reports whether any partition knows that it has followed the other site.
func (s *mirrorSite) hasForked() (forked bool) {
	s.eachReplica(func(_ history.Place, r *partition.Replica) {
		forked = forked || r.CopyState().Fork != nil
	})
	return forked
}

// committedOffsets returns the offsets of the group, or nil after an error.
func (s *mirrorSite) committedOffsets() (offsets map[history.Place]int64) {
	answered := false
	s.consumer.fetch(func(fetched map[history.Place]int64) { offsets, answered = fetched, true })
	s.await(3*requestTimeout, func() bool { return answered })
	return offsets
}

// expectPositions checks that a promotion has brought the offsets that were committed before it.
func (s *mirrorSite) expectPositions(committed map[history.Place]int64) {
	s.pair.insist("the group has its offsets", func() string {
		offsets := s.committedOffsets()
		if offsets == nil {
			return "its coordinator does not answer"
		}
		for _, place := range s.places {
			s.expect(offsets[place] >= committed[place], "after a promotion, the group is at offset %d of %s, want %d",
				offsets[place], nameOf(place), committed[place])
		}
		return ""
	})
}

// checkConvergence ends the faults and the clients. The standby must then become equal to the source.
func (p *sitePair) checkConvergence() {
	p.calm = true
	p.awaitProducers()
	p.insist("the group has committed at the source", func() string {
		if len(p.source.consumer.acked) < len(p.source.places) {
			return "it has not"
		}
		return ""
	})
	for _, c := range p.clients {
		c.finish()
	}
	p.insist("the standby is equal to the source", p.difference)
	p.source.checkAcks()
	for _, place := range p.source.places {
		if p.world.broken != nil {
			return
		}
		p.checkPrefix(place, p.standby.logOf(place).end)
		start := p.standby.logOf(place).start
		here, there := p.standby.consume(place, start), p.source.consume(place, start)
		p.standby.expect(maps.Equal(here, there), "a consumer of %s gets %v, and at the source %v", nameOf(place),
			here, there)
	}
}

// difference says in what the standby lags behind an idle source, or returns "".
func (p *sitePair) difference() string {
	for _, c := range p.clients {
		if !c.done() {
			return c.waits()
		}
	}
	status, obstacle := p.standby.status()
	if obstacle != "" {
		return obstacle
	}
	p.source.readLogs()
	p.standby.readLogs()
	for place, one := range partitionsIn(status) {
		log := p.source.logOf(place)
		if one.State != api.Current || int64(one.Start) < log.start || int64(one.Stable) != log.end {
			return fmt.Sprintf("%s is %s from %d to %d, and its source from %d to %d: %s", nameOf(place), one.State,
				one.Start, one.Stable, log.start, log.end, one.Problem)
		}
	}
	if status.State != api.Current || len(status.Problems) > 0 {
		return fmt.Sprintf("the mirror is %s: %v", status.State, status.Problems)
	}
	here, there := p.standby.committedOffsets(), p.source.committedOffsets()
	if here == nil || there == nil || !maps.Equal(here, there) {
		return fmt.Sprintf("the group is at %v, and in the source at %v", here, there)
	}
	return ""
}

// consume returns the committed values of a partition by their offsets, or the last ones by their keys if it
// is compacted.
func (s *mirrorSite) consume(place history.Place, start int64) map[string]string {
	values := map[string]string{}
	s.readFrom(&s.operator, place, start, func(r *broker.Record) {
		seen, err := seenOf(place, r)
		s.expect(err == nil, "a record that nobody wrote stands at %d: %v", r.Offset, err)
		key := fmt.Sprint(r.Offset)
		if place.Topic == compactedTopic {
			key = string(r.Key)
		}
		values[key] = fmt.Sprint(seen.Value, " at ", r.Offset)
		s.ledger.counts.read++
	})
	return values
}
