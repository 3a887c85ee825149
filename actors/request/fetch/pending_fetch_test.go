package fetch

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

// The replicas of a deleted topic stay open until the replica manager has seen the deletion.
func TestADeletedTopicIsNotReadWhileItsReplicasAreOpen(t *testing.T) {
	b := requesttest.New(t, vfs.NewMem())
	b.CreateTopic("orders", 1, nil)
	id, nextID := requesttest.TopicID("orders"), requesttest.TopicID("other")
	deleted, _ := b.Env.Image().Apply(&metadatapb.Command{
		Kind: &metadatapb.Command_DeleteTopic{DeleteTopic: &metadatapb.DeleteTopic{Id: id[:]}},
	})
	createdAgain, _ := deleted.Apply(&metadatapb.Command{Kind: &metadatapb.Command_CreateTopic{
		CreateTopic: &metadatapb.CreateTopic{
			Name: "orders", Id: nextID[:], Partitions: []*metadatapb.Assignment{{Brokers: []int32{requesttest.NodeID}}},
		},
	}})
	byName, byID := key{topic: "orders"}, key{id: id}
	for i, test := range []struct {
		current *image.Image
		key     key
		want    protocol.Code
	}{
		{b.Env.Image(), byName, protocol.None}, {b.Env.Image(), byID, protocol.None},
		{deleted, byName, protocol.UnknownTopicOrPartition}, {deleted, byID, protocol.UnknownTopicID},
		{createdAgain, byName, protocol.NotLeaderOrFollower}, {createdAgain, byID, protocol.UnknownTopicID},
	} {
		env := *b.Env
		env.Image = func() *image.Image { return test.current }
		a := &Actor{env: &env}
		r := resolver{env: &env, absent: a.missingReplica}
		got := r.item(&entry{key: test.key})
		if got.code != test.want || (got.replica != nil) != (test.want == protocol.None) {
			t.Errorf("case %d: got %v and replica %p, want %v", i, got.code, got.replica, test.want)
		}
	}
}
