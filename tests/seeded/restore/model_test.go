package restore

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

// The topic configs that histories set and compare.
const (
	cleanupPolicy = "cleanup.policy"
	retention     = "retention.ms"
	messageBytes  = "max.message.bytes"
	remoteStorage = "remote.storage.enable"
	remoteBackup  = "remote.backup.enable"
)

// record is a committed record. No two records have the same value or the same timestamp.
type record struct {
	offset    int64
	key       string
	checksum  uint32 // It stands for the value.
	header    string
	tombstone bool
	millis    int64
}

// partition is a log that is never compacted.
type partition struct {
	start, end int64            // The end is the high watermark.
	records    []record         // Records below start stay, because older backups have them.
	groups     map[string]int64 // These are the committed offsets.
	uploaded   int64            // The broker has said that tiered storage has the offsets below this one.
	leftOut    int64            // A restore has left the offsets from end up to this one in the bucket.
	saved      int64            // A successful backup has the offsets below this one.
}

// topic is one incarnation of a topic name.
type topic struct {
	name       string
	id         kadm.TopicID
	configs    map[string]string
	partitions []partition
	compacted  bool   // The topic has had the policy compact at some time, so it may lack superseded records.
	committed  int    // This counts the records of committed transactions.
	origin     *topic // In a snapshot, this is the topic as the cluster of that backup had it last.
	firstStep  int    // This is the step of the history that created the topic's id.
	lastStep   int    // This is the last step of the history after which the topic existed.
}

type partitionID struct {
	topic kadm.TopicID
	index int
}

// acl is a permission to read topics.
type acl struct {
	principal, pattern string
	prefixed, deny     bool
}

// model is what clients have been told that a cluster has.
type model struct {
	topics map[string]*topic
	acls   map[acl]bool
}

func (m model) clone() model {
	cloned := model{topics: map[string]*topic{}, acls: maps.Clone(m.acls)}
	for name, t := range m.topics {
		cloned.topics[name] = t.clone()
		cloned.topics[name].origin = t
	}
	return cloned
}

// sorted returns the topics in the order of their names.
func (m model) sorted() []*topic {
	return slices.SortedFunc(maps.Values(m.topics), func(a, b *topic) int {
		return strings.Compare(a.name, b.name)
	})
}

func (t *topic) clone() *topic {
	cloned := *t
	cloned.configs, cloned.partitions = maps.Clone(t.configs), slices.Clone(t.partitions)
	for i := range cloned.partitions {
		p := &cloned.partitions[i]
		p.records, p.groups = slices.Clone(p.records), maps.Clone(p.groups)
	}
	return &cloned
}

func (t *topic) tiered() bool   { return t.configs[remoteStorage] == "true" }
func (t *topic) compacts() bool { return strings.Contains(t.configs[cleanupPolicy], "compact") }
func (t *topic) deletes() bool  { return t.configs[cleanupPolicy] != "compact" }

// covered reports whether a backup has the records of t under a value of remote.backup_topics.
func (t *topic) covered(setting string) bool {
	if own, set := t.configs[remoteBackup]; set {
		return own == "true"
	}
	return setting == "all" || setting == "compacted" && (t.compacts() || t.tiered())
}

// between returns a copy of the records from one offset up to, and without, another.
func (p *partition) between(from, to int64) []record {
	return slices.DeleteFunc(slices.Clone(p.records), func(r record) bool {
		return r.offset < from || r.offset >= to
	})
}

// clamp returns the offsets of groups, each moved into the range of the partition.
func (p *partition) clamp(groups map[string]int64) map[string]int64 {
	clamped := map[string]int64{}
	for group, offset := range groups {
		clamped[group] = min(max(offset, p.start), p.end)
	}
	return clamped
}

// lastByKey returns the last record of each key.
func lastByKey(records []record) map[string]record {
	last := map[string]record{}
	for _, r := range records {
		last[r.key] = r
	}
	return last
}

// compareRecords returns the first difference between two logs. A compacted log may lack a superseded record,
// and it may lack a tombstone if it has no value for that key.
func compareRecords(got, want []record, compacted bool) error {
	for i, r := range got {
		if !slices.Contains(want, r) || i > 0 && r.offset <= got[i-1].offset {
			return fmt.Errorf("the record %+v does not belong there", r)
		}
	}
	gotLast, wantLast := lastByKey(got), lastByKey(want)
	for _, r := range want {
		switch last, found := gotLast[r.key]; {
		case slices.Contains(got, r), compacted && wantLast[r.key] != r:
		case !compacted || !r.tombstone:
			return fmt.Errorf("the record %+v is lost", r)
		case found && !last.tombstone:
			return fmt.Errorf("a deleted key is back: %+v was deleted at offset %d", last, r.offset)
		}
	}
	return nil
}
