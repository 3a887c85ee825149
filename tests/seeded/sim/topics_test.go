package sim

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// topic is one that clients use.
type topic struct {
	name       string
	partitions int32
	replicas   int16
}

// ordinaryTopics are those of a run in which machines fail and people do not.
var ordinaryTopics = []topic{{"events", 2, 3}}

// placesOf returns the partitions of topics.
func placesOf(topics []topic) (places []history.Place) {
	for _, one := range topics {
		for index := range one.partitions {
			places = append(places, history.Place{Topic: one.name, Partition: index})
		}
	}
	return places
}

// nameOf names a partition as directories do.
func nameOf(p history.Place) string { return fmt.Sprintf("%s-%d", p.Topic, p.Partition) }

// kept returns the partitions of which people never take the last copy.
func (w *world) kept() (places []history.Place) {
	for _, one := range w.options.topics {
		if one.replicas > 1 || len(w.options.topics) == 1 {
			places = append(places, placesOf([]topic{one})...)
		}
	}
	return places
}

// createTopics makes the topics.
func (w *world) createTopics() {
	c := &caller{world: w, name: "setup"}
	made := false
	var try func()
	try = func() {
		r := kmsg.NewPtrCreateTopicsRequest()
		for _, t := range w.options.topics {
			one := kmsg.NewCreateTopicsRequestTopic()
			one.Topic, one.NumPartitions, one.ReplicationFactor = t.name, t.partitions, t.replicas
			if least := w.options.minISR; least != "" {
				one.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "min.insync.replicas", Value: &least}}
			}
			r.Topics = append(r.Topics, one)
		}
		r.TimeoutMillis = 10_000
		r.SetVersion(7)
		c.request(c.anyNode(), r, func(body kmsg.Response, err error) {
			if err == nil {
				made = true
				for _, one := range body.(*kmsg.CreateTopicsResponse).Topics {
					code := protocol.Code(one.ErrorCode)
					made = made && (code == protocol.None || code == protocol.TopicAlreadyExists)
				}
			}
			if !made {
				c.again(try)
			}
		})
	}
	try()
	if !w.await(bootstrapTimeout, func() bool { return made }) {
		w.violate("the topics cannot be made")
	}
}

// startClients lets all clients begin.
func (w *world) startClients() {
	for i := range 2 {
		w.clients = append(w.clients, newPlain(w, i), newIdempotent(w, i), newTransactional(w, i), newCommitter(w, i))
	}
	for i := range w.places {
		w.clients = append(w.clients, newReader(w, i))
	}
	w.clients = append(w.clients, newPoller(w, 0))
	if !w.options.noGroup {
		w.clients = append(w.clients, newConsumerGroup(w, 0))
	}
	if w.options.logins {
		w.clients = append(w.clients, newUserAdmin(w), newSASLClient(w, 0))
	}
	if w.options.shares {
		w.shareGroup = newShareGroup(w)
		w.shareGroup.prepare()
		w.clients = append(w.clients, w.shareGroup)
	}
	for _, c := range w.clients {
		c.begin()
	}
}
