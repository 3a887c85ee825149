package imports

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// StateTopic is the compacted topic of the new cluster in which imports record what they have put there.
const StateTopic = image.ImportTopic

const (
	stateVersion    = 1
	stateReplicas   = 3
	stateBatchBytes = 512 << 10
)

// stateKey is the key of a record in StateTopic. It names a topic, a group in a topic, a group, or an ACL.
type stateKey struct {
	Source string    `json:"source"` // The id of the source cluster.
	Topic  string    `json:"topic,omitempty"`
	Group  string    `json:"group,omitempty"`
	ACL    rules.ACL `json:"acl,omitzero"`
}

// stateValue is the value of a record in StateTopic.
type stateValue struct {
	Version int `json:"version"`

	// SourceID and CopyID are topic ids. The state of a topic or group holds only for the copy with CopyID.
	SourceID string `json:"source_id,omitempty"`
	CopyID   string `json:"copy_id,omitempty"`
	// Configs are the configs that an import has set. A group has the previous value too, on its own line.
	Configs map[string]string `json:"configs,omitempty"`
	// Held says that the topic may have the swapped configs, and Saved has its configs from before that. Only
	// versions up to 0.3.0 write them.
	Held  bool              `json:"held,omitempty"`
	Saved map[string]string `json:"saved,omitempty"`
	// Compared has the offset of each partition up to which the copy needs no further comparison.
	Compared []protocol.Offset `json:"compared,omitempty"`
	// Ends has the end offsets that the last import left. It is nil if that import was interrupted.
	Ends []protocol.Offset `json:"ends,omitempty"`

	// Offsets has the offset that an import has committed for a group in each partition. While a commit is in
	// doubt, it has the old and the new offset.
	Offsets map[int32][]int64 `json:"offsets,omitempty"`

	// Created says that an import has created an ACL. Otherwise an import has found it in both clusters.
	Created bool `json:"created,omitempty"`
}

// state is what earlier imports have recorded. Among changes to it, a nil value deletes its key.
type state map[stateKey]*stateValue

// loadState reads StateTopic, which need not exist. It also reports whether the topic is from a time when
// every writer of all topics could write to it.
func (c *cluster) loadState(ctx context.Context) (all state, forgeable bool, err error) {
	all = state{}
	found, err := c.describeStable(ctx, StateTopic)
	if found == nil {
		return all, false, err
	}
	at := topicPartition{StateTopic, 0}
	for b, err := range c.logReader(ctx, at, found.spans[0].start, found.spans[0].stable).All {
		if err != nil {
			return nil, false, err
		}
		var invalid error
		err = b.Records(func(record batch.Record) bool {
			invalid = all.decode(record)
			return invalid == nil
		})
		if err := errors.Join(err, invalid); err != nil {
			return nil, false, fmt.Errorf("%s, topic %s, offset %d: cannot read the state of earlier imports: %w",
				c.role, StateTopic, b.BaseOffset(), err)
		}
	}
	return all, !found.guarded, nil
}

func (s state) decode(record batch.Record) error {
	var key stateKey
	if err := json.Unmarshal(record.Key, &key); err != nil {
		return err
	}
	if record.Value == nil {
		delete(s, key)
		return nil
	}
	value := new(stateValue)
	if err := json.Unmarshal(record.Value, value); err != nil {
		return err
	}
	if value.Version != stateVersion {
		return fmt.Errorf("it has format %d, and this program reads format %d", value.Version, stateVersion)
	}
	s[key] = value
	return nil
}

// createStateTopic creates StateTopic unless it exists. It leaves none in a cluster that takes no copies.
func (r *run) createStateTopic(ctx context.Context) error {
	configs := map[string]*string{
		policy: new("compact"), minISR: new("1"), maxMessageBytes: new("104857600"),
		"segment.bytes": new("16777216"),
	}
	answer, err := r.to.admin.CreateTopic(ctx, 1, int16(min(r.nodes, stateReplicas)), configs, StateTopic)
	created := err == nil
	if !created && !errors.Is(err, kerr.TopicAlreadyExists) {
		return fmt.Errorf("%s, topic %s: %w", r.to.role, StateTopic, ops.Refused(err, answer.ErrMessage))
	}
	if err = r.to.probe(ctx, StateTopic); err != nil && created {
		_, _ = r.to.admin.DeleteTopics(ctx, StateTopic) // It is empty, and the first error says what matters.
	}
	return err
}

// save writes changes to StateTopic, and applies them to r.state.
func (r *run) save(ctx context.Context, changes state) error {
	var records []batch.Record
	size := 0
	for i, key := range slices.Collect(maps.Keys(changes)) {
		record, err := encodeState(key, changes[key])
		if err != nil {
			return err
		}
		records, size = append(records, record), size+len(record.Key)+len(record.Value)
		if size < stateBatchBytes && i < len(changes)-1 {
			continue
		}
		if err := r.to.appendState(ctx, records); err != nil {
			return err
		}
		records, size = nil, 0
	}
	for key, value := range changes {
		if r.state[key] = value; value == nil {
			delete(r.state, key)
		}
	}
	return nil
}

func encodeState(key stateKey, value *stateValue) (record batch.Record, err error) {
	record.Timestamp = time.Now().UnixMilli()
	if record.Key, err = json.Marshal(key); err == nil && value != nil {
		value.Version = stateVersion
		record.Value, err = json.Marshal(value)
	}
	return record, err
}

// appendState appends records to StateTopic. They go as a copied batch, for which the leader checks no
// timestamps, and which cannot land behind a later batch when its request is delayed.
func (c *cluster) appendState(ctx context.Context, records []batch.Record) error {
	at := topicPartition{StateTopic, 0}
	return retry(ctx, func() error {
		end, err := c.offset(ctx, at, requests.LogEnd)
		if err != nil {
			return err
		}
		err = c.write(ctx, at, []batch.Batch{batch.Build(batch.Options{BaseOffset: end}, records...).Copied()})
		if errors.Is(err, errMisplaced) {
			return fmt.Errorf("%s, topic %s: another import is writing to it", c.role, StateTopic)
		}
		return err
	})
}

func (r *run) topicKey(topic string) stateKey { return stateKey{Source: r.sourceID, Topic: topic} }

// stateOf returns what imports have recorded about a topic of the new cluster, or nil.
func (r *run) stateOf(copy *log) *stateValue {
	if known := r.state[r.topicKey(copy.name)]; known != nil && known.CopyID == copy.id {
		return known
	}
	return nil
}

// idText returns a topic id as text. It is empty where the cluster has no topic ids.
func idText(id kadm.TopicID) string {
	if id == (kadm.TopicID{}) {
		return ""
	}
	return id.String()
}
