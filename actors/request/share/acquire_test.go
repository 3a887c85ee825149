package share

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

// connection is the parent of the actor under test.
type connection struct {
	spec    kit.Spec
	request Request
	done    chan fetch.Done
}

func (p *connection) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.Spawn("share", p.spec).Tell(p.request)
	case fetch.Done:
		p.done <- m
	}
}

// Partition 0 gives a record, gets another one and says Ready, all before partition 1 has answered.
func TestAPartitionGivesRecordsOnceInAFetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := requesttest.New(t, vfs.NewMem())
		b.CreateTopic("jobs", 2, nil)
		b.ShareGroups()
		b.InitShares("consumers", "jobs", 0, 0)
		b.InitShares("consumers", "jobs", 1, 0)
		first := b.Append("jobs", 0, "first")
		manager, held := b.Env.Shares, make(chan any, 8)
		b.Env.Shares = kit.AddressFor("held", func(m any) { held <- m })
		body := &kmsg.ShareFetchRequest{
			Version: 2, GroupID: new("consumers"), MemberID: new("one"), MaxBytes: 1 << 20, MaxRecords: 10, BatchSize: 10,
			Topics: []kmsg.ShareFetchRequestTopic{{
				TopicID:    requesttest.TopicID("jobs"),
				Partitions: []kmsg.ShareFetchRequestTopicPartition{{Partition: 0}, {Partition: 1}},
			}},
		}
		parent := &connection{
			spec: Spec(b.Env, new(Sessions), request.Client{}, nil), done: make(chan fetch.Done, 1),
			request: Request{Request: &protocol.Request{Header: protocol.Header{Key: body.Key(), Version: 2}, Body: body}},
		}
		b.System.Spawn("connection", kit.Spec{New: func() kit.Actor { return parent }})
		synctest.Wait()
		acquiring := (<-held).(sharepartition.Acquire)
		manager.Tell(acquiring)
		synctest.Wait()
		b.Append("jobs", 0, "the second")
		acquiring.ReplyTo.Tell(sharepartition.Ready{Token: acquiring.Token})
		manager.Tell(<-held)
		done := <-parent.done
		frame := done.Take()
		defer frame.Release()
		if s := frame.Splices; len(s) != 1 || s[0].Region.Position != 0 || s[0].Region.Length != int64(len(first)) {
			t.Errorf("got %+v, want the first batch", s)
		}
	})
}
