package partition

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/wal"
)

// Witness is a voter without data on this node. It is not a replica of a Topic: it cannot be read or written,
// and it has no directory. Only the manager uses it.
type Witness struct {
	Topic     string
	Partition int32
	Group     wal.GroupID
	ID        image.ReplicaID
}

// Name returns the name of the Raft group. It includes the group id, because a deleted topic may be
// recreated under the same name before its old witness has stopped.
func (w *Witness) Name() string {
	return fmt.Sprintf("%s-%d-witness-%d", w.Topic, w.Partition, w.Group)
}

// Witnesses returns the witnesses of a topic on this node, by partition. They outlive the manager, as their
// groups do.
func (t *Table) Witnesses(topic image.TopicID) map[int32]*Witness { return t.witnesses[topic] }

// PutWitness adds a witness. Only the manager calls it.
func (t *Table) PutWitness(topic image.TopicID, w *Witness) {
	if t.witnesses[topic] == nil {
		t.witnesses[topic] = make(map[int32]*Witness)
	}
	t.witnesses[topic][w.Partition] = w
}

// DropWitness removes a witness. Only the manager calls it.
func (t *Table) DropWitness(topic image.TopicID, partition int32) {
	if delete(t.witnesses[topic], partition); len(t.witnesses[topic]) == 0 {
		delete(t.witnesses, topic)
	}
}
