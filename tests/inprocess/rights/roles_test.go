package rights

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/protocol"
)

func changingMembers(change any) kmsg.Request {
	r := &kmsg.CreateACLsRequest{Version: 3}
	acl.MembersTag.Set(&r.UnknownTags, change)
	return r
}

func describingWith(tag acl.Tag, value any) kmsg.Request {
	r := &kmsg.DescribeACLsRequest{Version: 3}
	tag.Set(&r.UnknownTags, value)
	return r
}

// storedMembers returns the memberships that an administrator sees, as JSON.
func (n *node) storedMembers() string {
	answer := n.administer(describingWith(acl.MembersTag, acl.Member{})).(*kmsg.DescribeACLsResponse)
	data, _ := acl.MembersTag.Find(&answer.UnknownTags)
	return string(data)
}

func TestRolesAndExplanationsNeedRightsOnTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t)
		self := []acl.Member{{Group: "ops", Principal: clientPrincipal}}
		question := acl.ExplainRequest{Principal: clientPrincipal, Operation: acl.Read, Type: kmsg.ACLResourceTypeTopic, Name: "a"}
		for _, one := range []struct {
			name, needs string
			request     kmsg.Request
			changes     bool
		}{
			{"role add", "Alter Cluster", changingMembers(acl.MemberChange{Add: self}), true},
			{"role list", "Describe Cluster", describingWith(acl.MembersTag, acl.Member{}), false},
			{"acl explain", "Describe Cluster", describingWith(acl.ExplainTag, question), false},
			{"role remove", "Alter Cluster", changingMembers(acl.MemberChange{Remove: self}), true},
		} {
			needed, before := needsOf(t, one.needs)[0], n.storedMembers()
			n.allow("", everything(), needed)
			answer := n.ask(one.request)
			described, describes := answer.(*kmsg.DescribeACLsResponse)
			if codes(answer) != needed.refusal() || n.storedMembers() != before || describes && described.UnknownTags.Len() > 0 {
				t.Errorf("%s without %s: got %+v and the members %s", one.name, one.needs, answer, n.storedMembers())
			}
			n.allow("", needed, nil)
			if got := codes(n.ask(one.request)); got != "" || (n.storedMembers() != before) != one.changes {
				t.Errorf("%s with %s only: got %q and the members %s", one.name, one.needs, got, n.storedMembers())
			}
		}
		for _, malformed := range []kmsg.Request{
			changingMembers(7), changingMembers(map[string]any{"add": self, "until": 1}),
			describingWith(acl.MembersTag, 7), describingWith(acl.ExplainTag, nil),
		} {
			if got := codes(n.ask(malformed)); got != protocol.InvalidRequest.String() || n.storedMembers() != "[]" {
				t.Errorf("%+v: got %q and the members %s", malformed, got, n.storedMembers())
			}
		}
	})
}
