package restore

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
)

// standbyOutcomes occur many times in fullSeeds runs of the mirrored bank.
var standbyOutcomes = []string{
	"planned switch", "consistent failover", "failover as it is", "drill", "consistent drill", "outage of hours",
	"group rewound", "source that answers", "former source fenced", "record saved", "command interrupted",
	"a topic is truncated at the fork", "cluster of three", "node restarted",
}

func TestStandby(t *testing.T) { runBankSeeds(t, standbyOutcomes, (*bank).runMirrored) }

// auditors is a group without members, which the operator moves back and forth in auditedPartition.
const auditors = "auditors"

var auditedPartition = topicPartition{journalTopic, 0}

// pair is a bank with two clusters. The programs use bank.site, and bank.standby follows it.
type pair struct {
	*bank
	// safe is a tick of the ledger. The standby has all that was acknowledged before it, and a cut since.
	safe          int64
	auditedOffset int64
}

func (b *bank) runMirrored() {
	p, network := &pair{bank: b}, memnet.New()
	b.mirrored = true
	b.found(named("east", network))
	east := b.site
	b.standby = b.startSite(named("west", network))
	b.locked(func() { b.site = east })
	b.standby.mirror("add east --yes --from " + strings.Join(east.Addrs(), ","))
	b.open()
	finish := b.startPrograms()
	for remaining := choose(b.random, 1, 1, 2); remaining > 0; remaining-- {
		p.settle()
		switch number := b.random.IntN(10); {
		case number < 2:
			p.switchAsPlanned()
		case number < 4:
			p.drill()
		case number < 5:
			p.loseTheStandby()
		case number < 7 && remaining == 1:
			p.failOver(false) // The programs would have to rebuild their state.
			b.fail(errFinished)
			return
		default:
			p.failOver(true)
		}
	}
	b.logf("the programs finish")
	finish()
	p.settle()
	b.standby.mirror("verify " + b.site.name)
	b.standby.readOwnState().auditFinished()
	b.fail(errFinished)
}

// settle moves the auditors, and waits until the standby has all that the source has now.
func (p *pair) settle() {
	p.limit.Reset(patience)
	source, standby := newRawClient(p.site.client), newRawClient(p.standby.client)
	p.locked(func() { p.safe = p.tickLocked() })
	since, before := time.Now(), p.auditedOffset
	p.site.await(func() error {
		got, err := source.fetch(p.ctx, auditedPartition, 0, 0)
		if err != nil {
			return err
		}
		p.auditedOffset = p.random.Int64N(got.end + 1)
		return source.commitOffset(p.ctx, auditors, auditedPartition, p.auditedOffset)
	})
	if p.logf("the auditors are at %d", p.auditedOffset); p.auditedOffset < before {
		p.count("group rewound")
	}
	p.standby.awaitStatus(p.site, func(mirror api.Mirror) error {
		if mirror.State != api.Current || len(mirror.Problems) > 0 {
			return errors.New("the standby does not catch up")
		} else if mirror.CutAge == nil || *mirror.CutAge >= time.Since(since).Seconds() {
			return errors.New("there is no new cut")
		}
		offsets, err := standby.committedOffsets(p.ctx, auditors)
		if got, has := offsets[auditedPartition]; err == nil && (!has || got != p.auditedOffset) {
			return fmt.Errorf("the auditors are at %v, and at %d in the source", offsets, p.auditedOffset)
		}
		return err
	})
}

// work lets the programs run through faults in both clusters.
func (p *pair) work() {
	length := between(p.random, 500*time.Millisecond, 6*time.Second)
	defer p.site.disturbFor(length, true)()
	defer p.standby.disturbFor(length, false)()
	for end := time.Now().Add(length); time.Now().Before(end); {
		p.hurry()
		must(p.ctx.Err())
		sleep(p.ctx, between(p.random, 200*time.Millisecond, 2*time.Second))
	}
}

// closeSite takes the programs away from their cluster.
func (p *pair) closeSite() {
	closed := p.site
	p.locked(func() { p.opened, p.site = make(chan struct{}), closed.renewed() })
	closed.cancel()
}

// flip makes the standby the cluster of the programs, which is still closed.
func (p *pair) flip() {
	layout := p.standby.layout()
	p.locked(func() { p.site, p.standby, p.layout = p.standby, p.site, layout })
}

