package eventstore

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/internal/logreader"
)

const (
	// A checkpoint is due when the log has grown by checkpointBytes and by checkpointRatio times the size of
	// the index. The ratio bounds the share of checkpoints in all that is written.
	checkpointBytes = 64 << 10
	checkpointRatio = 4
	// shardBytes is the most that the records of a checkpoint hold on average.
	shardBytes = 128 << 10
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// maybeCheckpoint writes a checkpoint if one is due. A failure only makes the next process read more.
func (p *partition) maybeCheckpoint() {
	p.mu.Lock()
	due := p.sinceCheckpoint >= max(checkpointBytes, checkpointRatio*p.index.bytes)
	if due {
		p.sinceCheckpoint = 0
	}
	p.mu.Unlock()
	if !due {
		return
	}
	if err := p.writeCheckpoint(); err != nil {
		p.store.options.Logger.Warn("eventstore: cannot write a checkpoint", "error", err)
	}
}

func (p *partition) writeCheckpoint() error {
	latest, err := p.lastShard()
	if err != nil {
		return err
	}
	var shards []record
	p.mu.Lock()
	if latest.index == latest.previous-1 && latest.target > (p.checkpointed+p.next)/2 {
		p.checkpointed = latest.target // Another process has finished a checkpoint recently.
	} else {
		p.checkpointed, shards = p.next, p.index.shards(p.store.id, p.next)
	}
	p.mu.Unlock()
	for _, shard := range shards {
		if _, err := p.checkpoints.append(shard.key, shard.value()); err != nil {
			return err
		}
	}
	return nil
}

// shards encodes the index. The shard count is a power of two, so that checkpoints reuse their keys and
// compaction removes the old ones.
func (x *index) shards(storeID, next int64) []record {
	count := int64(1)
	for count*shardBytes < int64(x.bytes) {
		count *= 2
	}
	shards := make([]record, count)
	for i := range count {
		key := fmt.Sprintf("%d/%d", i, count)
		shards[i] = record{key: key, kind: kindCheckpoint, id: storeID, index: i, previous: count, target: next}
	}
	for name, e := range x.entries {
		shard := &shards[int64(crc32.Checksum([]byte(name), castagnoli))%count]
		shard.body = appendEntry(shard.body, name, e)
	}
	return shards
}

// lastShard returns the last record of the checkpoints, if there is one.
func (p *partition) lastShard() (last record, err error) {
	end, err := p.checkpoints.end()
	if err != nil {
		return last, err
	}
	err = p.readShards(max(0, end-1), end, func(shard record) error { last = shard; return nil })
	return last, err
}

// loadCheckpoint reads backwards, in growing steps, until it has a full set of shards. The shards may belong
// to different checkpoints, because writers crash and overlap. The index then continues from the oldest.
func (p *partition) loadCheckpoint() error {
	end, err := p.checkpoints.end()
	if err != nil {
		return err
	}
	var loaded index
	var next int64
	reached := map[int64]map[int64]int64{} // offsets of the events, by shard count and shard
	add := func(shard record) error {
		if reached[shard.previous] == nil {
			reached[shard.previous] = map[int64]int64{}
		}
		set := reached[shard.previous]
		set[shard.index] = max(set[shard.index], shard.target)
		if int64(len(set)) == shard.previous {
			next = max(next, slices.Min(slices.Collect(maps.Values(set))))
		}
		return loaded.mergeEncoded(shard.body)
	}
	for to := end; to > 0 && next == 0; {
		from := max(0, to-max(1, end-to))
		if err := p.readShards(from, to, add); err != nil {
			return err
		}
		to = from
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	// A write in progress must see its own record, which the checkpoint might cover.
	if next > p.next && len(p.pending) == 0 {
		p.index, p.next, p.checkpointed, p.sinceCheckpoint = loaded, next, next, 0
	}
	return nil
}

func (p *partition) readShards(from, to int64, each func(record) error) error {
	for from < to {
		records, next, err := p.checkpoints.fetch(from, logreader.OneBatch)
		if err != nil {
			return err
		}
		for _, raw := range records {
			shard, err := p.checkpoints.decode(raw)
			if err != nil {
				return err
			}
			if shard.kind != kindCheckpoint || shard.id != p.store.id {
				return fmt.Errorf("%s is not the index of the present topic %s", p.checkpoints, p.events.name)
			}
			if err := each(shard); err != nil {
				return fmt.Errorf("read %s at offset %d: %w", p.checkpoints, raw.Offset, err)
			}
		}
		from = next
	}
	return nil
}
