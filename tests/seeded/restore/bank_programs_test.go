package restore

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	tellers           = 3
	accountsPerTeller = 3
	burstSteps        = 2
)

// stage reads one topic, and writes a record for each input to another. Its group has the name of the output.
type stage struct {
	from, to    string
	exactlyOnce bool
}

var stages = []stage{
	{ordersTopic, checkedTopic, true}, {checkedTopic, settledTopic, true}, {ordersTopic, copiesTopic, false},
}

// program is an application with one client. It outlives the clusters, and keeps its producer id and its
// schema id until a cluster refuses them.
type program struct {
	*rawClient
	bank    *bank
	name    string
	random  *rand.Rand
	schema  *avroSchema
	initAt  *site // This cluster has given the producer id.
	hurried int   // So many steps follow without a pause.
}

// startPrograms returns a function that lets the programs finish, and checks what they have done.
func (b *bank) startPrograms() (finish func()) {
	var all []<-chan struct{}
	for i := range tellers {
		all = append(all, b.startProgram(fmt.Sprint("teller", i), true, (*program).transfer))
	}
	written := map[string]<-chan struct{}{ordersTopic: b.startProgram("clerk", false, (*program).takeOrders)}
	for _, s := range stages {
		inputEnds := written[s.from]
		written[s.to] = b.startProgram(s.to, s.exactlyOnce, func(p *program) error { return p.process(s, inputEnds) })
		all = append(all, written[s.to])
	}
	consumer := b.startConsumer()
	return func() {
		close(b.closing)
		for _, done := range all {
			<-done
		}
		must(b.ctx.Err())
		_, err := b.site.register(b.random, "last")
		must(err)
		found := b.site.readState()
		if found.auditFinished(); !b.hasNewTopicIDs {
			consumer.mustHaveRead(found)
		}
	}
}

// startProgram calls work with a new producer epoch until it succeeds.
func (b *bank) startProgram(name string, transactional bool, work func(*program) error) <-chan struct{} {
	return b.spawn(func(random *rand.Rand) {
		implicit := chance(random, 50)
		p := &program{rawClient: newRawClient(b.connect(rawVersions(implicit))), bank: b, name: name, random: random}
		defer p.client.Close()
		b.locked(func() { p.schema = b.schemas[0] })
		if p.implicit = implicit; transactional {
			p.transactionalID = &name
		}
		for {
			p.initAt = b.serving()
			err := p.initProducer(p.initAt.ctx)
			if err == nil {
				if !b.mirrored { // Two clusters give out the same ids.
					b.noteProducerID(p.producerID, name, p.initAt.number)
				}
				if err = work(p); err == nil {
					return
				}
			}
			b.logf("  %s starts again: %v", name, err)
			b.locked(func() { delete(b.transacting, name) })
			sleep(b.ctx, 100*time.Millisecond)
		}
	})
}

// pause waits before the next step.
func (p *program) pause() {
	var burst <-chan struct{}
	p.bank.locked(func() { burst = p.bank.burst })
	if p.hurried > 0 || isClosed(p.bank.closing) {
		p.hurried--
		sleep(p.bank.ctx, between(p.random, 0, 20*time.Millisecond))
		return
	}
	select {
	case <-burst:
		p.hurried = burstSteps - 1
		sleep(p.bank.ctx, between(p.random, 0, 40*time.Millisecond))
	case <-time.After(between(p.random, 300*time.Millisecond, 3*time.Second)):
	}
}

// chooseSchema registers a new version now and then.
func (p *program) chooseSchema() error {
	if !chance(p.random, 5) {
		return nil
	}
	schema, err := p.bank.serving().register(p.random, fmt.Sprint(p.name, "_", p.random.Uint64()))
	if err == nil {
		p.schema = schema
	}
	return err
}

// send writes a record as a part of a write.
func (p *program) send(s *site, w *write, e *entry) error {
	b := p.bank
	b.add(w, e, s.number)
	offset, err := p.produce(s.ctx, e.to, kmsg.Record{
		Key: []byte(e.key), Value: e.schema.encode(e.content),
		Headers: []kmsg.Header{{Key: "serial", Value: fmt.Append(nil, e.serial)}},
	})
	if err != nil {
		return err
	}
	lostSchema := false
	b.locked(func() { e.offset, lostSchema = offset, p.schema.lost })
	if lostSchema {
		b.count("record written with a lost schema")
	}
	if s != p.initAt {
		b.count("record written with an old producer id")
	}
	return nil
}

// sendPlain writes a record outside of transactions.
func (p *program) sendPlain(s *site, e *entry) error {
	w := &write{program: p.name, state: undecided}
	err := p.send(s, w, e)
	if err == nil {
		p.bank.acknowledge(w)
	}
	return err
}

// end commits or aborts a transaction, sometimes after a long time or during a backup. It reports whether it
// has committed.
func (p *program) end(w *write) (bool, error) {
	b := p.bank
	var backup <-chan struct{}
	announced := false
	b.locked(func() { backup, announced = b.backup, b.announced })
	if chance(p.random, 6) && !isClosed(b.closing) {
		sleep(b.ctx, between(p.random, time.Second, 4*time.Second))
	} else if announced && chance(p.random, 80) {
		<-backup
		sleep(b.ctx, between(p.random, 0, b.serving().timeToCut()))
	}
	commit, s := chance(p.random, 85), b.serving()
	if commit {
		b.locked(func() { w.state = undecided })
	}
	if err := p.endTransaction(s.ctx, commit); err != nil {
		return false, err
	}
	if b.locked(func() { delete(b.transacting, p.name) }); commit {
		b.acknowledge(w)
	}
	return commit, nil
}

