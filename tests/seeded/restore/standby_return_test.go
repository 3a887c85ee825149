package restore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// errUnreported marks two clusters that both take records, although a failover has to fence one.
var errUnreported = errors.New("the former source is not fenced")

// stray is a client of a cluster that is not in charge. No consumer of the bank may ever get its records.
type stray struct {
	bank         *bank
	random       *rand.Rand
	client       *kgo.Client
	plain        *rawClient
	acknowledged []*entry
}

func (p *pair) newStray(s *site) *stray {
	client := newBankClient(s.dial, rawVersions(false))
	return &stray{bank: p.bank, random: rand.New(rand.NewPCG(p.seed, p.random.Uint64())), client: client,
		plain: newRawClient(client)}
}

func (s *stray) close() { s.client.Close() }

// write sends one record: without a transaction, in one that it commits, or in one that stays open.
func (s *stray) write() error {
	b, producer := s.bank, newRawClient(s.client)
	ctx, cancel := context.WithTimeout(b.ctx, time.Second)
	defer cancel()
	kind := choose(s.random, "plain", "plain", "committed", "open")
	if kind != "plain" {
		producer.transactionalID = new("stray")
	}
	if err := producer.initProducer(ctx); err != nil {
		return err
	}
	e := &entry{to: topicPartition{choose(s.random, journalTopic, archiveTopic, accountsTopic), 0}, key: "teller0/0"}
	b.add(&write{program: "stray", state: lost}, e, 0)
	_, err := producer.produce(ctx, e.to, kmsg.Record{
		Key: []byte(e.key), Headers: []kmsg.Header{{Key: "serial", Value: fmt.Append(nil, e.serial)}},
	})
	if err == nil && kind == "committed" {
		err = producer.endTransaction(ctx, true)
	}
	if err == nil && kind != "open" && e.to.topic != accountsTopic {
		s.acknowledged = append(s.acknowledged, e)
	}
	return err
}

// auditFailedOver checks a standby that has been failed over. It has all that was acknowledged before a tick.
func (c *clusterState) auditFailedOver(safe int64, consistent, isDrill bool) {
	c.bank.mu.Lock()
	defer c.bank.mu.Unlock()
	if !consistent && isDrill { // The registry goes on following, and may be behind.
		for _, schema := range c.bank.schemas {
			if c.schemas[schema.id] == nil && !schema.lost {
				c.schemas[schema.id] = schema.fields
			}
		}
	} else if !consistent {
		c.noteLostSchemas()
	}
	c.auditRecords()
	c.auditComplete(safe)
	if consistent {
		c.auditConsistent()
	}
	for _, s := range stages {
		c.auditSkipped(s)
	}
}

// missing returns the acknowledged records that the cluster lacks, except those that compaction may remove.
func (c *clusterState) missing() (missing []*entry) {
	c.bank.mu.Lock()
	defer c.bank.mu.Unlock()
	for _, e := range c.bank.entries {
		if e.of.state == committed && !c.has[e] && e.to.topic != accountsTopic {
			missing = append(missing, e)
		}
	}
	return missing
}

// bringBack starts the former source with a client that still has its address, and reverses it. All records
// that it has acknowledged must then be in the bank's topics, or saved. copied has the topics of the failover.
func (p *pair) bringBack(missing []*entry, copied map[string]int32) {
	former := p.standby
	sleep(p.ctx, between(p.random, 0, 2*time.Second))
	former.startStopped()
	writer := p.newStray(former)
	defer writer.close()
	former.await(func() error {
		if err := writer.write(); !errors.Is(err, kerr.NotEnoughReplicas) {
			return fmt.Errorf("%w: %v", errUnreported, err)
		}
		return nil
	})
	p.count("former source fenced")
	if _, isCopied := copied[branchTopic]; !isCopied && former.layout()[branchTopic] > 0 {
		p.logf("delete %s, which only %s has", branchTopic, former.name)
		former.await(func() error {
			if _, err := former.admin.DeleteTopic(p.ctx, branchTopic); !errors.Is(err, kerr.UnknownTopicOrPartition) {
				return err
			}
			return nil
		})
		missing = slices.DeleteFunc(missing, func(e *entry) bool { return e.to.topic == branchTopic })
	}
	for _, at := range consumed {
		if former.layout()[at.topic] > copied[at.topic] { // It is deleted, and its copy gets another id.
			p.locked(func() { p.hasNewTopicIDs = true })
		}
	}
	writing := p.spawn(func(random *rand.Rand) {
		for range random.IntN(4) {
			sleep(p.ctx, between(random, 0, 300*time.Millisecond))
			p.logf("  a client of %s writes: %v", former.name, writer.write())
		}
	})
	wait := former.disturbFor(between(p.random, 0, 3*time.Second), false)
	p.reverse()
	wait()
	<-writing
	p.mustHaveSaved(append(missing, writer.acknowledged...))
}

func (p *pair) mustHaveSaved(missing []*entry) {
	saved := map[*entry]bool{}
	for _, s := range []*site{p.site, p.standby} {
		reader := newRawClient(s.client)
		for name, partitions := range s.layout() {
			for index := int32(0); index < partitions && strings.Contains(name, "-unmirrored-"); index++ {
				if strings.HasPrefix(name, "_schemas") {
					continue
				}
				s.await(func() error {
					records, err := reader.readAll(p.ctx, topicPartition{name, index})
					for _, r := range records {
						saved[p.entryOf(r)] = true
					}
					return err
				})
			}
		}
	}
	for _, e := range missing {
		if p.count("record saved"); !saved[e] {
			p.locked(func() { failf("%s was acknowledged, and is neither in its topic nor saved", e) })
		}
	}
}
