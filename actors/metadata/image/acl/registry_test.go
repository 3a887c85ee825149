package acl

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestRegistrySubjects(t *testing.T) {
	const allow, deny = kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny
	binding := func(permission kmsg.ACLPermissionType, operation Operation, on Resource) Binding {
		return Binding{Pattern{on, kmsg.ACLResourcePatternTypeLiteral}, Entry{everybody, wildcard, operation, permission}}
	}
	subject := Subject("a")
	writer := Set{}.With(binding(allow, Write, subject))
	for name, test := range map[string]struct {
		rules   Set
		mayRead bool
	}{
		"write includes read":        {writer, true},
		"unless read is denied":      {writer.With(binding(deny, Read, subject)), false},
		"or write is":                {writer.With(binding(deny, Write, subject)), false},
		"a denied write leaves read": {Set{}.With(binding(allow, Read, subject)).With(binding(deny, Write, subject)), true},
		"the topic of the same name": {Set{}.With(binding(allow, Read, Topic("a"))), false},
		"all topics":                 {Set{}.With(binding(allow, Read, Topic(wildcard))), true},
	} {
		if got := test.rules.Allows(Question{Principal: "User:ann", Host: "::1", Operation: Read}, subject, false); got != test.mayRead {
			t.Errorf("%s: got %v", name, got)
		}
	}
	if writer.AllowsSome(Question{Principal: "User:ann", Host: "::1", Operation: Write}, subject.Type) {
		t.Error("a subject counts as a topic")
	}
	for _, name := range []string{"", wildcard, ":.:a"} {
		if binding(deny, Read, Subject(name)).CheckUsable() == nil {
			t.Errorf("the subject %q is accepted", name)
		}
	}
}
