package kafkaclient

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// metadataMaxAge is how long topic metadata is used without a refresh. New partitions appear within it.
const metadataMaxAge = 30 * time.Second

// Metadata caches the partition leaders of the topics that one actor uses.
type Metadata struct {
	Transport Transport
	// AutoCreate lets brokers create missing topics, if their configuration allows that.
	AutoCreate bool
	// Updated is called after each refresh, successful or not.
	Updated func(*kit.Context)

	topics     map[string]*Topic
	refreshing bool
	refreshed  time.Time
	streak     int // refreshes since the last long pause
}

// Topic is the metadata of a topic. A refresh updates it in place.
type Topic struct {
	Name string
	ID   [16]byte
	// Leaders has an entry for each partition. It is empty until a refresh has found the topic.
	Leaders []Leader
	// Err is the error of the last refresh. The other fields keep their earlier values then.
	Err error

	missing bool // and logged as such
}

// Leader is the leader of a partition. Its Address is empty if none is known.
type Leader struct {
	Address string
	Epoch   int32
}

// Leader returns the leader of a partition.
func (t *Topic) Leader(partition int32) Leader {
	if int(partition) >= len(t.Leaders) {
		return Leader{}
	}
	return t.Leaders[partition]
}

// Topic returns the metadata of a topic, and includes the topic in all later refreshes.
func (m *Metadata) Topic(name string) *Topic {
	if m.topics == nil {
		m.topics = make(map[string]*Topic)
	}
	if m.topics[name] == nil {
		m.topics[name], m.streak = &Topic{Name: name}, 0
	}
	return m.topics[name]
}

// TopicByID returns the topic that has the id, or nil.
func (m *Metadata) TopicByID(id [16]byte) *Topic {
	for _, topic := range m.topics {
		if topic.ID == id {
			return topic
		}
	}
	return nil
}

// WarnOfMissingTopics logs each missing topic once. A coordinator accepts a subscription to such a topic, so
// a misspelled name would show nowhere else.
func (m *Metadata) WarnOfMissingTopics(c *kit.Context) {
	for name, topic := range kit.InOrder(m.topics) {
		code, logged := protocol.CodeOf(topic.Err), topic.missing
		topic.missing = code == protocol.UnknownTopicOrPartition || code == protocol.InvalidTopicException
		if topic.missing && !logged {
			c.Log().Warn().Err(topic.Err).Str("topic", name).Msg("a subscribed topic does not exist; waiting for it")
		}
	}
}

// Forget removes a topic from the cache.
func (m *Metadata) Forget(name string) { delete(m.topics, name) }

// RefreshIfOld calls Refresh if the metadata is older than metadataMaxAge.
func (m *Metadata) RefreshIfOld(c *kit.Context, now time.Time) {
	if now.Sub(m.refreshed) > metadataMaxAge {
		m.Refresh(c)
	}
}

// Refresh fetches the metadata, unless a refresh is in progress. Repeated refreshes back off, so the actor
// may call Refresh whenever it lacks a leader.
func (m *Metadata) Refresh(c *kit.Context) {
	if m.refreshing {
		return
	}
	m.refreshing = true
	age := c.Now().Sub(m.refreshed).Abs()
	if age > RequestTimeout*2 {
		m.streak = 0
	}
	c.After(max(Backoff(m.streak)-age, 0), Continuation(m.request))
}

func (m *Metadata) request(c *kit.Context) {
	request := kmsg.NewPtrMetadataRequest()
	request.AllowAutoTopicCreation = m.AutoCreate
	request.Topics = []kmsg.MetadataRequestTopic{} // nil would ask for all topics
	for name := range kit.InOrder(m.topics) {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	m.streak++
	Send(c, m.Transport, Call{Request: request, Rotate: m.streak%rotateAfter == 0}, m.onResponse)
}

func (m *Metadata) onResponse(c *kit.Context, response *kmsg.MetadataResponse, err error) {
	m.refreshing, m.refreshed = false, c.Now()
	if err == nil {
		m.update(response)
	} else {
		for _, topic := range m.topics {
			topic.Err = err
		}
	}
	m.Updated(c)
}

func (m *Metadata) update(response *kmsg.MetadataResponse) {
	addresses := make(map[int32]string, len(response.Brokers))
	for _, broker := range response.Brokers {
		addresses[broker.NodeID] = AddressOf(broker.Host, broker.Port)
	}
	for _, from := range response.Topics {
		if from.Topic == nil || m.topics[*from.Topic] == nil {
			continue
		}
		topic := m.topics[*from.Topic]
		if topic.Err = ErrorOf(from.ErrorCode, nil); topic.Err != nil {
			continue
		}
		// A broker with stale metadata must not lower the number of partitions, which decides where keys go.
		if topic.ID != from.TopicID || len(topic.Leaders) < len(from.Partitions) {
			topic.ID, topic.Leaders = from.TopicID, make([]Leader, len(from.Partitions))
		}
		for _, p := range from.Partitions {
			if p.Partition >= 0 && int(p.Partition) < len(topic.Leaders) {
				topic.Leaders[p.Partition] = Leader{Address: addresses[p.Leader], Epoch: p.LeaderEpoch}
			}
		}
	}
}
