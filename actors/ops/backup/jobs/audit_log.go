package jobs

import (
	"crypto/sha256"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// isSaved reports whether backups have a topic. Of the internal topics, only the audit log has records that
// mean something in another cluster.
func (n *Node) isSaved(i *image.Image, topic *image.Topic) bool {
	return !topic.Internal() || topic.Name == image.AuditTopic && n.covers(i, topic)
}

// setAuditLogAside makes the audit log of a backup an ordinary topic, since the new cluster writes a log of
// its own. The name and the id follow from the backup, so a repeated restore finds the topic again.
func (r *restore) setAuditLogAside() {
	for _, topic := range r.report.Topics {
		if topic.Name != image.AuditTopic {
			continue
		}
		topic.Name += r.backup.Time.UTC().Format("-20060102-150405")
		id := sha256.Sum256(append(topic.ID[:], topic.Name...))
		topic.ID = manifest.TopicID(id[:len(topic.ID)])
		delete(topic.configs, kafkaconfig.RemoteRestored) // Tiered records are copied, since the folder changes.
		r.note("The audit log of the old cluster comes back as the topic %s.", topic.Name)
	}
}