// letHoursPass is rare with a cluster that runs, because its idle time takes real time.
func (p *pair) letHoursPass(running *site) {
	length := between(p.random, time.Hour, 8*time.Hour)
	keepsRunning := len(running.Nodes) == 1 && chance(p.random, 3)
	if keepsRunning {
		p.count("an hour with a running cluster")
		length = time.Hour
	} else {
		running.kill()
	}
	p.logf("%s pass", length)
	p.count("outage of hours")
	p.limit.Reset(length + patience)
	p.locked(func() { p.outageEnd = time.Now().Add(length) })
	sleep(p.ctx, length)
	running.startStopped()
}

// loseTheStandby leaves the source alone for hours.
func (p *pair) loseTheStandby() {
	heal := p.standby.cutFrom(p.site, 100)
	p.work()
	p.standby.kill()
	p.closeSite()
	p.letHoursPass(p.site)
	p.open()
	p.standby.startStopped()
	p.work()
	heal()
}

func (p *pair) reverse() {
	p.standby.mirror(fmt.Sprintf("reverse %s --yes --from %s", p.site.name, strings.Join(p.site.Addrs(), ",")))
}

func (p *pair) switchAsPlanned() {
	p.count("planned switch")
	p.work()
	var commits []offsetCommit // Later ones may reach a source that has handed over.
	p.locked(func() { commits = slices.Clone(p.commits) })
	length := between(p.random, 0, 3*time.Second)
	waits := []func(){p.site.disturbFor(length, false), p.standby.disturbFor(length, false)}
	p.hurry()
	p.standby.mirror("promote --yes " + p.site.name)
	p.closeSite()
	for _, wait := range waits {
		wait()
	}
	p.flip()
	p.locked(func() { p.commits = commits })
	p.site.readState().auditRestored(math.MaxInt64, true)
	p.open()
	p.reverse()
}

// drill writes records and offsets to the standby that no later audit may find.
func (p *pair) drill() {
	p.work()
	consistent, source, standby := chance(p.random, 50), p.site.name, p.standby
	if consistent {
		p.count("consistent drill")
		standby.mirror("failover --drill --consistent --yes " + source)
	} else {
		p.count("drill")
		standby.mirror("failover --drill --yes " + source)
	}
	standby.readOwnState().auditFailedOver(p.safe, consistent, true)
	writer := p.newStray(standby)
	for range 1 + p.random.IntN(5) {
		standby.await(writer.write)
	}
	for _, s := range stages {
		standby.await(func() error {
			return writer.plain.commitOffset(p.ctx, s.to, topicPartition{s.from, 0}, 1000)
		})
	}
	writer.close()
	if p.work(); chance(p.random, 15) {
		p.closeSite()
		p.site.kill()
		p.letHoursPass(standby)
		p.site.startStopped()
		p.open()
	}
	defer standby.disturbFor(between(p.random, 0, 3*time.Second), false)()
	standby.mirror("discard --yes " + source)
}

// failOver loses the source while the standby is behind, and later brings it back with its clients. A
// failover that is not consistent takes the flag that its refusal offers while the source still answers.
func (p *pair) failOver(consistent bool) {
	source, line := p.site, "failover --yes "+p.site.name
	if chance(p.random, 50) {
		p.standby.mirror(fmt.Sprintf("limit %s %dB", source.name, 1024+p.random.IntN(1000)))
	}
	heal := source.cutFrom(p.standby, choose(p.random, 0, 0, 30, 100))
	p.work()
	p.hurry()
	sleep(p.ctx, between(p.random, 0, 200*time.Millisecond))
	p.closeSite()
	answers := !consistent || chance(p.random, 25)
	if !answers {
		source.kill()
	}
	if heal(); answers {
		p.count("source that answers")
		flag := map[bool]string{true: "--abandon-source", false: "--as-is"}[consistent]
		line = p.standby.offered(line, flag)
	}
	if answers && chance(p.random, 50) {
		source.kill()
	} else if !answers && chance(p.random, 20) {
		p.letHoursPass(p.standby)
	}
	p.count(map[bool]string{true: "consistent failover", false: "failover as it is"}[consistent])
	wait := p.standby.disturbFor(between(p.random, 0, 3*time.Second), false)
	p.standby.mirror(line)
	wait()
	p.standby.mirror("limit " + source.name + " unlimited") // A later reverse would keep the limit.
	p.flip()
	found := p.site.readState()
	found.auditFailedOver(p.safe, consistent, false)
	missing, copied := found.missing(), p.site.layout()
	if found.reconcile(); consistent {
		p.open()
		p.hurry()
	}
	p.bringBack(missing, copied)
}
