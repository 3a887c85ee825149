package conn_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestRequestsSeeWhatThoseBeforeThemDid, though the client has not waited for the answers.
func TestRequestsSeeWhatThoseBeforeThemDid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serve(t, vfs.NewMem(), conn.Settings{})
		s.CreateTopic("orders", 1, nil)
		s.Cores["orders-0"].Hold.Store(true)
		c := s.dial()
		write := produceOf(9, -1, "orders", 0, batchOf("v"))
		end := kmsg.NewPtrListOffsetsRequest()
		end.Version, end.ReplicaID = 5, -1
		topic := kmsg.NewListOffsetsRequestTopic()
		topic.Topic = "orders"
		topic.Partitions = []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: -1, CurrentLeaderEpoch: -1}}
		end.Topics = append(end.Topics, topic)
		read := fetchOf(12, "orders", 0, 0)
		first, second, third := c.send(write), c.send(end), c.send(read)
		s.Eventually(func() bool { return s.Cores["orders-0"].Proposals.Load() == 1 })
		s.Replica("orders", 0).Core.Tell(resume)
		c.receive(first, write)
		if got := c.receive(second, end).(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]; got.Offset != 1 {
			t.Errorf("got the end of the log at %d behind a produce, want 1", got.Offset)
		}
		if got := c.receive(third, read).(*kmsg.FetchResponse).Topics[0].Partitions[0]; len(got.RecordBatches) == 0 {
			t.Error("got no records behind a produce")
		}
	})
}

// TestLargeAnswersWaitForEachOther: a few bytes ask for an answer of megabytes, and nobody reads it. The test
// ends before a request that waits may take the spare memory, which its answer does not keep.
func TestLargeAnswersWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const clients, atOnce = 12, 2
		s := serve(t, vfs.NewMem(), conn.Settings{MaxWriteStall: patience})
		s.CreateTopic("orders", 1, nil)
		r := kmsg.NewPtrMetadataRequest()
		r.Version, r.AllowAutoTopicCreation = 9, false
		names := make([]string, 100_000) // half of what large answers may take
		for i := range names {
			names[i] = fmt.Sprint("there-is-no-topic-with-the-long-name-number-", i)
			r.Topics = append(r.Topics, kmsg.MetadataRequestTopic{Topic: &names[i]})
		}
		request := kmsg.NewRequestFormatter().AppendRequest(nil, r, 1)
		all := make([]*client, clients)
		for i := range all {
			all[i] = s.dial()
			go func() { _, _ = all[i].Write(request) }() // until the test closes it
			synctest.Wait()
		}
		answered := make(chan int, clients)
		for i, c := range all {
			go func() {
				_ = c.SetReadDeadline(time.Now().Add(200 * time.Millisecond))
				if _, err := c.Read(make([]byte, 1)); err == nil {
					answered <- i
				} else {
					answered <- -1
				}
			}()
		}
		count := 0
		for range all {
			if i := <-answered; i >= 0 {
				count++
			}
		}
		if count == 0 || count > atOnce {
			t.Errorf("%d of %d large answers were built though nobody had read one", count, clients)
		}
		other := s.dial()
		if code := codeOf(t, other.roundTrip(produceOf(9, -1, "orders", 0, batchOf("v")))); code != 0 {
			t.Errorf("who asks for little is told %v", code)
		}
	})
}
