package conn_test

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

// A client may write to one of two topics, and reads from the other: what it may not is refused beside what
// it may, whether topics have names or ids.
func TestClientsDoWhatACLsAllow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serve(t, vfs.NewMem(), conn.Settings{})
		s.CreateTopic("inbox", 1, nil)
		s.CreateTopic("outbox", 1, nil)
		s.Append("outbox", 0, "v")
		s.Allow(acl.Write, acl.Topic("inbox"))
		s.Allow(acl.Read, acl.Topic("outbox"))
		c := s.dial()
		for _, version := range []int16{12, 13} {
			r := produceOf(version, -1, "inbox", 0, batchOf("v"))
			r.Topics = append(r.Topics, produceOf(version, -1, "outbox", 0, batchOf("v")).Topics...)
			produced := c.roundTrip(r).(*kmsg.ProduceResponse).Topics
			want := []protocol.Code{protocol.None, protocol.TopicAuthorizationFailed}
			for i := range want {
				if got := protocol.Code(produced[i].Partitions[0].ErrorCode); got != want[i] {
					t.Errorf("produce %d: topic %d got %v, want %v", version, i, got, want[i])
				}
			}
			for _, topic := range []string{"inbox", "outbox"} {
				code := protocol.Code(c.fetch(fetchOf(version, topic, 0, 0)).Topics[0].Partitions[0].ErrorCode)
				if refused := topic == "inbox"; refused != (code == protocol.TopicAuthorizationFailed) {
					t.Errorf("fetch %d of %s: got %v", version, topic, code)
				}
			}
		}
	})
}

func TestTransactionalIDsAreGuarded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serve(t, vfs.NewMem(), conn.Settings{})
		s.CreateTopic("inbox", 1, nil)
		s.Allow(acl.Write, acl.Topic("inbox"))
		id := "tx"
		r := produceOf(12, -1, "inbox", 0, transactionalBatch())
		r.TransactionID = &id
		c := s.dial()
		if code := codeOf(t, c.roundTrip(r)); code != protocol.TransactionalIDAuthorizationFailed {
			t.Errorf("got %v", code)
		}
		s.Allow(acl.Write, acl.TransactionalID(id))
		if code := codeOf(t, c.roundTrip(r)); code != protocol.NotEnoughReplicas { // there is no coordinator here
			t.Errorf("got %v", code)
		}
	})
}
