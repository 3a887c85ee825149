package producer

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/protocol"
)

// stickyBytes is how much goes to one partition before records without a key move to the next (KIP-794).
const stickyBytes = 16 << 10

// keyPartitioner maps keys to partitions as Kafka's Java client does, with the murmur2 hash of franz-go.
type keyPartitioner struct {
	hash   kgo.TopicPartitioner
	record kgo.Record
}

func newKeyPartitioner() keyPartitioner {
	return keyPartitioner{hash: kgo.StickyKeyPartitioner(nil).ForTopic("")}
}

// partitionOf chooses the partition of a record of the given size. The topic's partitions are known.
func (p *keyPartitioner) partitionOf(t *topic, m *Send, size int) (int32, error) {
	count := len(t.Leaders)
	switch {
	case m.Partition != nil && (*m.Partition < 0 || int(*m.Partition) >= count):
		return 0, protocol.Errorf(protocol.UnknownTopicOrPartition, "topic %s has partitions 0 to %d, not %d",
			t.Name, count-1, *m.Partition)
	case m.Partition != nil:
		return *m.Partition, nil
	case m.Key != nil:
		p.record.Key = m.Key
		return int32(p.hash.Partition(&p.record, count)), nil
	}
	if t.stickyBytes >= stickyBytes {
		t.sticky, t.stickyBytes = t.sticky+1, 0
	}
	t.stickyBytes += size
	for range count { // skips the partitions without a leader
		if t.Leaders[t.sticky%count].Address != "" {
			break
		}
		t.sticky++
	}
	t.sticky %= count
	return int32(t.sticky), nil
}
