package namerule

import (
	"strings"
	"testing"
)

// The results are those of Kafka 4.4's KerberosShortNamer, with the default realm EXAMPLE.TEST.
func TestKerberosRulesMapAsKafkaDoes(t *testing.T) {
	for _, test := range []struct{ rules, principal, want string }{
		{"DEFAULT", "ann@EXAMPLE.TEST", "ann"},
		{"DEFAULT", "ann/admin@EXAMPLE.TEST", "ann"},
		{"DEFAULT", "ann@OTHER.TEST", "refused"},
		{"DEFAULT", "ann@example.test", "refused"},
		{"DEFAULT", "a/b/c@EXAMPLE.TEST", "refused"},
		{`RULE:[1:$1@$0](.*@OTHER\.TEST)s/@.*//,DEFAULT`, "ann@OTHER.TEST", "ann"},
		{`RULE:[1:$1@$0](.*@OTHER\.TEST)s/@.*//,DEFAULT`, "ann@OTHER.TEST.FAR", "refused"},
		{`RULE:[1:$1@$0](.*@OTHER\.TEST)s/@.*//,DEFAULT`, "ann/x@OTHER.TEST", "refused"},
		{`RULE:[1:$1@$0](.*@OTHER\.TEST)s/@.*//,DEFAULT`, "bob@EXAMPLE.TEST", "bob"},
		{"RULE:[1:$1]", "ann@OTHER.TEST", "ann"},
		{"RULE:[1:$1]/L", "ANN@A", "ann"},
		{"RULE:[1:$1]U", "straße@A", "STRASSE"},
		{"RULE:[1:$1](a.*)s/n/x/", "ann@A", "axn"},
		{"RULE:[1:$1](a.*)s/n/x/g", "ann@A", "axx"},
		{"RULE:[1:$1](n)U,DEFAULT", "ann@EXAMPLE.TEST", "ann"},
		{"RULE:[1:$1]s/n/x/g/U", "ann@A", "AXX"},
		{"RULE:[1:$1]s/.*/x/", "ann@A", "x"},
		{"RULE:[1:$1]s/.*/x/g", "ann@A", "xx"},
		{"RULE:[1:$1]s/n*/-/g", "anna@A", "-a--a-"},
		{`RULE:[2:$2.$1]s/(.*)\.(.*)/$2_$1\$/`, "app/host@A", "app_host$"},
		{"RULE:[2:$1] , RULE:[1:$0]", "ann@A", "A"},
		{"RULE:[1:$1@$0],DEFAULT", "ann@EXAMPLE.TEST", "refused"},
		{"RULE:[2:$1/$2]", "a/b@A", "refused"},
		{"RULE:[1:$1]()", "ann@A", "refused"},
		{"RULE:[1:$2]", "ann@A", "refused"},
		{"RULE:[1:$]", "ann@A", "refused"},
		{"RULE:[1:$1]s/(a)/$2/", "ann@A", "refused"},
		{"RULE:[1:$1]((a)nn)", "ann@A", "refused"},
		{"RULE:[1:$1](an{1,2})", "ann@A", "refused"},
		{"DEFAULT/L", "ann@EXAMPLE.TEST", "refused"},
		{"RULE:[1:$1] DEFAULT", "ann@A", "refused"},
		{"default", "ann@EXAMPLE.TEST", "refused"},
	} {
		name, realm, _ := strings.Cut(test.principal, "@")
		got := "refused"
		if rules, err := ParseKerberos(test.rules); err == nil {
			if user, err := rules.User(strings.Split(name, "/"), realm, "EXAMPLE.TEST"); err == nil {
				got = user
			}
		}
		if got != test.want {
			t.Errorf("got %q, want %q", got, test)
		}
	}
}

func TestAComponentCannotPassForARealm(t *testing.T) {
	rules, _ := ParseKerberos(`RULE:[1:$1@$0](.*@EXAMPLE\.TEST.*)s/@.*//`)
	if user, err := rules.User([]string{"ann@EXAMPLE.TEST"}, "OTHER.TEST", "EXAMPLE.TEST"); err == nil {
		t.Errorf("got %q", user)
	}
}
