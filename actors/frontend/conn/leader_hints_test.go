package conn_test

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request/requesttest"
)

// KIP-951. An omitted hint decodes as leader -1 in epoch -1, whereas a hint of -1 would have the epoch.
func TestLeaderHintsComeWithTheirEndpoints(t *testing.T) {
	type hint struct {
		leader, epoch int32
		endpoints     int
	}
	const unknown, reachable, withoutEndpoint = 0, 2, 3
	for leader, want := range map[int32]hint{unknown: {-1, -1, 0}, reachable: {2, 9, 1}, withoutEndpoint: {-1, -1, 0}} {
		synctest.Test(t, func(t *testing.T) {
			s := shareServer(t, 1)
			s.Register(reachable, "other", 9092)
			s.Lead(s.Replica("jobs", 0), leader, 9)
			check := func(api string, got hint) {
				if got != want {
					t.Errorf("%s with leader %d: got %+v, want %+v", api, leader, got, want)
				}
			}
			produced := s.dial().roundTrip(produceOf(10, -1, "jobs", 0, batchOf("v"))).(*kmsg.ProduceResponse)
			p := produced.Topics[0].Partitions[0].CurrentLeader
			check("Produce", hint{p.LeaderID, p.LeaderEpoch, len(produced.Brokers)})
			for rack, epoch := range map[string]int32{"": -1, "rack-1": requesttest.Epoch} {
				r := fetchOf(16, "jobs", 0, 0)
				r.Rack, r.Topics[0].Partitions[0].CurrentLeaderEpoch = rack, epoch
				fetched := s.dial().fetch(r)
				f := fetched.Topics[0].Partitions[0].CurrentLeader
				check("Fetch "+rack, hint{f.LeaderID, f.LeaderEpoch, len(fetched.Brokers)})
			}
			w := s.shareConsumer("one")
			acquired := w.fetch(w.ask("jobs", 0, 0))
			f := acquired.Topics[0].Partitions[0].CurrentLeader
			check("ShareFetch", hint{f.LeaderID, f.LeaderEpoch, len(acquired.NodeEndpoints)})
			accepted := w.roundTrip(&kmsg.ShareAcknowledgeRequest{
				Version: 2, GroupID: &w.group, MemberID: &w.member, ShareSessionEpoch: w.epoch,
				Topics: []kmsg.ShareAcknowledgeRequestTopic{{
					TopicID: requesttest.TopicID("jobs"),
					Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{{
						AcknowledgementBatches: []kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
							{AcknowledgeTypes: []int8{1}},
						},
					}},
				}},
			}).(*kmsg.ShareAcknowledgeResponse)
			a := accepted.Topics[0].Partitions[0].CurrentLeader
			check("ShareAcknowledge", hint{a.LeaderID, a.LeaderEpoch, len(accepted.NodeEndpoints)})
		})
	}
}
