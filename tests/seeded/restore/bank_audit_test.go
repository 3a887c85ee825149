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

// books is what read_committed consumers find in a cluster that nobody writes to.
type books struct {
	bank    *bank
	site    *site
	logs    map[topicPartition][]*entry
	records map[*entry]*kgo.Record
	has     map[*entry]bool
	visible map[*write]bool                     // It has the writes of which any record is there.
	offsets map[string]map[topicPartition]int64 // It has the committed offsets by group.
	schemas map[int][]string
}

func (s *site) readBooks() *books {
	ctx, cancel := context.WithTimeout(s.ctx, transactionTimeout/2) // No transaction may be left to time out.
	defer cancel()
	b, reader := s.bank, newRawClient(s.client)
	k := &books{
		bank: b, site: s, logs: map[topicPartition][]*entry{}, records: map[*entry]*kgo.Record{},
		has: map[*entry]bool{}, visible: map[*write]bool{}, offsets: map[string]map[topicPartition]int64{},
	}
	time.Sleep(propagation)
	for _, p := range b.partitions(bankTopics...) {
		records, err := reader.readAll(ctx, p)
		must(err)
		for _, r := range records {
			e := b.entryOf(r)
			if k.has[e] || e.to != p {
				failf("%s is also at %s@%d", e, p, r.Offset)
			}
			k.logs[p], k.records[e], k.has[e], k.visible[e.of] = append(k.logs[p], e), r, true, true
		}
	}
	for _, stage := range stages {
		offsets, err := reader.committedOffsets(ctx, stage.to)
		must(err)
		k.offsets[stage.to] = offsets
	}
	k.schemas = s.readSchemas()
	return k
}

// auditRestored checks a cluster that was restored from a backup which began at a tick, or from a later one.
func (k *books) auditRestored(began int64, consistent bool) {
	k.bank.mu.Lock()
	defer k.bank.mu.Unlock()
	k.auditRecords()
	k.auditComplete(began)
	if consistent {
		k.auditConsistent()
	}
	k.countOutcomes()
}

// auditFinished checks the last cluster after the programs have finished.
func (k *books) auditFinished() {
	mustHaveKept(k.bank.uploadedEntries(), k.site.leftOut)
	k.bank.mu.Lock()
	defer k.bank.mu.Unlock()
	k.auditRecords()
	k.auditComplete(math.MaxInt64)
	k.auditConsistent()
	for _, s := range stages {
		for e := range k.has {
			if e.to.topic == s.from && !k.isConsumed(s, e) {
				failf("the group %s has finished before %s", s.to, e)
			}
		}
	}
}

// auditRecords checks that each record may be there, has its offset, and decodes as it was written.
func (k *books) auditRecords() {
	for e, r := range k.records {
		switch {
		case e.of.state == uncommitted || e.of.state == lost:
			failf("a read_committed consumer gets %s", e)
		case e.offset >= 0 && e.offset != r.Offset:
			failf("%s has moved to offset %d", e, r.Offset)
		case string(r.Key) != e.key || !slices.Equal(r.Value, e.schema.encode(e.content)):
			failf("%s has changed to %q=%x", e, r.Key, r.Value)
		case e.schema == nil:
		case k.schemas[schemaID(r.Value)] == nil:
			if !e.schema.lost {
				failf("the registry lacks the schema %d of %s", e.schema.id, e)
			}
		default:
			if got := decode(r.Value, k.schemas[schemaID(r.Value)]); got != e.content {
				failf("%s decodes as %+v, and was written as %+v", e, got, e.content)
			}
		}
	}
}

