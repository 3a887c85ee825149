package restore

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// errInconsistent marks a state that no cluster could have had.
var errInconsistent = errors.New("inconsistent")

func inconsistentf(format string, values ...any) {
	failf("%w: %s", errInconsistent, fmt.Sprintf(format, values...))
}

// clusterState is what read_committed consumers find in a cluster that nobody writes to.
type clusterState struct {
	bank    *bank
	site    *site
	logs    map[topicPartition][]*entry
	records map[*entry]*kgo.Record
	has     map[*entry]bool
	visible map[*write]bool                     // It has the writes of which any record is there.
	offsets map[string]map[topicPartition]int64 // It has the committed offsets by group.
	schemas map[int][]string
}

func (s *site) readState() *clusterState { return s.readPartitions(s.bank.partitions(bankTopics...)) }

func (s *site) readPartitions(partitions []topicPartition) *clusterState {
	ctx, cancel := context.WithTimeout(s.ctx, transactionTimeout/2) // No transaction may be left to time out.
	defer cancel()
	b, reader := s.bank, newRawClient(s.client)
	c := &clusterState{
		bank: b, site: s, logs: map[topicPartition][]*entry{}, records: map[*entry]*kgo.Record{},
		has: map[*entry]bool{}, visible: map[*write]bool{}, offsets: map[string]map[topicPartition]int64{},
	}
	time.Sleep(propagation)
	for _, p := range partitions {
		records, err := reader.readAll(ctx, p)
		must(err)
		for _, r := range records {
			e := b.entryOf(r)
			if c.has[e] || e.to != p {
				failf("%s is also at %s@%d", e, p, r.Offset)
			}
			c.logs[p], c.records[e], c.has[e], c.visible[e.of] = append(c.logs[p], e), r, true, true
		}
	}
	for _, stage := range stages {
		offsets, err := reader.committedOffsets(ctx, stage.to)
		must(err)
		c.offsets[stage.to] = offsets
	}
	c.schemas = s.readSchemas()
	return c
}

// auditRestored checks a cluster that was restored from a backup which began at a tick, or from a later one.
func (c *clusterState) auditRestored(began int64, consistent bool) {
	c.bank.mu.Lock()
	defer c.bank.mu.Unlock()
	c.auditRecords()
	c.auditComplete(began)
	if consistent {
		c.auditConsistent()
	}
	c.countOutcomes()
}

// auditFinished checks the last cluster after the programs have finished.
func (c *clusterState) auditFinished() {
	mustHaveKept(c.bank.uploadedEntries(), c.site.leftOut)
	c.bank.mu.Lock()
	defer c.bank.mu.Unlock()
	c.auditRecords()
	c.auditComplete(math.MaxInt64)
	c.auditConsistent()
	for _, s := range stages {
		for e := range c.has {
			if e.to.topic == s.from && !c.isConsumed(s, e) {
				failf("the group %s has finished before %s", s.to, e)
			}
		}
	}
}

// auditRecords checks that each record may be there, has its offset, and decodes as it was written.
func (c *clusterState) auditRecords() {
	for e, r := range c.records {
		switch {
		case e.of.state == uncommitted || e.of.state == lost:
			failf("a read_committed consumer gets %s", e)
		case e.offset >= 0 && e.offset != r.Offset:
			failf("%s has moved to offset %d", e, r.Offset)
		case string(r.Key) != e.key || !slices.Equal(r.Value, e.schema.encode(e.content)):
			failf("%s has changed to %q=%x", e, r.Key, r.Value)
		case e.schema == nil:
		case c.schemas[schemaID(r.Value)] == nil:
			if !e.schema.lost {
				failf("the registry lacks the schema %d of %s", e.schema.id, e)
			}
		default:
			if got := decode(r.Value, c.schemas[schemaID(r.Value)]); got != e.content {
				failf("%s decodes as %+v, and was written as %+v", e, got, e.content)
			}
		}
	}
}

// auditComplete checks that everything is there that was acknowledged before a tick.
func (c *clusterState) auditComplete(before int64) {
	for _, e := range c.bank.entries {
		if e.of.state == committed && e.of.acknowledged < before && e.to.topic != accountsTopic && !c.has[e] {
			failf("%s is missing; it was acknowledged at tick %d", e, e.of.acknowledged)
		}
	}
	for _, schema := range c.bank.schemas {
		fields, found := c.schemas[schema.id]
		if found && !slices.Equal(fields, schema.fields) || !found && !schema.lost && schema.registered < before {
			failf("the schema %d has the fields %s, want %s", schema.id, fields, schema.fields)
		}
	}
	for _, commit := range c.bank.commits {
		if got := c.offsets[copiesTopic][commit.at]; commit.acknowledged < before && got < commit.offset {
			failf("the group %s is at %s@%d, although it has committed %d", copiesTopic, commit.at, got, commit.offset)
		}
	}
}