// transfer moves money between the teller's own accounts and the journals. An empty account is deleted.
func (p *program) transfer() error {
	b := p.bank
	balances, err := p.loadBalances()
	for ; err == nil && !isClosed(b.closing); p.pause() {
		if err = p.chooseSchema(); err != nil {
			break
		}
		w := &write{program: p.name, transactional: true, state: uncommitted}
		number, accounts := p.random.IntN(accountsPerTeller), b.partitions(accountsTopic)
		account := &entry{to: accounts[number%len(accounts)], key: fmt.Sprint(p.name, "/", number)}
		if chance(p.random, 80) {
			account.amount, account.schema = 1+p.random.Int64N(1000), p.schema
		}
		share := p.random.Int64N(1000)
		legs := []*entry{account, p.leg(share), p.leg(balances[account.key] - account.amount - share)}
		for i, at := range p.random.Perm(len(legs)) {
			if i == len(legs)-1 && chance(p.random, 30) {
				p.awaitOtherCommit()
			}
			if err = p.send(b.serving(), w, legs[at]); err != nil {
				return err
			}
		}
		var done bool
		if done, err = p.end(w); done {
			balances[account.key] = account.amount
		}
	}
	return err
}

func (p *program) leg(amount int64) *entry {
	return &entry{content: content{amount: amount}, to: choose(p.random, p.bank.partitions(journals...)...),
		schema: p.schema}
}

// awaitOtherCommit makes the rest of a transaction follow the commit of another transactional id at once.
func (p *program) awaitOtherCommit() {
	var next <-chan struct{}
	p.bank.locked(func() { next = p.bank.nextCommit })
	select {
	case <-next:
	case <-time.After(200 * time.Millisecond):
	}
}

func (p *program) loadBalances() (map[string]int64, error) {
	balances := map[string]int64{}
	for _, accounts := range p.bank.partitions(accountsTopic) {
		records, err := p.readAll(p.initAt.ctx, accounts)
		if err != nil {
			return nil, err
		}
		for _, r := range records {
			balances[string(r.Key)] = p.bank.entryOf(r).amount
		}
	}
	return balances, nil
}

func (l *ledger) entryOf(r *kgo.Record) *entry {
	serial, err := strconv.Atoi(string(r.Headers[0].Value))
	must(err)
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.entries[serial]
}

// takeOrders writes orders, and notes without an amount between the transactions of the journals. It never
// asks for another producer id: after an error it bumps its own epoch (KIP-360).
func (p *program) takeOrders() error {
	for b := p.bank; !isClosed(b.closing); p.pause() {
		if err := p.chooseSchema(); err != nil {
			b.logf("  %s: %v", p.name, err)
			continue
		}
		order := &entry{to: choose(p.random, b.partitions(ordersTopic)...), schema: p.schema}
		for _, e := range []*entry{order, p.leg(0)} {
			if err := p.sendPlain(b.serving(), e); err != nil {
				b.logf("  %s gives up record %d: %v", p.name, e.serial, err)
				p.setProducer(p.producerID, p.epoch+1)
			}
		}
	}
	return nil
}

// process runs a stage until its input has ended and is processed. It reads from the cluster that has given it
// its offsets, as a member of a group does, whom another cluster would not know.
func (p *program) process(s stage, inputEnds <-chan struct{}) error {
	offsets, err := p.committedOffsets(p.initAt.ctx, s.to)
	for ; err == nil; p.pause() {
		finished := isClosed(inputEnds)
		for _, input := range p.bank.partitions(s.from) {
			got, err := p.fetch(p.initAt.ctx, input, offsets[input], 0)
			if err != nil {
				return err
			}
			done := len(got.records) == 0
			if !done {
				if done, err = p.processBatch(s, input, got); err != nil {
					return err
				}
			}
			if done {
				offsets[input] = got.next
			}
			finished = finished && offsets[input] == got.end
		}
		if finished {
			break
		}
	}
	return err
}

// processBatch reports whether it has committed the offset after the batch.
func (p *program) processBatch(s stage, input topicPartition, got fetched) (bool, error) {
	b := p.bank
	if err := p.chooseSchema(); err != nil {
		return false, err
	}
	w := &write{program: p.name, transactional: true, state: uncommitted}
	for _, r := range got.records {
		output := &entry{to: topicPartition{s.to, 0}, schema: p.schema}
		output.input = b.entryOf(r).serial
		var err error
		if s.exactlyOnce {
			err = p.send(b.serving(), w, output)
		} else {
			err = p.sendPlain(p.initAt, output)
		}
		if err != nil {
			return false, err
		}
	}
	if s.exactlyOnce {
		if err := p.commitOffset(b.serving().ctx, s.to, input, got.next); err != nil {
			return false, err
		}
		return p.end(w)
	}
	err := p.commitOffset(p.initAt.ctx, s.to, input, got.next)
	if err == nil {
		b.locked(func() { b.commits = append(b.commits, offsetCommit{input, got.next, b.tickLocked()}) })
	}
	return err == nil, err
}
