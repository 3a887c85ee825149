package kafkaclient

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// MetadataMaxAge is how long topic metadata is used without a refresh. New partitions appear within it.
const MetadataMaxAge = 30 * time.Second

var errFormerTopic = errors.New("the broker's metadata is about an earlier topic of this name")

// Metadata caches the partition leaders of the topics that one actor uses.
type Metadata struct {
	Transport Transport
	// AutoCreate, if not nil, reports whether brokers may create a topic that is missing now.
	AutoCreate func(topic string) bool
	// Updated is called after each refresh, successful or not.
	Updated func(*kit.Context)
	// ClusterID is empty until a refresh has succeeded.
	ClusterID string

	topics     map[string]*Topic
	refreshing bool
	refreshed  time.Time
	streak     int  // refreshes since the last long pause
	rotate     bool // the last response was stale, so the next refresh but one asks another broker
}

// Topic is the metadata of a topic. A refresh updates it in place.
type Topic struct {
	Name string
	// ID changes when the topic is deleted and created again. Leaders then begins anew.
	ID [16]byte
	// Leaders has an entry for each partition. It is empty until a refresh has found the topic.
	Leaders []Leader
	// Err is the error of the last refresh. The other fields keep their earlier values then.
	Err error
	// Refreshed is when a refresh has last found the topic.
	Refreshed time.Time

	missing    bool     // and logged as such
	formerID   [16]byte // the ID before the current one
	staleCount int      // consecutive responses that were older than this metadata
	staleSince time.Time
}

// Leader is the leader of a partition. Its Address is empty if none is known. A broker with stale
// metadata does not lower the Epoch (KIP-320).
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

// RefreshIfOld calls Refresh if the metadata is older than MetadataMaxAge.
func (m *Metadata) RefreshIfOld(c *kit.Context, now time.Time) {
	if now.Sub(m.refreshed) > MetadataMaxAge {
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

// request asks for all topics. The permission to create topics applies to a whole request, so the topics that
// may be created have a request of their own.
func (m *Metadata) request(c *kit.Context) {
	var existing, creatable []string
	for name := range kit.InOrder(m.topics) {
		if m.AutoCreate != nil && m.AutoCreate(name) {
			creatable = append(creatable, name)
		} else {
			existing = append(existing, name)
		}
	}
	m.streak++
	rotate, open := m.rotate || m.streak%rotateAfter == 0, 0
	m.rotate = false
	ask := func(names []string, create, rotate bool) {
		request := kmsg.NewPtrMetadataRequest()
		request.AllowAutoTopicCreation = create
		request.Topics = []kmsg.MetadataRequestTopic{} // nil would ask for all topics
		for _, name := range names {
			request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
		open++
		Send(c, m.Transport, Call{Request: request, Rotate: rotate},
			func(c *kit.Context, response *kmsg.MetadataResponse, err error) {
				m.onResponse(names, response, err, c.Now())
				if open--; open == 0 {
					m.refreshing, m.refreshed = false, c.Now()
					m.Updated(c)
				}
			})
	}
	if len(creatable) == 0 {
		ask(existing, false, rotate)
		return
	}
	if len(existing) > 0 {
		ask(existing, false, false)
	}
	ask(creatable, true, rotate)
}

func (m *Metadata) onResponse(names []string, response *kmsg.MetadataResponse, err error, now time.Time) {
	if err != nil {
		for _, name := range names {
			if topic := m.topics[name]; topic != nil {
				topic.Err = err
			}
		}
		return
	}
	if response.ClusterID != nil {
		m.ClusterID = *response.ClusterID
	}
	addresses := make(map[int32]string, len(response.Brokers))
	for _, broker := range response.Brokers {
		addresses[broker.NodeID] = AddressOf(broker.Host, broker.Port)
	}
	for i := range response.Topics {
		from := &response.Topics[i]
		if from.Topic == nil || m.topics[*from.Topic] == nil {
			continue
		}
		topic := m.topics[*from.Topic]
		if topic.Err = ErrorOf(from.ErrorCode, nil); topic.Err != nil {
			continue
		}
		if topic.update(from, addresses, now) {
			topic.staleCount = 0
			continue
		}
		if topic.staleCount++; topic.staleCount == 1 {
			topic.staleSince = now
		}
		// A short lag is normal after an election, and is not worth a new connection.
		m.rotate = m.rotate || topic.staleCount > 1
	}
}

// update takes what is not older than t from a response, and reports whether that was all of it.
//
// A cluster can really go back, as when it is restored from a backup. So a response counts as current when
// one broker after the other has been behind t for MetadataMaxAge.
func (t *Topic) update(from *kmsg.MetadataResponseTopic, addresses map[int32]string, now time.Time) bool {
	wentBack := t.staleCount >= rotateAfter && now.Sub(t.staleSince) > MetadataMaxAge
	hasID := from.TopicID != [16]byte{} // without ids, a lower epoch may be that of a new topic
	if t.ID != from.TopicID {
		if hasID && from.TopicID == t.formerID && !wentBack {
			t.Err = errFormerTopic
			return false
		}
		t.formerID, t.ID, t.Leaders = t.ID, from.TopicID, nil
	}
	if wentBack {
		t.Leaders = nil
	}
	// The number of partitions decides where keys go, and never falls.
	current := len(from.Partitions) >= len(t.Leaders)
	for len(t.Leaders) < len(from.Partitions) {
		t.Leaders = append(t.Leaders, Leader{Epoch: -1})
	}
	for _, p := range from.Partitions {
		if p.Partition < 0 || int(p.Partition) >= len(t.Leaders) {
			continue
		}
		known := &t.Leaders[p.Partition]
		switch {
		case p.LeaderEpoch >= known.Epoch || !hasID:
			*known = Leader{Address: addresses[p.Leader], Epoch: p.LeaderEpoch}
		case p.LeaderEpoch < 0: // The broker gives no epoch.
			known.Address = addresses[p.Leader]
		default:
			current = false
		}
	}
	t.Refreshed = now
	return current
}