// auditComplete checks that everything is there that was acknowledged before a tick.
func (k *books) auditComplete(before int64) {
	for _, e := range k.bank.entries {
		if e.of.state == committed && e.of.acknowledged < before && e.to.topic != accountsTopic && !k.has[e] {
			failf("%s is missing; it was acknowledged at tick %d", e, e.of.acknowledged)
		}
	}
	for _, schema := range k.bank.schemas {
		fields, found := k.schemas[schema.id]
		if found && !slices.Equal(fields, schema.fields) || !found && !schema.lost && schema.registered < before {
			failf("the schema %d has the fields %s, want %s", schema.id, fields, schema.fields)
		}
	}
	for _, commit := range k.bank.commits {
		if got := k.offsets[copiesTopic][commit.at]; commit.acknowledged < before && got < commit.offset {
			failf("the group %s is at %s@%d, although it has committed %d", copiesTopic, commit.at, got, commit.offset)
		}
	}
}

func (k *books) auditConsistent() {
	k.auditTransactions()
	k.auditBalances()
	for _, s := range stages {
		k.auditStage(s)
	}
}

// auditTransactions checks that each transaction is whole, and that nothing is missing on which it may depend:
// whatever was acknowledged before its last record was sent.
func (k *books) auditTransactions() {
	latest := new(write)
	for w := range k.visible {
		if w.transactional && w.sent > latest.sent {
			latest = w
		}
	}
	for _, e := range k.bank.entries {
		if k.visible[e.of] && e.to.topic != accountsTopic && !k.has[e] {
			inconsistentf("a transaction is torn: %s is missing", e)
		}
	}
	for _, e := range k.bank.entries {
		if w := e.of; w.state == committed && w.acknowledged < latest.sent && !k.visible[w] {
			inconsistentf("%s is there without %s, which was acknowledged before", latest, e)
		}
	}
}

// auditBalances checks that each account is as its last transaction has left it, and that the sums balance.
func (k *books) auditBalances() {
	got, want, sum := map[string]*entry{}, map[string]*entry{}, int64(0)
	for _, e := range k.bank.entries { // An account has one writer, so its serials grow with its offsets.
		if e.to.topic == accountsTopic && k.visible[e.of] {
			if want[e.key] = e; k.has[e] {
				got[e.key] = e
			}
		} else if k.has[e] && slices.Contains(journals, e.to.topic) {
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
func (k *books) auditStage(s stage) {
	times := map[*entry]int{}
	for _, output := range k.logs[topicPartition{s.to, 0}] {
		input := k.bank.entries[output.input]
		if times[input]++; s.exactlyOnce && (times[input] > 1 || !k.has[input] || !k.isConsumed(s, input)) {
			inconsistentf("%s has %s, whose input is repeated, missing or not consumed: %s; the offsets are %v",
				s.to, output, input, k.offsets[s.to])
		}
	}
	for e := range k.has {
		if e.to.topic == s.from && k.isConsumed(s, e) && times[e] == 0 {
			inconsistentf("the group %s is at %v, and has never processed %s", s.to, k.offsets[s.to], e)
		}
	}
}

func (k *books) isConsumed(s stage, e *entry) bool {
	return k.records[e].Offset < k.offsets[s.to][e.to]
}

func (k *books) countOutcomes() {
	compacted, behind := false, false
	for _, e := range k.bank.entries {
		log := k.logs[e.to]
		passed := e.offset >= 0 && len(log) > 0 && k.records[log[len(log)-1]].Offset > e.offset
		compacted = compacted || k.visible[e.of] && !k.has[e]
		behind = behind || passed && e.of.state == committed && !k.visible[e.of]
	}
	if compacted {
		k.bank.outcomes["restored: compacted records"]++
	}
	if behind {
		k.bank.outcomes["restored: records behind an open transaction"]++
	}
}

// reconcile makes the ledger say what the restored cluster has. What is lost must never come back.
func (k *books) reconcile() {
	b := k.bank
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, e := range b.entries {
		if w := e.of; !k.visible[w] {
			w.state = lost
		} else if w.state != committed {
			w.state, w.acknowledged = committed, b.tickLocked()
		}
	}
	for _, schema := range b.schemas {
		if !schema.lost && k.schemas[schema.id] == nil {
			schema.lost = true
			b.outcomes["schema lost"]++
		}
	}
	b.commits = nil
}
