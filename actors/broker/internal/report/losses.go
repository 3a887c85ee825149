package report

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"sync"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/registry/idgaps"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// pendingLosses has the reports of loss that come with no change of the metadata, until it stores them. Their
// cause is on the disk, so a restart finds them again.
type pendingLosses struct {
	mu            sync.Mutex
	seen, pending []string
}

// ReportLostReplica reports, once in each process, that an operator has given up the data of a replica.
func (r *Reporter) ReportLostReplica(replica string) {
	r.losses.add(fmt.Sprintf("node %d has given up its records of %s, as a file *.lost allows", r.Node, replica))
}

// ReportLoss submits a report at once, and returns whether the metadata has stored it. Further calls with the
// same text only ask for that. The image must have caught up, or an acknowledged report might count.
func (r *Reporter) ReportLoss(metadataActor kit.Address, text string) (isStored bool) {
	if r.losses.add(text) {
		r.losses.store(r.Current.Image(), metadataActor)
	}
	return !slices.Contains(r.losses.unstored(), text)
}

// ReportLostRecords reports a loss in a topic once in each process, and returns whether the metadata has
// stored the report. Before that, a mirrored partition is marked as incomplete, and the schema registry gets
// a gap in its ids.
func (r *Reporter) ReportLostRecords(metadataActor kit.Address, lost *partitionlog.Doubt, text string) bool {
	i, cause := r.Current.Image(), fmt.Sprintf("salvage:%08x", crc32.ChecksumIEEE([]byte(text)))
	if topic := i.TopicByID(lost.TopicID); lacksMark(topic, lost) {
		state := *topic.Copy
		state.LostBelow = map[int32]protocol.Offset{}
		maps.Copy(state.LostBelow, topic.Copy.LostBelow)
		state.LostBelow[lost.Partition] = lost.Next
		metadataActor.Tell(metadata.Submit{Request: controller.SetCopy(topic.Name, state), Timeout: roundEvery})
		return false
	}
	if lost.Topic == image.SchemasTopic &&
		!idgaps.Parse(i.DefaultConfigs()[kafkaconfig.RegistryIDGaps]).Knows(cause) {
		gap := controller.AlterConfig{AllBrokers: true, Changes: []controller.Change{
			{Name: kafkaconfig.RegistryIDGaps, Operation: controller.Append, Value: idgaps.Due(cause, idgaps.Size)},
		}}
		metadataActor.Tell(metadata.Submit{Request: gap, Timeout: roundEvery})
		return false
	}
	r.losses.add(text)
	return !slices.Contains(r.losses.unstored(), text)
}

// lacksMark reports whether a topic, which may be nil, is a copy that does not know of a loss yet.
func lacksMark(topic *image.Topic, lost *partitionlog.Doubt) bool {
	return topic != nil && topic.Copy.Follows() && topic.Copy.LostBelow[lost.Partition] < lost.Next
}

// ReportSkip implements group.ReportSkip for the metadata.
func (r *Reporter) ReportSkip(givenUp bool) []byte {
	text := "recent changes of the metadata may be lost, because a majority of its replicas were salvaged"
	if givenUp {
		text = fmt.Sprintf("node %d has given up recent records of meta that no replica had", r.Node)
	}
	text = image.Report(text, image.RetentionClause) // A lost change may have raised a retention.
	return metadatapb.EncodeCommand(image.LossCommand(image.LossReport, text))
}

func (p *pendingLosses) add(text string) (isNew bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if isNew = !slices.Contains(p.seen, text); isNew {
		p.seen, p.pending = append(p.seen, text), append(p.pending, text)
	}
	return isNew
}

func (p *pendingLosses) unstored() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.pending)
}

// store submits the pending reports. The next round repeats those that fail.
func (p *pendingLosses) store(i *image.Image, actor kit.Address) {
	stored, _ := image.Losses(i)
	for _, text := range p.unstored() {
		if slices.ContainsFunc(stored, func(loss image.Loss) bool { return loss.Text == text }) {
			p.remove(text)
			continue
		}
		replyTo := kit.AddressFor("losses", func(message any) {
			if submitted, is := message.(metadata.Submitted); is && submitted.Err == nil {
				p.remove(text)
			}
		})
		metadata.Call(actor, 0, metadata.Submit{
			Request: controller.ReportLoss(text), Timeout: roundEvery, ReplyTo: replyTo,
		})
	}
}

func (p *pendingLosses) remove(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending = slices.DeleteFunc(p.pending, func(pending string) bool { return pending == text })
}
