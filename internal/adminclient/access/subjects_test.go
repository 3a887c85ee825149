package access

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

func TestSubjectRulesThatCannotMatchAreRefused(t *testing.T) {
	for _, wrong := range [][2]string{
		{"create", "a"}, {"alter", "a"}, {"group", "a"}, {"admin", "a"}, {"read", ""}, {"read", "*-value"}, {"read", ":.:a"}, {"read", "a\r"},
	} {
		// A refusal comes before the session is used.
		if _, err := (&Deny{Purpose: Purpose{Who: "ann", What: wrong[0], Subjects: wrong[1:]}}).Plan(nil); err == nil {
			t.Errorf("%q is accepted", wrong)
		}
	}
}

func TestRemovingBySubjectKeepsOtherRules(t *testing.T) {
	rules, err := (&Purpose{Who: "ann", What: "read", Names: []string{"a"}, Subjects: []string{"a", "a*", "*"}}).rules(kmsg.ACLPermissionTypeAllow)
	if err != nil {
		t.Fatal(err)
	}
	for _, what := range []string{"", "read"} {
		wanted, err := (&RemoveACLs{Who: "ann", What: what, Subjects: []string{"a"}}).wanted()
		if err != nil {
			t.Fatal(err)
		}
		if left := slices.DeleteFunc(slices.Clone(rules), wanted); len(left) != 3 || slices.Contains(left, rules[1]) {
			t.Errorf("removing %q leaves %v", what, left)
		}
	}
}

func TestExplainTakesOneResourceOrOneSubject(t *testing.T) {
	asked, err := (&Explain{Who: "ann", What: "read", Subject: "a"}).request()
	if err != nil || (acl.Resource{Type: asked.Type, Name: asked.Name}) != acl.Subject("a") {
		t.Errorf("got %+v, %v", asked, err)
	}
	for _, wrong := range []Explain{{}, {On: "a", Subject: "a"}, {Subject: "*"}} {
		wrong.Who, wrong.What = "ann", "read"
		if _, err := wrong.request(); !ops.IsMisuse(err) {
			t.Errorf("%+v: got %v", wrong, err)
		}
	}
}
