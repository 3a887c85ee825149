package restore

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

// The steps in this file change the live cluster as its clients do, and the model with it.

func (h *history) createTopic() {
	if name := h.freeName(); name != "" {
		h.create(name, h.chance(30))
	}
}

func (h *history) create(name string, tiered bool) {
	t := &topic{name: name, configs: map[string]string{
		"segment.ms": "500", "delete.retention.ms": "100", "min.cleanable.dirty.ratio": "0.0",
	}}
	if tiered {
		t.configs[remoteStorage], t.configs["local.retention.ms"] = "true", pick(h, "1000", "-2")
	} else {
		t.configs[cleanupPolicy] = pick(h, "delete", "compact", "compact", "compact,delete")
	}
	if h.chance(25) {
		t.configs[remoteBackup] = pick(h, "true", "true", "false")
	}
	for range 1 + h.random.IntN(2) {
		t.partitions = append(t.partitions, partition{groups: map[string]int64{}})
	}
	configs := map[string]*string{}
	for key, value := range t.configs {
		configs[key] = &value
	}
	created, err := h.live.admin.CreateTopic(h.ctx, int32(len(t.partitions)), -1, configs, name)
	must(err)
	t.id, t.compacted, h.model.topics[name] = created.ID, t.compacts(), t
	h.logf("create %s (%s): partitions=%d tiered=%t policy=%s backup=%s", name, t.id, len(t.partitions), tiered,
		t.configs[cleanupPolicy], t.configs[remoteBackup])
	time.Sleep(propagation)
	if h.chance(80) {
		h.write(h.randomRecords(t))
	}
}

func (h *history) deleteTopic() {
	if t := h.pickTopic(); t != nil {
		h.delete(t.name)
	}
}

func (h *history) delete(name string) {
	h.logf("delete %s", name)
	h.live.deleteTopic(name)
	delete(h.model.topics, name)
}

func (c *cluster) deleteTopic(name string) {
	_, err := c.admin.DeleteTopic(c.ctx, name)
	must(err)
	c.client.PurgeTopicsFromClient(name)
	time.Sleep(propagation)
}

func (h *history) recreateTopic() {
	if t := h.pickTopic(); t != nil {
		h.delete(t.name)
		h.create(t.name, t.tiered())
	}
}

func (h *history) addPartition() {
	t := h.pickTopic()
	if t == nil {
		return
	}
	h.logf("add a partition to %s", t.name)
	added, err := h.live.admin.CreatePartitions(h.ctx, 1, t.name)
	must(err, added.Error())
	t.partitions = append(t.partitions, partition{groups: map[string]int64{}})
	time.Sleep(propagation)
	h.live.bounds(t.name, int32(len(t.partitions)-1))
	h.live.client.ForceMetadataRefresh()
}

func (h *history) produce() {
	if t := h.pickTopic(); t != nil {
		h.write(h.randomRecords(t))
	}
}

func (h *history) randomRecords(t *topic) (records []*kgo.Record) {
	for range 1 + h.random.IntN(12) {
		r := h.newRecord(t, h.random.IntN(len(t.partitions)), fmt.Sprint("k", h.random.IntN(16)))
		if h.chance(20) {
			r.Value = nil
		}
		records = append(records, r)
	}
	return records
}

func (h *history) newRecord(t *topic, index int, key string) *kgo.Record {
	h.lastMillis = max(h.lastMillis+1, time.Now().UnixMilli())
	return &kgo.Record{
		Topic: t.name, Partition: int32(index), Timestamp: time.UnixMilli(h.lastMillis), Key: []byte(key),
		Value:   fmt.Append(nil, h.lastMillis, strings.Repeat(".", h.random.IntN(40))),
		Headers: []kgo.RecordHeader{{Key: "step", Value: fmt.Append(nil, h.step)}},
	}
}

func (h *history) write(records []*kgo.Record) {
	must(h.live.client.ProduceSync(h.ctx, records...).FirstErr())
	h.append(records, true)
}

