package rules

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// aclsOf parses ACLs for reading topics: +name allows, -name denies, and name* is a prefix.
func aclsOf(text string) (all []ACL) {
	for word := range strings.FieldsSeq(text) {
		rule := ACL{kmsg.ACLResourceTypeTopic, word[1:], kmsg.ACLResourcePatternTypeLiteral, "User:ann", "*",
			kmsg.ACLOperationRead, kmsg.ACLPermissionTypeAllow}
		if word[0] == '-' {
			rule.Effect = kmsg.ACLPermissionTypeDeny
		}
		if prefix, found := strings.CutSuffix(rule.Name, "*"); found && prefix != "" {
			rule.Name, rule.Pattern = prefix, kmsg.ACLResourcePatternTypePrefixed
		}
		all = append(all, rule)
	}
	return all
}

// planOfCopies compares clusters whose topics are all selected, and in which all ACLs here were copied.
func planOfCopies(there, here []ACL) ACLPlan {
	return ACLComparison{
		There: there, Here: here,
		Origin: func(ACL) Origin { return Copied }, IsForeign: func(string) bool { return false },
	}.Plan()
}

func checkProblemsName(t *testing.T, plan ACLPlan, all ...ACL) {
	t.Helper()
	for _, rule := range all {
		if got := fmt.Sprint(plan.Problems()); !strings.Contains(got, rule.String()) {
			t.Errorf("got %s, want %q in it", got, rule)
		}
	}
}

func TestWhichACLsGoWithTheSelectedTopics(t *testing.T) {
	for _, test := range []struct{ topics, except, source, want string }{
		{"", "", "+* -secret* +team* +later", "+* -secret* +team* +later"},
		{"orders", "", "+* -secret* +team*", "+* -secret*"},
		{"orders", "", "+ord +ord* +orders-* -ordinals -secret*", "+ord* -ordinals"},
		{"a-*", "", "+a-later +a-b* +a* +b*", "+a-later +a-b* +a*"},
		{"", "test* x", "+test-1 +test-* +te* -test-2 +x +x*", "+te* -test-2 +x*"},
		{"_schemas", "", "+/subjects/a +/subjects/b* +a", "+/subjects/a +/subjects/b*"},
		{"", "_schemas", "+/subjects/a +a", "+a"},
		{"", "", "+foreign -foreign", "-foreign"},
	} {
		c := ACLComparison{
			There:     aclsOf(test.source),
			Selection: Select(strings.Fields(test.topics), strings.Fields(test.except)),
			IsForeign: func(topic string) bool { return topic == "foreign" },
		}
		checkPrinted(t, c.Plan().Add, aclsOf(test.want))
	}
}

func TestNoALLOWIsCopiedWithoutItsUnusableDENY(t *testing.T) {
	all := aclsOf("-team-x +mail +team* +other -team-y")
	all[0].Principal, all[1].Host, all[3].Host = "Role:temps", "app.example", "10.0.0.0/8"
	plan := planOfCopies(all, nil)
	checkPrinted(t, plan.Add, all[3:])
	checkProblemsName(t, plan, all[:3]...)
}

// The source replaces a DENY for a user by a DENY that only its own authorizer understands.
func TestADENYStaysIfItsReplacementIsUnusable(t *testing.T) {
	here, there := aclsOf("+* -secret-x -mail"), aclsOf("+* -secret*")
	there[1].Principal = "Role:temps"
	plan := planOfCopies(there, here)
	checkPrinted(t, plan.Remove, here[2:])
	checkProblemsName(t, plan, here[1])
}
