package workers

import (
	"cmp"
	"encoding/binary"
	"strconv"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol/batch"
)

const modelLocks = 100

var modelTopic = [16]byte{1}

// kafkaModel has one partition. Like Kafka's SharePartition, it delivers no batch that begins modelLocks
// or more after the first unfinished record.
type kafkaModel struct {
	*kittest.Seeded
	records           []modelRecord
	log               []byte
	batchSize         int
	start             int
	accepted, givenUp int
	hidesLag          bool
}

type modelRecord struct {
	deliveries       int16
	locked, finished bool
}

func (k *kafkaModel) Send(call kafkaclient.Call, done func(kmsg.Response, error)) {
	k.Clock.AfterFunc(20*time.Millisecond, func() { done(k.respond(call.Request), nil) })
}

func (k *kafkaModel) respond(request kmsg.Request) kmsg.Response {
	response := request.ResponseKind()
	switch r := response.(type) {
	case *kmsg.ApiVersionsResponse:
		r.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.ShareFetch), MaxVersion: 2}}
		r.FinalizedFeatures = []kmsg.ApiVersionsResponseFinalizedFeature{{Name: features.ShareVersion, MaxVersionLevel: 1}}
	case *kmsg.DescribeConfigsResponse:
		r.Resources = []kmsg.DescribeConfigsResponseResource{{Configs: []kmsg.DescribeConfigsResponseResourceConfig{
			{Name: kafkaconfig.ShareDeliveries, Value: new(strconv.Itoa(defaultDeliveries))},
			{Name: kafkaconfig.ShareLocks, Value: new(strconv.Itoa(modelLocks))},
		}}}
	case *kmsg.MetadataResponse:
		r.Brokers = []kmsg.MetadataResponseBroker{{Host: "broker"}}
		r.Topics = []kmsg.MetadataResponseTopic{
			{Topic: new("jobs"), TopicID: modelTopic, Partitions: make([]kmsg.MetadataResponseTopicPartition, 1)},
		}
	case *kmsg.ShareGroupHeartbeatResponse:
		r.MemberEpoch, r.HeartbeatIntervalMillis = 1, 5000
		r.Assignment = &kmsg.ShareGroupHeartbeatResponseAssignment{
			TopicPartitions: []kmsg.ShareGroupHeartbeatResponseAssignmentTopicPartition{
				{TopicID: modelTopic, Partitions: []int32{0}},
			},
		}
	case *kmsg.ListOffsetsResponse:
		r.Topics = []kmsg.ListOffsetsResponseTopic{
			{Topic: "jobs", Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Offset: int64(len(k.records))}}},
		}
	case *kmsg.DescribeShareGroupOffsetsResponse:
		p := []kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition{{StartOffset: int64(k.start), Lag: -1}}
		if !k.hidesLag {
			p[0].Lag = int64(len(k.records) - k.accepted - k.givenUp)
		}
		r.Groups = []kmsg.DescribeShareGroupOffsetsResponseGroup{
			{Topics: []kmsg.DescribeShareGroupOffsetsResponseGroupTopic{{Topic: "jobs", Partitions: p}}},
		}
	case *kmsg.ShareAcknowledgeResponse:
		for _, b := range request.(*kmsg.ShareAcknowledgeRequest).Topics[0].Partitions[0].AcknowledgementBatches {
			k.acknowledge(b)
		}
		r.Topics = []kmsg.ShareAcknowledgeResponseTopic{
			{TopicID: modelTopic, Partitions: make([]kmsg.ShareAcknowledgeResponseTopicPartition, 1)},
		}
	case *kmsg.ShareFetchResponse:
		r.AcquisitionLockTimeoutMillis = 30_000
		r.Topics = []kmsg.ShareFetchResponseTopic{{TopicID: modelTopic, Partitions: k.fetch(request.(*kmsg.ShareFetchRequest))}}
	}
	return response
}

func (k *kafkaModel) acknowledge(b ackBatch) {
	for offset := b.FirstOffset; offset <= b.LastOffset; offset++ {
		switch r, ack := &k.records[offset], ackType(b.AcknowledgeTypes[0]); {
		case ack == renew:
		case ack == accept:
			r.finished, k.accepted = true, k.accepted+1
		case r.deliveries == defaultDeliveries:
			r.finished, k.givenUp = true, k.givenUp+1
		default:
			r.locked = false
		}
	}
	for k.start < len(k.records) && k.records[k.start].finished {
		k.start++
	}
}

