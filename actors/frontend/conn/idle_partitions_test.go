package conn_test

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

const idlePartitions = 20

// idleSession returns the next request of a session all of whose partitions are idle.
func idleSession(c *client) *kmsg.FetchRequest {
	r := fetchOf(12, "orders", 0, 0)
	for partition := int32(1); partition < idlePartitions; partition++ {
		also(r, 0, partition)
	}
	r.SessionEpoch, r.MaxWaitMillis, r.MinBytes = 0, 0, 1
	r.SessionID, r.SessionEpoch, r.Topics = c.fetch(r).SessionID, 1, nil
	c.fetch(r)
	r.SessionEpoch++
	return r
}

// Each change reaches a fetch that does not wait, one that waits, and one over another connection.
func TestASessionMissesNoChangeOfAnIdlePartition(t *testing.T) {
	type partition = kmsg.FetchResponseTopicPartition
	for name, c := range map[string]struct {
		change func(*server)
		wakes  bool
		want   func(*partition) bool
	}{
		"records": {func(s *server) { s.Append("orders", 7, "v") }, true,
			func(p *partition) bool { return len(p.RecordBatches) > 0 && p.HighWatermark == 1 }},
		"a transaction": {func(s *server) { s.AppendTransactional("orders", 7, batch.Producer{ID: 1}) }, true,
			func(p *partition) bool { return p.HighWatermark == 1 && p.LastStableOffset == 0 }},
		"another leader": {func(s *server) { s.Lead(s.Replica("orders", 7), 2, 9) }, true,
			func(p *partition) bool { return protocol.Code(p.ErrorCode) == protocol.NotLeaderOrFollower }},
		"ACLs": {func(s *server) { s.Allow(acl.Read, acl.Topic("other")) }, false,
			func(p *partition) bool { return protocol.Code(p.ErrorCode) == protocol.TopicAuthorizationFailed }},
	} {
		for _, when := range []string{"before", "meanwhile", "elsewhere"} {
			if when == "meanwhile" && !c.wakes {
				continue
			}
			t.Run(name+"/"+when, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := serve(t, vfs.NewMem(), conn.Settings{})
					s.CreateTopic("orders", idlePartitions, nil)
					client := s.dial()
					r, begun := idleSession(client), time.Now()
					if when == "elsewhere" {
						client = s.dial()
					}
					if when == "meanwhile" {
						r.MaxWaitMillis = long
					} else {
						c.change(s)
					}
					correlation := client.send(r)
					if synctest.Wait(); when == "meanwhile" {
						c.change(s)
					}
					got := client.receive(correlation, r).(*kmsg.FetchResponse)
					if len(got.Topics) != 1 || !c.want(&got.Topics[0].Partitions[0]) || time.Since(begun) > time.Second {
						t.Errorf("got %+v after %v", got, time.Since(begun))
					}
				})
			})
		}
	}
}

func TestIdlePartitionsAddUpToTheMinimumOfBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serve(t, vfs.NewMem(), conn.Settings{})
		s.CreateTopic("orders", idlePartitions, nil)
		c := s.dial()
		r, begun, value := idleSession(c), time.Now(), string(make([]byte, 1000))
		r.MaxWaitMillis, r.MinBytes = long, 3000
		correlation := c.send(r)
		for _, partition := range []int32{3, 5, 3} {
			synctest.Wait()
			s.Append("orders", partition, value)
		}
		got := c.receive(correlation, r).(*kmsg.FetchResponse).Topics[0].Partitions
		if len(got) != 2 || got[0].HighWatermark != 2 || got[1].HighWatermark != 1 || time.Since(begun) > time.Second {
			t.Errorf("got %+v after %v", got, time.Since(begun))
		}
	})
}

func TestAClientMayRewindAndForgetIdlePartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serve(t, vfs.NewMem(), conn.Settings{})
		s.CreateTopic("orders", idlePartitions, nil)
		c := s.dial()
		r := idleSession(c)
		next := func(offset int64) *kmsg.FetchResponse {
			if offset >= 0 {
				r.Topics = fetchOf(12, "orders", 7, offset).Topics
			}
			got := c.fetch(r)
			r.SessionEpoch, r.Topics, r.ForgottenTopics = r.SessionEpoch+1, nil, nil
			return got
		}
		want := s.Append("orders", 7, "v")
		for _, offset := range []int64{-1, 1, -1} {
			next(offset)
		}
		if got := next(0); len(got.Topics) != 1 || !bytes.Equal(got.Topics[0].Partitions[0].RecordBatches, want) {
			t.Errorf("got %+v after the rewind", got)
		}
		next(1)
		r.ForgottenTopics = []kmsg.FetchRequestForgottenTopic{{Topic: "orders", Partitions: []int32{7}}}
		next(-1)
		s.Append("orders", 7, "w")
		if got := next(-1); len(got.Topics) != 0 || got.ErrorCode != 0 {
			t.Errorf("got %+v of a forgotten partition", got)
		}
		if got := next(1); len(got.Topics) != 1 || got.Topics[0].Partitions[0].HighWatermark != 2 {
			t.Errorf("got %+v when it was added again", got)
		}
	})
}

func TestAFetchOfAClosedSessionIsStillWoken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serve(t, vfs.NewMem(), conn.Settings{})
		s.CreateTopic("orders", idlePartitions, nil)
		c := s.dial()
		r, begun := idleSession(c), time.Now()
		r.MaxWaitMillis = long
		correlation := c.send(r)
		synctest.Wait()
		closing := fetchOf(12, "orders", 0, 0)
		closing.SessionID, closing.SessionEpoch, closing.MaxWaitMillis = r.SessionID, -1, 0
		s.dial().fetch(closing)
		synctest.Wait()
		s.Append("orders", 7, "v")
		if got := c.receive(correlation, r).(*kmsg.FetchResponse); len(got.Topics) != 1 || time.Since(begun) > time.Second {
			t.Errorf("got %+v after %v", got, time.Since(begun))
		}
	})
}
