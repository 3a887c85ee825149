package rights

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request/api"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// scene has the things that requests are about. All names begin with the same prefix, which ACLs can name.
type scene struct {
	*node
	prefix      string
	topic       string // has one partition with one record
	id          [16]byte
	fresh       string // a topic that does not exist
	group       string // has committed an offset
	transaction string // the transactional id of a producer
	user        string // whom ACLs, quotas and passwords may be about
}

// scene makes new things, by a client that may do everything.
func (n *node) scene() *scene {
	n.t.Helper()
	n.allow("", everything(), nil)
	n.scenes++
	prefix := fmt.Sprintf("s%d-", n.scenes)
	topics, groups := n.owners[kmsg.ACLResourceTypeTopic]+prefix, n.owners[kmsg.ACLResourceTypeGroup]+prefix
	s := &scene{
		node: n, prefix: groups, topic: topics + "topic", fresh: topics + "fresh", group: groups + "group",
		transaction: n.owners[kmsg.ACLResourceTypeTransactionalId] + prefix + "transaction", user: prefix + "user",
	}
	created := s.does(kmsg.CreateTopics, 7, createTopic(s.topic)).(*kmsg.CreateTopicsResponse)
	s.id = created.Topics[0].TopicID
	s.does(kmsg.Produce, 9, produce)
	s.does(kmsg.FindCoordinator, 3, nil)
	s.does(kmsg.FindCoordinator, 3, ofTransaction)
	s.does(kmsg.OffsetCommit, 9, nil)
	s.producer()
	return s
}

// allow lets the client do certain things, and denies it others.
func (n *node) allow(prefix string, rights []right, denied clause) {
	n.t.Helper()
	var acls []kmsg.CreateACLsRequestCreation
	for _, one := range rights {
		acls = append(acls, one.binding(prefix, kmsg.ACLPermissionTypeAllow))
	}
	for _, one := range denied {
		acls = append(acls, one.binding(prefix, kmsg.ACLPermissionTypeDeny))
	}
	n.rule(acls)
}

// does makes a request that has to succeed, as soon as coordinators are there.
func (s *scene) does(key kmsg.Key, version int16, change change) kmsg.Response {
	s.t.Helper()
	r := s.request(key, version)
	if change != nil {
		change(s, r)
	}
	for start := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		answer := s.ask(r)
		got := codes(answer)
		if got == "" {
			return answer
		}
		passing := strings.Contains(got, "COORDINATOR") || strings.Contains(got, "CONCURRENT")
		if !passing || time.Since(start) > 10*time.Second {
			s.t.Fatalf("%s %d: got %s", key.Name(), version, got)
		}
	}
}

// codes returns all errors that an answer has, each once.
func codes(answer kmsg.Response) string {
	var found []string
	var walk func(reflect.Value)
	walk = func(v reflect.Value) {
		switch v.Kind() {
		case reflect.Pointer:
			if !v.IsNil() {
				walk(v.Elem())
			}
		case reflect.Slice:
			for i := range v.Len() {
				walk(v.Index(i))
			}
		case reflect.Struct:
			for i := range v.NumField() {
				if v.Type().Field(i).Name != "ErrorCode" {
					walk(v.Field(i))
				} else if code := protocol.Code(v.Field(i).Int()); code != protocol.None {
					found = append(found, code.String())
				}
			}
		}
	}
	walk(reflect.ValueOf(answer))
	slices.Sort(found)
	return strings.Join(slices.Compact(found), " ")
}

// views are requests whose answers show everything that a client can change in a scene.
var views = []struct {
	key    kmsg.Key
	change change
}{
	{kmsg.Metadata, with(func(s *scene, r *kmsg.MetadataRequest) { r.Topics = topicsOf(s.topic, s.fresh) })},
	{kmsg.ListOffsets, listOffsets(-1)}, // the end
	{kmsg.ListOffsets, listOffsets(-2)}, // the beginning
	{kmsg.DescribeProducers, nil},
	{kmsg.DescribeConfigs, describeConfigs(topicConfig)},
	{kmsg.DescribeConfigs, describeConfigs(groupConfig)},
	{kmsg.DescribeConfigs, describeConfigs(brokerConfig)},
	{kmsg.DescribeConfigs, describeConfigs(metricsConfig)},
	{kmsg.OffsetFetch, with(func(_ *scene, r *kmsg.OffsetFetchRequest) { r.RequireStable = true })},
	{kmsg.DescribeGroups, nil},
	{kmsg.ConsumerGroupDescribe, nil},
	{kmsg.ShareGroupDescribe, describeShareGroup},
	{kmsg.DescribeShareGroupOffsets, describeShares},
	{kmsg.StreamsGroupDescribe, describeApplication},
	{kmsg.DescribeTransactions, nil},
	{kmsg.ReadShareGroupStateSummary, ofShareSummary},
	{kmsg.DescribeACLs, describeACLs},
	{kmsg.DescribeClientQuotas, describeQuota},
	{kmsg.DescribeUserSCRAMCredentials, describeUser},
	{kmsg.ApiVersions, software}, // has the features
}

// look returns what an administrator sees of the scene.
func (s *scene) look() []string {
	s.t.Helper()
	seen := make([]string, len(views))
	for i, view := range views {
		if !api.Serves(view.key.Int16()) {
			continue
		}
		r := s.request(view.key, kmsg.RequestForKey(view.key.Int16()).MaxVersion())
		if view.key == kmsg.Metadata || view.key == kmsg.OffsetFetch {
			r.SetVersion(9) // by name
		}
		if view.change != nil {
			view.change(s, r)
		}
		answer := s.administer(r)
		if versions, is := answer.(*kmsg.ApiVersionsResponse); is {
			versions.FinalizedFeaturesEpoch = 0 // grows with each change of anything
		}
		text, err := json.Marshal(answer)
		if err != nil {
			s.t.Fatal(err)
		}
		seen[i] = string(text)
	}
	return seen
}

func topicsOf(names ...string) (topics []kmsg.MetadataRequestTopic) {
	for _, name := range names {
		one := kmsg.NewMetadataRequestTopic()
		one.Topic = new(name)
		topics = append(topics, one)
	}
	return topics
}

// records is a batch with one record.
func records(o batch.Options) []byte {
	return batch.Build(o, batch.Record{Timestamp: time.Now().UnixMilli(), Value: []byte("secret")})
}
