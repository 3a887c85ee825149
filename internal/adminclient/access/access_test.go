package access

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// Each purpose becomes the ACLs that Kafka asks for, and a sentence.
func TestPurposesBecomeACLs(t *testing.T) {
	for _, test := range []struct {
		purpose Purpose
		count   int
		says    string
	}{
		{Purpose{Who: "ann", What: "read", Names: []string{"orders"}, Groups: []string{"billing"}}, 2, "ann may read topic orders, with group billing"},
		{Purpose{Who: "*", What: "Write", Names: []string{"a", "b-*", "*"}}, 3, "everybody may write to topic a, topics b-* and all topics"},
		{Purpose{Who: "User:ann", What: "group", Names: []string{"topic:x"}, Hosts: []string{"10.0.0.1", "::1"}}, 2, "ann may read with group topic:x, from 10.0.0.1 and ::1"},
		{Purpose{Who: "ann", What: "describe_configs", Names: []string{"cluster", "group:g"}}, 2, "ann may do describe-configs on the cluster and group g"},
		{Purpose{Who: "ann", What: "read", Names: []string{"cluster"}}, 1, "ann may read topic cluster"},
		{Purpose{Who: "ann", What: "write", Names: []string{"orders"}, Subjects: []string{"orders-*"}, Transactions: []string{"t"}}, 3, "ann may write to topic orders and subjects orders-*, with transaction t"},
		{Purpose{Who: "ann", What: "read", Names: []string{"Subject::.eu:a/b.proto"}, Subjects: []string{"*"}}, 2, "ann may read subject :.eu:a/b.proto and all subjects"},
		{Purpose{Who: "a\x1bb", What: "admin"}, 6, `a\x1bb may do everything`},
	} {
		rules, err := test.purpose.rules(kmsg.ACLPermissionTypeAllow)
		if err != nil || len(rules) != test.count {
			t.Errorf("%+v: got %d ACLs and %v, want %d", test.purpose, len(rules), err, test.count)
			continue
		}
		if got := test.purpose.sentence(kmsg.ACLPermissionTypeAllow); got != test.says {
			t.Errorf("got %q, want %q", got, test.says)
		}
	}
	deny := Purpose{Who: "ann", What: "read", Names: []string{"orders"}}
	if got := deny.sentence(kmsg.ACLPermissionTypeDeny); got != "ann may not read topic orders" {
		t.Errorf("got %q", got)
	}
}

// FuzzPurposes: whatever is typed, a purpose is refused or has a sentence and ACLs that are complete.
func FuzzPurposes(f *testing.F) {
	f.Add("ann", "read", "orders*", "g", "1.1.1.1")
	f.Add("*", "describe-configs", "cluster", "", "")
	f.Add("User:", "group", "*", "*", "*")
	f.Fuzz(func(t *testing.T, who, what, on, group, host string) {
		p := Purpose{Who: who, What: what, Names: []string{on}}
		if group != "" {
			p.Groups = []string{group}
		}
		if host != "" {
			p.Hosts = []string{host}
		}
		rules, err := p.rules(kmsg.ACLPermissionTypeAllow)
		if err != nil {
			return
		}
		_ = p.sentence(kmsg.ACLPermissionTypeAllow)
		for _, one := range rules {
			if one.Name == "" || one.Host == "" || one.Operation < kmsg.ACLOperationAll || one.Type < kmsg.ACLResourceTypeTopic {
				t.Errorf("got an incomplete ACL: %+v", one)
			}
		}
	})
}

// Who has a quota is read as it is written.
func TestEntitiesOfQuotas(t *testing.T) {
	for _, test := range []struct {
		words []string
		says  string
	}{
		{[]string{"client=a=b", "user=ann"}, "user ann with client a=b"},
		{[]string{"user", "client-id"}, "every other user with every other client"},
		{[]string{"IP=10.0.0.1"}, "ip 10.0.0.1"},
	} {
		entity, err := entityOf(test.words)
		if got := entityName(entity); err != nil || got != test.says {
			t.Errorf("%q: got %q and %v, want %q", test.words, got, err, test.says)
		}
	}
	for _, wrong := range []string{"ann", "user=", "="} {
		if _, err := entityOf([]string{wrong}); err == nil {
			t.Errorf("%q is taken", wrong)
		}
	}
	if _, err := entityOf([]string{"user=a", "user=b"}); err == nil {
		t.Error("two users are taken")
	}
}

// Who names a group but not what was allowed with it does not lose all permissions of the user.
func TestRemovingNeedsToKnowWhat(t *testing.T) {
	for _, partialFailure := range []RemoveACLs{
		{Who: "ann", Groups: []string{"billing"}}, {Who: "ann", Transactions: []string{"tx"}},
	} {
		if _, err := partialFailure.wanted(); !ops.IsMisuse(err) {
			t.Errorf("%+v: got %v, want a misuse", partialFailure, err)
		}
	}
	if _, err := (&RemoveACLs{Who: "ann"}).wanted(); err != nil {
		t.Errorf("all of a user: got %v", err)
	}
}

func TestTheCredentialOfTheLoginChangesLast(t *testing.T) {
	const sha256, sha512 = "SCRAM-SHA-256", "SCRAM-SHA-512"
	for _, test := range []struct{ login, kept, last string }{
		{sha256, "", sha256}, {sha256, sha256, sha256}, {sha512, sha512, sha512}, {sha512, sha256, sha512},
		{"", sha512, sha256}, {"", sha256, sha512},
	} {
		if got := changeOrder(test.login, test.kept); got[1].String() != test.last {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}
