package conn_test

import (
	"runtime"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestARecordInFlightCostsANodeLessThan100Bytes, even if each has another fate than its neighbours: every
// second record is accepted, and the others stay in hand.
func TestARecordInFlightCostsANodeLessThan100Bytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const partitions, locks, wanted = 50, 4000, 200_000
		s := serve(t, vfs.NewMem(), conn.Settings{})
		s.CreateTopic("jobs", partitions, nil)
		s.ShareGroups()
		s.ConfigureGroup("workers", map[string]string{"share.partition.max.record.locks": "4000"})
		w := s.shareConsumer("one")
		first := w.ask("jobs", 0)
		first.Topics = append(first.Topics, kmsg.ShareFetchRequestTopic{TopicID: requesttest.TopicID("jobs")})
		for p := range int32(partitions) {
			s.InitShares("workers", "jobs", p, 0)
			s.Append("jobs", p, slices.Repeat([]string{"v"}, 2*locks)...)
			first.Topics[0].Partitions = append(first.Topics[0].Partitions, kmsg.ShareFetchRequestTopicPartition{
				Partition: p,
			})
		}
		before := liveHeap()
		acquired := 0
		for r := first; ; {
			r.MaxRecords, r.BatchSize, r.MaxBytes, r.ShareAcquireMode = 2*wanted, 2*wanted, 8<<20, 1
			accepted, handed := acceptSecond(w.fetch(r))
			acquired += handed
			r = w.ask("jobs", 0)
			if r.Topics = accepted; handed == 0 {
				break
			}
		}
		after := liveHeap()
		runtime.KeepAlive(s)
		each := float64(after-before) / float64(acquired)
		t.Logf("%d records in flight take %.1f bytes each", acquired, each)
		if acquired < wanted*99/100 || each > 100 {
			t.Errorf("got %d records in flight with %.1f bytes each, want %d with at most 100", acquired, each, wanted)
		}
	})
}

// acceptSecond accepts every second record of an answer, and returns how many are left of it.
func acceptSecond(r *kmsg.ShareFetchResponse) (accepted []kmsg.ShareFetchRequestTopic, left int) {
	for _, topic := range r.Topics {
		say := kmsg.ShareFetchRequestTopic{TopicID: topic.TopicID}
		for _, p := range topic.Partitions {
			one := kmsg.ShareFetchRequestTopicPartition{Partition: p.Partition}
			for _, handed := range p.AcquiredRecords {
				for o := handed.FirstOffset; o <= handed.LastOffset; o++ {
					if left++; o%2 == 1 {
						left--
						one.AcknowledgementBatches = append(one.AcknowledgementBatches,
							kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
								FirstOffset: o, LastOffset: o, AcknowledgeTypes: []int8{1},
							})
					}
				}
			}
			say.Partitions = append(say.Partitions, one)
		}
		accepted = append(accepted, say)
	}
	return accepted, left
}

func liveHeap() int64 {
	runtime.GC()
	runtime.GC() // what the first one has found in pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}
