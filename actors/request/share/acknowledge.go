package share

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// batches holds the acknowledgement batches of one partition.
type batches struct {
	topic     [16]byte
	partition int32
	all       []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch
}

// batchesOf returns the acknowledgements in a ShareFetch.
func batchesOf(r *kmsg.ShareFetchRequest) []batches {
	var found []batches
	for i := range r.Topics {
		for j := range r.Topics[i].Partitions {
			if p := &r.Topics[i].Partitions[j]; len(p.AcknowledgementBatches) > 0 {
				found = append(found, batches{r.Topics[i].TopicID, p.Partition, p.AcknowledgementBatches})
			}
		}
	}
	return found
}

// batchesOfAcknowledge returns those in a ShareAcknowledge, which have the same form.
func batchesOfAcknowledge(r *kmsg.ShareAcknowledgeRequest) []batches {
	var found []batches
	for i := range r.Topics {
		for j := range r.Topics[i].Partitions {
			p := &r.Topics[i].Partitions[j]
			one := batches{topic: r.Topics[i].TopicID, partition: p.Partition}
			for _, b := range p.AcknowledgementBatches {
				one.all = append(one.all, kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch(b))
			}
			found = append(found, one)
		}
	}
	return found
}

func partitionCount(r *kmsg.ShareFetchRequest) int {
	count := 0
	for i := range r.Topics {
		count += len(r.Topics[i].Partitions)
	}
	return count
}

// acknowledge validates the client's acknowledgements and forwards them to the share-partitions. Each
// partition gets its own result.
func (a *Actor) acknowledge(all []batches, renews bool) {
	w := a.pending
	for _, one := range all {
		w.acknowledging++
		key := sharepartition.Key{Group: w.session.group, Topic: one.topic, Partition: one.partition}
		index := len(w.results)
		w.results = append(w.results, &result{Key: key})
		outcomes, valid := outcomesOf(one.all, renews)
		code := cmp.Or(w.injectedBefore(key), a.admit(key))
		if code == protocol.None && !valid {
			code = protocol.InvalidRequest
		}
		if code != protocol.None || len(outcomes) == 0 {
			w.results[index].acknowledged = code
			continue
		}
		w.open++
		to := w.session.byKey[key]
		if to == nil {
			to = &sessionPartition{Key: key}
		}
		a.routeTo(to).Call(a.self, 0, func(replyTo kit.Address) kit.Request {
			return sharepartition.Acknowledge{
				Key: key, Session: w.session.number, All: outcomes, ReplyTo: replyTo,
				Token: w.number<<indexBits | uint64(index),
			}
		})
	}
}

// outcomesOf reads the acknowledgements of one partition: ascending ranges, each with one outcome for all or
// with one for each offset. Adjacent ranges with the same outcome are merged.
func outcomesOf(
	all []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch, renews bool,
) (outcomes []window.Acknowledgement, valid bool) {
	before := int64(-1)
	highest := int8(window.Reject)
	if renews {
		highest = int8(window.Renew)
	}
	for i := range all {
		b := &all[i]
		count := int64(len(b.AcknowledgeTypes))
		if b.FirstOffset <= before || b.LastOffset < b.FirstOffset || count == 0 ||
			count > 1 && b.LastOffset-b.FirstOffset != count-1 {
			return nil, false
		}
		before = b.LastOffset
		cause := admintag.RejectCause(&b.UnknownTags)
		for j, outcome := range b.AcknowledgeTypes {
			if outcome < 0 || outcome > highest {
				return nil, false
			}
			one := window.Acknowledgement{
				First: protocol.Offset(b.FirstOffset), Last: protocol.Offset(b.LastOffset),
				Type: window.AckType(outcome),
			}
			if one.Type == window.Reject {
				one.Cause = cause
			}
			if count > 1 {
				one.First += protocol.Offset(j)
				one.Last = one.First
			}
			if n := len(outcomes); n > 0 && outcomes[n-1].Type == one.Type && outcomes[n-1].Last+1 == one.First &&
				outcomes[n-1].Cause == one.Cause {
				outcomes[n-1].Last = one.Last
				continue
			}
			outcomes = append(outcomes, one)
		}
	}
	return outcomes, true
}
