package jobs

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/bucket"
)

// pendingRestore is the value of kafkaconfig.RestorePending. It says what is being loaded into a topic, so
// that any node can go on with that and nothing removes the source meanwhile.
type pendingRestore struct {
	backup string // the object of the backup, or None
	topic  manifest.TopicID
	until  time.Time // zero: all records
	atCut  bool      // see Topic.atCut
}

// atCutSuffix ends the values of kafkaconfig.RestorePending and RemoteRestored for a topic with atCut.
const atCutSuffix = " cut"

// String returns "<backup> <topic id>", followed by " <milliseconds>" for a restore up to a time, or by
// atCutSuffix.
func (p pendingRestore) String() string {
	text := p.backup + " " + image.TopicID(p.topic).String()
	if p.atCut {
		text += atCutSuffix
	} else if !p.until.IsZero() {
		text += " " + strconv.FormatInt(p.until.UnixMilli(), 10)
	}
	return text
}

// flags returns the flags of the command that goes on with the restore.
func (p pendingRestore) flags() string {
	if p.until.IsZero() {
		return "--backup " + path.Base(p.backup)
	}
	return fmt.Sprintf("--backup %s --until %s", path.Base(p.backup), p.until.UTC().Format(time.RFC3339Nano))
}

func pendingOf(topic *image.Topic) (p pendingRestore, is bool) {
	var text string
	text, p.atCut = strings.CutSuffix(topic.Configs[kafkaconfig.RestorePending], atCutSuffix)
	fields := strings.Fields(text)
	if len(fields) < 2 || p.topic.UnmarshalText([]byte(fields[1])) != nil {
		return p, false
	}
	if p.backup = fields[0]; len(fields) == 2 {
		return p, true
	}
	millis, err := strconv.ParseInt(fields[2], 10, 64)
	p.until = time.UnixMilli(millis)
	return p, err == nil
}

func isPending(topic *image.Topic) bool { return topic.Configs[kafkaconfig.RestorePending] != "" }

// Pending returns the names of the topics that are closed to clients until their restore is complete.
func Pending(i *image.Image) []string { return topicNames(i, isPending) }

func topicNames(i *image.Image, matches func(*image.Topic) bool) (names []string) {
	for topic := range i.Topics() {
		if matches(topic) {
			names = append(names, topic.Name)
		}
	}
	return names
}

// openTopics lets clients use the topics, whose records are loaded.
func (r *restore) openTopics(ctx context.Context) error {
	var changes []change
	for _, topic := range r.report.Topics {
		if r.Env.Image().TopicByID(image.TopicID(topic.ID)) == nil {
			return fmt.Errorf("%s: %w", topic.Name, errDeleted)
		}
		if topic.loads() {
			changes = append(changes, change{what: "topic " + topic.Name, request: controller.AlterConfig{
				Topic:   topic.Name,
				Changes: []controller.Change{{Name: kafkaconfig.RestorePending, Operation: controller.Delete}},
			}})
		}
	}
	if err := r.apply(ctx, "opening topics to clients", changes); err != nil {
		return err
	}
	metadata.WaitForPeers(ctx, r.Env.Metadata) // This was the last change of the metadata.
	return nil
}

// loads reports whether the restore copies records into the topic.
func (t *Topic) loads() bool { return t.configs[kafkaconfig.RestorePending] != "" }

// adopts reports whether the topic takes over its segments where they are in the bucket.
func (t *Topic) adopts() bool { return t.configs[kafkaconfig.RemoteRestored] != "" }

// incompleteObject names the marker of a tiered topic that uploads while it is loaded. Without the marker, a
// later restore would take its folder for the newest topic of that name.
func (r *restore) incompleteObject(id manifest.TopicID) string {
	return r.ownership.Backups() + "/incomplete/" + image.TopicID(id).String()
}

// markIncomplete returns the step that writes or removes those markers.
func (r *restore) markIncomplete(incomplete bool) func(context.Context) error {
	return func(ctx context.Context) (err error) {
		for _, topic := range r.report.Topics {
			switch b, name := r.Store.prefix.Bucket(), r.incompleteObject(topic.ID); {
			case !topic.Tiered || r.ownership.Cluster != r.Env.Image().ClusterID(): // it uploads nothing
			case incomplete:
				err = b.Put(ctx, name, bucket.BodyOf([]byte(topic.Name+"\n")))
			default:
				err = b.Remove(ctx, name)
			}
			if err != nil && !errors.Is(err, bucket.ErrExists) {
				return err
			}
		}
		return nil
	}
}
