package chaos

import (
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// reading is one fetch request, and the check of its answer: each partition has one, and all records are those of
// the partition.
type reading struct {
	topic string
	id    [16]byte
	from  []int64 // offsets by partition, of so many in a row
	first int32   // of the partitions
	most  int32   // bytes of each
	wrong func(format string, values ...any)
	sees  func(*kgo.Record)
	ends  func(full int) // how many partitions had records; nil: nobody wants to know
}

func (r reading) question() question {
	request := kmsg.NewPtrFetchRequest()
	request.SetVersion(13)
	request.MaxWaitMillis, request.MinBytes, request.MaxBytes = 200, 1, 100<<20
	request.SessionEpoch = -1
	topic := kmsg.NewFetchRequestTopic()
	topic.TopicID = r.id
	for i, offset := range r.from {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = r.first+int32(i), offset, r.most
		topic.Partitions = append(topic.Partitions, p)
	}
	request.Topics = append(request.Topics, topic)
	return question{request: request, check: func(response kmsg.Response) { r.check(response.(*kmsg.FetchResponse)) }}
}

func (r reading) check(response *kmsg.FetchResponse) {
	if response.ErrorCode != 0 {
		return // what served it was crashed
	}
	answered, full := map[int32]bool{}, 0
	for _, one := range response.Topics {
		for i := range one.Partitions {
			p := &one.Partitions[i]
			index := int(p.Partition - r.first)
			if one.TopicID != r.id || index < 0 || index >= len(r.from) || answered[p.Partition] {
				r.wrong("who asked for %d partitions of %s got %x-%d, or got it twice", len(r.from), r.topic, one.TopicID, p.Partition)
				return
			}
			answered[p.Partition] = true
			if r.records(p, r.from[index]) > 0 {
				full++
			}
		}
	}
	if len(answered) < len(r.from) {
		r.wrong("%d of %d partitions of %s have an answer", len(answered), len(r.from), r.topic)
	}
	if r.ends != nil {
		r.ends(full)
	}
}

// records looks at all records of a partition and returns how many there are.
func (r reading) records(p *kmsg.FetchResponseTopicPartition, from int64) int {
	options := kgo.ProcessFetchPartitionOpts{Topic: r.topic, Partition: p.Partition, Offset: from}
	got, _ := kgo.ProcessFetchPartition(options, p, kgo.DefaultDecompressor(), nil)
	if got.Err != nil && len(p.RecordBatches) > 0 {
		r.wrong("%s-%d from %d: %v", r.topic, p.Partition, from, got.Err)
	}
	for _, record := range got.Records {
		r.sees(record)
	}
	return len(got.Records)
}