// append adds acknowledged records of one topic to the model. Aborted records only take up offsets.
func (h *history) append(records []*kgo.Record, committed bool) {
	var texts []string
	for _, r := range records {
		p := &h.model.topics[r.Topic].partitions[r.Partition]
		if r.Offset != p.end {
			failf("%s-%d: a new record got offset %d, want %d", r.Topic, r.Partition, r.Offset, p.end)
		}
		if p.end++; committed {
			p.records = append(p.records, recordOf(r))
		}
		text := fmt.Sprintf("%d@%d:%s", r.Partition, r.Offset, r.Key)
		if r.Value == nil {
			text += "=null"
		}
		texts = append(texts, text)
	}
	h.logf("write %s %s", records[0].Topic, texts)
}

// transact commits or aborts a transaction. A backup that runs while it is open has its offsets without its records.
func (h *history) transact() {
	t := h.pickTopic()
	if t == nil {
		return
	}
	records, commit := h.randomRecords(t), h.chance(50)
	h.logf("begin a transaction in %s, commit=%t", t.name, commit)
	producer := h.live.connect(kgo.TransactionalID("writer"), kgo.TransactionTimeout(15*time.Minute))
	defer producer.Close()
	must(producer.BeginTransaction(), producer.ProduceSync(h.ctx, records...).FirstErr())
	h.append(records, false)
	if h.chance(40) {
		h.backup()
		h.count("backup during a transaction")
		commit = commit && !t.tiered() // This model does not know which of the records a segment has.
	}
	must(producer.EndTransaction(h.ctx, kgo.TransactionEndTry(commit)))
	for i := 0; commit && i < len(records); i++ {
		p := &t.partitions[records[i].Partition]
		p.records = append(p.records, recordOf(records[i]))
		t.committed++
	}
	time.Sleep(propagation)
	for i := range t.partitions {
		if slices.ContainsFunc(records, func(r *kgo.Record) bool { return int(r.Partition) == i }) {
			_, t.partitions[i].end = h.live.bounds(t.name, int32(i)) // The marker has an offset too.
		}
	}
}

func (h *history) compact() {
	if t := h.pickTopic((*topic).compacts); t != nil {
		h.purgeKey(t, h.random.IntN(len(t.partitions)))
	}
}

// largeValueBytes makes a partition so large that backups do not read it anew after each compaction.
const largeValueBytes = 270 << 10

// compactBetweenBackups purges a tombstone that no backup has seen from a large partition.
func (h *history) compactBetweenBackups() {
	t := h.pickTopic((*topic).compacts)
	if t == nil {
		return
	}
	large := h.newRecord(t, 0, "large")
	for len(large.Value) < largeValueBytes {
		large.Value = binary.LittleEndian.AppendUint64(large.Value, h.random.Uint64())
	}
	h.write([]*kgo.Record{large})
	h.backup()
	h.purgeKey(t, 0)
	h.backup()
}

// purgeKey deletes a key, and then rolls segments until compaction has purged the tombstone.
func (h *history) purgeKey(t *topic, index int) {
	tombstone := h.newRecord(t, index, pick(h, t.partitions[index].records...).key)
	tombstone.Value = nil
	h.write([]*kgo.Record{tombstone})
	for range 6 {
		time.Sleep(2 * time.Second)
		if !slices.Contains(h.live.read(t.name, int32(index)).records, recordOf(tombstone)) {
			h.logf("  the tombstone at offset %d is purged", tombstone.Offset)
			h.count("tombstone purged")
			return
		}
		h.write([]*kgo.Record{h.newRecord(t, index, "roll")})
	}
}

func (h *history) deleteRecords() {
	t := h.pickTopic((*topic).deletes)
	if t == nil {
		return
	}
	index := h.random.IntN(len(t.partitions))
	p := &t.partitions[index]
	p.start = h.pickOffset(p, p.start)
	id := partitionID{t.id, index}
	h.deletedBelow[id] = max(h.deletedBelow[id], p.start)
	h.logf("delete the records of %s-%d below %d", t.name, index, p.start)
	var offsets kadm.Offsets
	offsets.AddOffset(t.name, int32(index), p.start, -1)
	deleted, err := h.live.admin.DeleteRecords(h.ctx, offsets)
	must(err, deleted.Error())
}

