package groupactor

import (
	"fmt"
	"testing"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// cluster is an image that a test changes.
type cluster struct {
	t     testing.TB
	image *image.Image
}

func newCluster(t testing.TB) *cluster {
	c := &cluster{t, image.New()}
	c.apply(&metadatapb.Command{Kind: &metadatapb.Command_RegisterBroker{RegisterBroker: &metadatapb.RegisterBroker{
		Id: 1, Directory: []byte("0123456789abcdef"),
	}}})
	return c
}

func (c *cluster) apply(command *metadatapb.Command) {
	c.t.Helper()
	next, event := c.image.Apply(command)
	if refused, is := event.(image.Rejected); is {
		c.t.Fatal(refused.Err)
	}
	c.image = next
}

// create makes a topic and returns its id, which no topic had before.
func (c *cluster) create(name string, partitions int) records.TopicID {
	c.t.Helper()
	id := fmt.Appendf(nil, "%016x", c.image.Version())
	list := make([]*metadatapb.Assignment, partitions)
	for i := range list {
		list[i] = &metadatapb.Assignment{Brokers: []int32{1}}
	}
	c.apply(&metadatapb.Command{Kind: &metadatapb.Command_CreateTopic{
		CreateTopic: &metadatapb.CreateTopic{Name: name, Id: id, Partitions: list},
	}})
	return records.TopicID(id)
}

func (c *cluster) removeTopic(name string) {
	c.t.Helper()
	c.apply(&metadatapb.Command{Kind: &metadatapb.Command_DeleteTopic{
		DeleteTopic: &metadatapb.DeleteTopic{Id: c.image.Topic(name).ID[:]},
	}})
}