func (c *clusterState) auditConsistent() {
	c.auditTransactions()
	c.auditBalances()
	for _, s := range stages {
		c.auditStage(s)
	}
}

// auditTransactions checks that each transaction is whole, and that nothing is missing on which it may depend:
// whatever was acknowledged before its last record was sent.
func (c *clusterState) auditTransactions() {
	latest := new(write)
	for w := range c.visible {
		if w.transactional && w.sent > latest.sent {
			latest = w
		}
	}
	for _, e := range c.bank.entries {
		if c.visible[e.of] && e.to.topic != accountsTopic && !c.has[e] {
			inconsistentf("a transaction is torn: %s is missing", e)
		}
	}
	for _, e := range c.bank.entries {
		if w := e.of; w.state == committed && w.acknowledged < latest.sent && !c.visible[w] {
			inconsistentf("%s is there without %s, which was acknowledged before", latest, e)
		}
	}
}

// auditBalances checks that each account is as its last transaction has left it, and that the sums balance.
func (c *clusterState) auditBalances() {
	got, want, sum := map[string]*entry{}, map[string]*entry{}, int64(0)
	for _, e := range c.bank.entries { // An account has one writer, so its serials grow with its offsets.
		if e.to.topic == accountsTopic && c.visible[e.of] {
			if want[e.key] = e; c.has[e] {
				got[e.key] = e
			}
		} else if c.has[e] && slices.Contains(journals, e.to.topic) {
			sum += e.amount
		}
	}
	for key, last := range want {
		found := got[key]
		if deleted := found == nil || found.schema == nil; found != last && (last.schema != nil || !deleted) {
			inconsistentf("the account %s has %v, want %s", key, found, last)
		}
		sum += last.amount
	}
	if sum != 0 {
		inconsistentf("the accounts and the journals add up to %d", sum)
	}
}

// auditStage checks that the output has the inputs below the committed offsets. With transactions it has each
// of them once, and no others.
func (c *clusterState) auditStage(s stage) {
	times := map[*entry]int{}
	for _, output := range c.logs[topicPartition{s.to, 0}] {
		input := c.bank.entries[output.input]
		if times[input]++; s.exactlyOnce && (times[input] > 1 || !c.has[input] || !c.isConsumed(s, input)) {
			inconsistentf("%s has %s, whose input is repeated, missing or not consumed: %s; the offsets are %v",
				s.to, output, input, c.offsets[s.to])
		}
	}
	c.auditSkipped(s)
}

// auditSkipped checks that a stage has processed each input below its committed offsets.
func (c *clusterState) auditSkipped(s stage) {
	processed := map[int64]bool{}
	for _, output := range c.logs[topicPartition{s.to, 0}] {
		processed[output.input] = true
	}
	for e := range c.has {
		if e.to.topic == s.from && c.isConsumed(s, e) && !processed[e.serial] {
			inconsistentf("the group %s is at %v, and has never processed %s", s.to, c.offsets[s.to], e)
		}
	}
}

func (c *clusterState) isConsumed(s stage, e *entry) bool {
	return c.records[e].Offset < c.offsets[s.to][e.to]
}

func (c *clusterState) countOutcomes() {
	compacted, behind := false, false
	for _, e := range c.bank.entries {
		log := c.logs[e.to]
		passed := e.offset >= 0 && len(log) > 0 && c.records[log[len(log)-1]].Offset > e.offset
		compacted = compacted || c.visible[e.of] && !c.has[e]
		behind = behind || passed && e.of.state == committed && !c.visible[e.of]
	}
	if compacted {
		c.bank.outcomes["restored: compacted records"]++
	}
	if behind {
		c.bank.outcomes["restored: records behind an open transaction"]++
	}
}

// reconcile makes the ledger say what the restored cluster has. What is lost must never come back.
func (c *clusterState) reconcile() {
	b := c.bank
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, e := range b.entries {
		if w := e.of; !c.visible[w] {
			w.state = lost
		} else if w.state != committed {
			w.state, w.acknowledged = committed, b.tickLocked()
		}
	}
	c.noteLostSchemas()
	b.commits = nil
}

func (c *clusterState) noteLostSchemas() {
	for _, schema := range c.bank.schemas {
		if !schema.lost && c.schemas[schema.id] == nil {
			schema.lost = true
			c.bank.outcomes["schema lost"]++
		}
	}
}