func (h *history) alterConfig() {
	t := h.pickTopic()
	if t == nil {
		return
	}
	key := pick(h, retention, messageBytes, remoteBackup, cleanupPolicy)
	if key == cleanupPolicy && t.tiered() {
		return
	}
	value := pick(h, map[string][]string{
		retention: {"", "-1", "8640000000"}, messageBytes: {"", "500000", "2000000"},
		remoteBackup: {"", "true", "false"}, cleanupPolicy: {"", "compact", "compact,delete"},
	}[key]...)
	h.logf("set %s=%s for %s", key, value, t.name)
	if t.configs[key] = value; value == "" {
		delete(t.configs, key)
	}
	t.compacted = t.compacted || t.compacts()
	h.live.setConfig(t.name, key, value)
}

// setConfig sets a topic config, or deletes it if the value is empty.
func (c *cluster) setConfig(name, key, value string) {
	change := kadm.AlterConfig{Name: key, Value: &value}
	if value == "" {
		change = kadm.AlterConfig{Name: key, Op: kadm.DeleteConfig}
	}
	altered, err := c.admin.AlterTopicConfigs(c.ctx, []kadm.AlterConfig{change}, name)
	must(err)
	must(altered[0].Err)
}

// toggleACL creates an ACL, or deletes it if it exists. No topic ever has the prefix "secret-".
func (h *history) toggleACL() {
	one := pick(h, acl{"User:ann", "*", false, false}, acl{"User:ann", "secret-", true, true},
		acl{"User:bob", topicNames[0], false, false})
	builder := kadm.NewACLs().Topics(one.pattern).Operations(kadm.OpRead)
	if builder.ResourcePatternType(kadm.ACLPatternLiteral); one.prefixed {
		builder.ResourcePatternType(kadm.ACLPatternPrefixed)
	}
	if one.deny {
		builder.Deny(one.principal).DenyHosts("*")
	} else {
		builder.Allow(one.principal).AllowHosts("*")
	}
	if h.model.acls[one] {
		h.logf("delete the ACL %+v", one)
		deleted, err := h.live.admin.DeleteACLs(h.ctx, builder)
		must(err)
		must(deleted[0].Err)
		delete(h.model.acls, one)
		return
	}
	h.logf("create the ACL %+v", one)
	created, err := h.live.admin.CreateACLs(h.ctx, builder)
	must(err)
	must(created[0].Err)
	h.model.acls[one] = true
}

// commitOffset moves a group forward.
func (h *history) commitOffset() {
	t := h.pickTopic()
	if t == nil {
		return
	}
	group, index := pick(h, groupNames...), h.random.IntN(len(t.partitions))
	p := &t.partitions[index]
	p.groups[group] = h.pickOffset(p, max(p.start, p.groups[group]))
	h.logf("commit offset %d of %s-%d for %s", p.groups[group], t.name, index, group)
	var offsets kadm.Offsets
	offsets.AddOffset(t.name, int32(index), p.groups[group], -1)
	must(h.live.admin.CommitAllOffsets(h.ctx, group, offsets))
}

// wait gives sorting, uploads, retention and the removal of objects time, on a bucket that may fail.
func (h *history) wait() {
	h.logf("wait")
	for _, node := range h.live.Nodes {
		must(sharedlogtest.Seal(h.ctx, node.Running()))
	}
	h.bucket.setFault(h.randomFault())
	time.Sleep(3 * time.Second)
	h.bucket.setFault(fault{})
}

func (h *history) restart() {
	h.logf("restart")
	h.live.stop()
	h.live.start()
	h.live.mustEqual(h.model)
}

// pickOffset returns an offset from one on. Most offsets of a restored partition are in its gap, so it often
// takes that of a record instead.
func (h *history) pickOffset(p *partition, from int64) int64 {
	offset := from + h.random.Int64N(p.end-from+1)
	if records := p.between(from, p.end); p.end-from > 1000 && len(records) > 0 && offset%4 > 0 {
		return records[offset/4%int64(len(records))].offset
	}
	return offset
}