func (k *kafkaModel) fetch(request *kmsg.ShareFetchRequest) []kmsg.ShareFetchResponseTopicPartition {
	for _, topic := range request.Topics {
		for _, b := range topic.Partitions[0].AcknowledgementBatches {
			k.acknowledge(ackBatch(b))
		}
	}
	var p kmsg.ShareFetchResponseTopicPartition
	for offset := k.start; offset < len(k.records) && offset-offset%k.batchSize < k.start+modelLocks; offset++ {
		if r := &k.records[offset]; !r.locked && len(p.AcquiredRecords) < int(request.MaxRecords) {
			r.locked, r.deliveries, p.Records = true, r.deliveries+1, k.log
			p.AcquiredRecords = append(p.AcquiredRecords, kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{
				FirstOffset: int64(offset), LastOffset: int64(offset), DeliveryCount: r.deliveries,
			})
		}
	}
	return []kmsg.ShareFetchResponseTopicPartition{p}
}

func TestOnlyDefaultPausesYieldToTheRecordsBeyondKafkasWindow(t *testing.T) {
	for name, test := range map[string]struct {
		jobs, failEvery, members int
		batchSize                int
		options                  Options
		retryAfter               time.Duration
		hidesLag                 bool
		accepted, givenUp        int
	}{
		"one failing job":      {jobs: 300, failEvery: 300, accepted: 299, givenUp: 1},
		"without the lag":      {jobs: 300, failEvery: 300, hidesLag: true, accepted: 299, givenUp: 1},
		"three members":        {jobs: 300, failEvery: 300, members: 3, accepted: 299, givenUp: 1},
		"with MaxDeliveries":   {jobs: 300, failEvery: 300, options: Options{MaxDeliveries: 5}, accepted: 299, givenUp: 1},
		"many failing jobs":    {jobs: 300, failEvery: 5, accepted: 240, givenUp: 40},
		"a batch crosses":      {jobs: 300, failEvery: 300, batchSize: 70, accepted: 299, givenUp: 1},
		"it crosses for three": {jobs: 300, failEvery: 300, batchSize: 7, members: 3, accepted: 299, givenUp: 1},
		"nothing waits":        {jobs: 100, failEvery: 300, accepted: 99},
		"one record waits":     {jobs: 101, failEvery: 300, accepted: 100, givenUp: 1},
		"an outage":            {jobs: 300, failEvery: 1},
		"an outage for three":  {jobs: 300, failEvery: 1, members: 3},
		"with RetryPeriod":     {jobs: 300, failEvery: 300, options: Options{RetryPeriod: time.Hour}, accepted: 99},
		"with RetryDelay":      {jobs: 300, failEvery: 300, options: Options{RetryDelay: time.Minute}, accepted: 99},
		"with RetryAfter":      {jobs: 300, failEvery: 300, retryAfter: time.Minute, accepted: 99},
	} {
		t.Run(name, func(t *testing.T) {
			k := &kafkaModel{
				Seeded: kittest.NewSeeded(t, 1), records: make([]modelRecord, test.jobs), hidesLag: test.hidesLag,
				batchSize: cmp.Or(test.batchSize, 5),
			}
			for offset := 0; offset < test.jobs; offset += k.batchSize {
				one := batch.Build(batch.Options{}, make([]batch.Record, min(k.batchSize, test.jobs-offset))...)
				binary.BigEndian.PutUint64(one, uint64(offset))
				k.log = append(k.log, one...)
			}
			work := kit.Func(func(c *kit.Context) {
				switch job, is := c.Message().(Job); {
				case !is:
				case int(job.Record.Offset)%test.failEvery != 0:
					c.Parent().Tell(job.Done())
				case test.retryAfter > 0:
					c.Parent().Tell(job.RetryAfter(test.retryAfter))
				default:
					c.Parent().Tell(job.Retry())
				}
			})
			o := test.options
			o.AllowDropping = true
			o.Transport, o.Log, o.Group, o.Topics, o.Preconfigured = k, new(zerolog.Nop()), "mail", []string{"jobs"}, true
			o.Worker = func() kit.Spec { return kit.Spec{New: func() kit.Actor { return work }} }
			for n := range max(test.members, 1) {
				k.System.Spawn("member-"+strconv.Itoa(n), Spec(o))
			}
			if k.Advance(20 * time.Second); k.accepted != test.accepted || k.givenUp != test.givenUp {
				t.Errorf("%d jobs are done and %d given up, want %d and %d", k.accepted, k.givenUp, test.accepted, test.givenUp)
			}
		})
	}
}
