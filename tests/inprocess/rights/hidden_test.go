package rights

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// mayRead replaces the client's ACLs: it may use every group, and read these topics.
func (n *node) mayRead(topics ...string) {
	rules := []kmsg.CreateACLsRequestCreation{
		right{operation: acl.Read, on: kmsg.ACLResourceTypeGroup}.binding("", kmsg.ACLPermissionTypeAllow),
	}
	for _, topic := range topics {
		read := right{operation: acl.Read, on: kmsg.ACLResourceTypeTopic}
		rules = append(rules, read.binding(topic, kmsg.ACLPermissionTypeAllow))
	}
	n.rule(rules)
}

// addTopic creates a topic with one partition and returns its id. It waits until groups have noticed it.
func (n *node) addTopic(name string) [16]byte {
	created := n.administer(&kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 10_000,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: 1, ReplicationFactor: 1}}})
	if got := codes(created) + codes(n.administer(&kmsg.FindCoordinatorRequest{CoordinatorKey: "g"})); got != "" {
		n.t.Fatal(got)
	}
	time.Sleep(5 * time.Second)
	return created.(*kmsg.CreateTopicsResponse).Topics[0].TopicID
}

func consumerJoin() *kmsg.ConsumerGroupHeartbeatRequest {
	return &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: "consumers", MemberID: "m",
		RebalanceTimeoutMillis: 60_000, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}
}

func TestRegexIsAssignedOnlyTopicsThatTheClientMayDescribe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t)
		r := consumerJoin()
		r.SubscribedTopicRegex = new(".*")
		assigned := func(want [16]byte) {
			t.Helper()
			got := n.ask(r).(*kmsg.ConsumerGroupHeartbeatResponse)
			if a := got.Assignment; a == nil || len(a.Topics) != 1 || a.Topics[0].TopicID != want {
				t.Fatalf("got %s, want only the topic %v", shown(got), want)
			}
			r.MemberEpoch = got.MemberEpoch
		}
		orders := n.addTopic("orders")
		n.mayRead("orders")
		assigned(orders)
		salaries := n.addTopic("salaries")
		assigned(orders)
		n.mayRead("salaries")
		assigned(salaries)

		describe := right{operation: acl.Describe, on: kmsg.ACLResourceTypeTopic}
		n.ruleFor("Group:sales", describe.binding("orders", kmsg.ACLPermissionTypeAllow),
			describe.binding("salaries", kmsg.ACLPermissionTypeDeny))
		assigned(salaries)
		membership := []acl.Member{{Group: "sales", Principal: clientPrincipal}}
		n.administer(changingMembers(acl.MemberChange{Add: membership}))
		assigned(orders)
		n.administer(changingMembers(acl.MemberChange{Remove: membership}))
		assigned(salaries)
	})
}

// A subscribed topic that is not assigned does not make the description fail, so its name has to be left out.
func TestDescriptionsHideSubscribedTopics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t)
		n.addTopic("orders")
		names := []string{"merger", "orders"}
		join := consumerJoin()
		join.SubscribedTopicNames = names
		n.administer(join)
		n.administer(&kmsg.ShareGroupHeartbeatRequest{
			Version: 1, GroupID: "sharers", MemberID: "m", SubscribedTopicNames: names,
		})
		for _, r := range []kmsg.Request{
			&kmsg.ConsumerGroupDescribeRequest{Version: 1, Groups: []string{"consumers"}},
			&kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: []string{"sharers"}},
		} {
			n.wantMergerHidden(r)
		}
	})
}

// wantMergerHidden checks that the answer to r names the topic "merger" only if the client may describe it.
func (n *node) wantMergerHidden(r kmsg.Request) {
	n.t.Helper()
	for _, allowed := range [][]string{{"orders"}, {"orders", "merger"}} {
		n.mayRead(allowed...)
		got := n.ask(r)
		if codes(got) != "" || strings.Contains(string(got.AppendTo(nil)), "merger") != (len(allowed) == 2) {
			n.t.Errorf("%s with %v: got %s", kmsg.NameForKey(r.Key()), allowed, shown(got))
		}
	}
}

// A member that joins with an older topology is answered by the group's topology.
func TestStreamsHeartbeatHidesTopicsOfANewerTopology(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t)
		n.addTopic("orders")
		join := func(topic string, epoch int32) *kmsg.StreamsGroupHeartbeatRequest {
			r := &kmsg.StreamsGroupHeartbeatRequest{Version: 1}
			joinApplication(&scene{topic: topic}, r)
			r.MemberID, r.Topology.Epoch = topic[:1], epoch
			return r
		}
		newer, older := join("merger", 2), join("orders", 1)
		newer.UserEndpoint = &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: "app", Port: 80}
		n.administer(newer)
		n.wantMergerHidden(older) // The status names the missing source topic.
		n.addTopic("merger")
		n.administer(newer)
		n.wantMergerHidden(older) // The endpoint has the partitions of its member.
	})
}
