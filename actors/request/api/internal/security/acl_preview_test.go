package security

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
)

// TestTheLastWhoMayChangeAccess: nobody being left is noticed, whether rules or passwords go, and super users and
// clusters without ACLs count.
func TestTheLastWhoMayChangeAccess(t *testing.T) {
	rules := func(principals ...string) (set acl.Set) {
		for _, one := range principals {
			if !strings.Contains(one, ":") {
				one = acl.UserPrefix + one
			}
			set = set.With(acl.Binding{
				Pattern: acl.Pattern{Resource: acl.Cluster, Kind: kmsg.ACLResourcePatternTypeLiteral},
				Entry: acl.Entry{
					Principal: one, Host: "*", Operation: acl.Alter, Permission: kmsg.ACLPermissionTypeAllow,
				},
			})
		}
		return set
	}
	enforced := request.Access{Enforced: true}
	self := acl.Question{Principal: "User:ann", Host: "192.0.2.1", Groups: acl.NewGroups("claimed")}
	bobInOps := acl.Member{Group: "ops", Principal: "User:bob"}
	both := &accessState{enforced, rules("ann", "bob"), []string{"ann", "bob"}}
	for name, test := range map[string]struct {
		before, after *accessState
		want          string // "You" if ann is locked out, and "Nobody" if no password is left
	}{
		"another one stays": {both, &accessState{enforced, rules("bob"), both.passwords}, "You"},
		"another one goes":  {both, &accessState{enforced, rules("ann"), both.passwords}, ""},
		"nobody stays":      {both, &accessState{enforced, rules(), both.passwords}, "You Nobody"},
		"the other has no password": {
			both, &accessState{enforced, both.rules, []string{"cleo"}}, "You Nobody",
		},
		"a super user stays": {
			&accessState{request.Access{Enforced: true, SuperUsers: []string{"User:bob"}}, rules("ann"), both.passwords},
			&accessState{request.Access{Enforced: true, SuperUsers: []string{"User:bob"}}, rules(), both.passwords}, "You",
		},
		"a member of a role stays": {both, &accessState{enforced, rules("Group:ops").WithMember(bobInOps), both.passwords}, "You"},
		"a claimed role stays":     {both, &accessState{enforced, rules("Group:claimed"), both.passwords}, "Nobody"},
		"single sign-on":           {&accessState{enforced, rules("Group:claimed"), nil}, &accessState{enforced, rules(), nil}, "You"},
		"ACLs do not count":        {&accessState{passwords: both.passwords}, &accessState{passwords: []string{"bob"}}, "You"},
	} {
		var got []string
		ofCaller, ofAll := lockouts(test.before, test.after, self)
		if ofCaller {
			got = append(got, "You")
		}
		if ofAll {
			got = append(got, "Nobody")
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
