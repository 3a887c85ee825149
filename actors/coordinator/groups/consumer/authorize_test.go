package consumer

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/grouptest"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// aclUser has the topics that a user may describe.
type aclUser struct{ topics []string }

func (u *aclUser) MayDescribe(topic string) bool { return slices.Contains(u.topics, topic) }

// aclGroup is a group whose members subscribe to ".*", each as a user of its own.
type aclGroup struct {
	*player
	users  map[string]*aclUser
	epochs map[string]int32
	owned  map[string]string
}

// newACLGroup returns a group in a cluster whose topics a, b and c have two partitions each.
func newACLGroup(t *testing.T) *aclGroup {
	p := &player{t: t, now: time.Unix(1000, 0), topics: newCluster(), log: grouptest.Log{}}
	p.begin(nil)
	p.settings.ACLs = true
	for _, name := range []string{"a", "b", "c"} {
		p.topics.Set(name, 2)
	}
	return &aclGroup{p, map[string]*aclUser{}, map[string]int32{}, map[string]string{}}
}

// allow replaces the permissions of a member's user, which makes a new version of the cluster.
func (g *aclGroup) allow(id string, topics ...string) {
	if g.users[id] == nil {
		g.users[id] = &aclUser{}
	}
	g.users[id].topics = topics
	g.topics.Set("absent", 0)
}

// beat sends a heartbeat, and fails the test if the answer has a topic that the user may not describe.
func (g *aclGroup) beat(id string, commit bool) {
	g.t.Helper()
	r := g.heartbeatOf(id, g.epochs[id], map[string]string{"regex": ".*", "owned": g.owned[id]})
	response := g.group.Heartbeat(g.now, client{Access: g.users[id]}, r, g.topics)
	written := g.group.Take()
	g.group.Settle(commit)
	if response.ErrorCode != 0 {
		g.t.Fatalf("%s: got %s", id, g.shownHeartbeat(response))
	}
	if !commit {
		return
	}
	g.log.Append(written)
	g.epochs[id] = response.MemberEpoch
	if response.Assignment == nil {
		return
	}
	assigned := records.Partitions{}
	for _, one := range response.Assignment.Topics {
		assigned[one.TopicID] = one.Partitions
		if topic, _ := g.topics.TopicByID(one.TopicID); !g.users[id].MayDescribe(topic.Name) {
			g.t.Errorf("%s is assigned %s", id, topic.Name)
		}
	}
	g.owned[id] = strings.ReplaceAll(strings.Trim(g.shown(assigned), "[]"), " ", ";")
}

// converge lets all members send heartbeats, and compares their partitions in the order of their ids.
func (g *aclGroup) converge(want ...string) {
	g.t.Helper()
	var got []string
	for range 5 {
		got = nil
		for _, id := range slices.Sorted(maps.Keys(g.users)) {
			g.beat(id, true)
			got = append(got, g.owned[id])
		}
	}
	if !slices.Equal(got, want) || g.group.State() != Stable {
		g.t.Fatalf("got %q in state %s, want %q", got, g.group.State(), want)
	}
}

func TestRegexFollowsThePermissionsOfEachMember(t *testing.T) {
	g := newACLGroup(t)
	g.allow("ann", "a", "later")
	g.allow("bob", "b")
	g.converge("a:0,1", "b:0,1")

	epoch := g.group.Epoch()
	g.topics.Set("secret", 1)
	g.converge("a:0,1", "b:0,1")
	if g.group.Epoch() != epoch {
		t.Error("a topic that no member may describe has caused a rebalance")
	}
	g.topics.Set("later", 1)
	g.converge("a:0,1;later:0", "b:0,1")

	g.allow("ann", "b")
	g.allow("bob", "a", "later")
	g.beat("ann", false) // The change has to be noticed again after a failed write.
	g.converge("b:0,1", "a:0,1;later:0")

	g.users["ann"] = &aclUser{[]string{"c"}} // A new authentication has other groups; the cluster is unchanged.
	g.beat("ann", false)
	g.converge("c:0,1", "a:0,1;later:0")

	g.allow("ann")
	g.converge("", "a:0,1;later:0")
}

// A client never reports partitions whose topic it cannot look up, so the group must not wait for that.
func TestForbiddenPartitionsMoveWithoutBeingReported(t *testing.T) {
	g := newACLGroup(t)
	g.allow("ann", "a")
	g.beat("ann", true)
	g.owned["ann"] = ""
	g.allow("ann", "b")
	g.allow("bob", "a")
	g.beat("bob", true)
	g.converge("b:0,1", "a:0,1")
}

func TestNewCoordinatorAuthorizesRegexMembersAgain(t *testing.T) {
	g := newACLGroup(t)
	g.allow("ann", "a", "b")
	g.allow("bob", "b", "later")
	g.converge("a:0,1", "b:0,1")

	epoch := g.group.Epoch()
	g.call("restore")
	g.converge("a:0,1", "b:0,1")
	if g.group.Epoch() != epoch {
		t.Error("the move alone has caused a rebalance")
	}

	g.call("restore")
	g.topics.Set("later", 1)
	g.beat("ann", true)
	if got := g.shown(g.group.Target.Get("bob")); got != "[b:0,1]" {
		t.Errorf("got the target %s for a member whose user is not known yet", got)
	}
	g.converge("a:0,1", "b:0,1;later:0")

	g.call("restore")
	g.allow("bob")
	g.converge("a:0,1;b:0,1", "")

	g.call("restore")
	g.allow("bob", "a")
	g.converge("b:0,1", "a:0,1")
}

// The log may come from a coordinator that did not enforce ACLs.
func TestStoredAssignmentLosesForbiddenTopics(t *testing.T) {
	g := newACLGroup(t)
	g.settings.ACLs = false
	g.allow("ann", "a", "b", "c")
	g.converge("a:0,1;b:0,1;c:0,1")
	g.settings.ACLs = true
	g.allow("ann", "b")
	g.call("restore")
	g.converge("b:0,1")
}
