package acl

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/protocol"
)

func TestHostsAreComparedAsAddresses(t *testing.T) {
	for _, test := range []struct{ rules, inside, outside string }{
		{"10.1.2.3 10.1.2.3/32 ::ffff:10.1.2.3 ::FFFF:a01:203", "10.1.2.3 ::ffff:10.1.2.3", "10.1.2.30 ::a01:203"},
		{"10.0.0.0/8 10.9.9.9/8 010.000.0.0/08 ::ffff:10.0.0.0/104", "10.0.0.0 10.255.255.255", "9.255.255.255 11.0.0.0 a00::"},
		{"0.0.0.0/0", "1.1.1.1 ::ffff:1.1.1.1", "::1 memory"},
		{"::/0", "::1 fe80::1%eth0", "1.1.1.1 ::ffff:1.1.1.1"},
		{"::1 0:0:0:0:0:0:0:1 0000::0001 [::1] ::1/128", "::1 0:0:0:0:0:0:0:1", "::2 127.0.0.1"},
		{"fe80::1 FE80::/10 fe80::%1/64", "fe80::1 fe80::1%eth0 fe80::1%eth1", "fec0::1"},
		{"fe80::1%eth1", "fe80::1%eth1", "fe80::1 fe80::1%eth0 fe80::1%eth10"},
	} {
		for host := range strings.FieldsSeq(test.rules) {
			allowed, denied := on("a", literal, Read, allow), on("a", literal, Read, deny)
			allowed.Host, denied.Host = host, host
			if err := denied.CheckUsable(); err != nil {
				t.Error(err)
			}
			only, except := setOf(allowed), setOf(on("a", literal, Read, allow), denied)
			for want, clients := range map[bool]string{true: test.inside, false: test.outside} {
				for client := range strings.FieldsSeq(clients) {
					q := asks("User:alice", client, Read)
					if only.Allows(q, Topic("a"), false) != want || except.Allows(q, Topic("a"), false) == want ||
						only.AllowsSome(q, allowed.Type) != want || except.AllowsSome(q, allowed.Type) == want {
						t.Errorf("%s applies to %s: want %v", host, client, want)
					}
				}
			}
		}
	}
}

func TestUnusableACLsAreKeptAndMatchNobody(t *testing.T) {
	var entries []Entry
	for _, host := range []string{
		"localhost", "10.0.0.0/33", "::/129", "10.0.0/8", "10.0.0.*", "10.0.0.1 ", "10.0.0.1:9092", "010.0.0.1", "10.0.0.0/",
		"10.0.0.0/255.0.0.0", "::ffff:10.0.0.0/8", "fe80::1%2", "::1%lo", "10.0.0.1,10.0.0.2",
	} {
		entries = append(entries, Entry{"User:alice", host, Read, allow})
	}
	for _, principal := range []string{"user:alice", "group:ops", "Role:ops", "Group:*", " User:alice"} {
		entries = append(entries, Entry{principal, wildcard, Read, allow})
	}
	q := Question{"User:alice", "10.0.0.1", Read, NewGroups("ops", "*")}
	for _, entry := range entries {
		b := Binding{Pattern{Topic("a"), literal}, entry}
		if b.Check() != nil || protocol.CodeOf(b.CheckUsable()) != protocol.InvalidRequest {
			t.Errorf("%v: got %v when it is loaded, and %v when it is created", b, b.Check(), b.CheckUsable())
		}
		s := setOf(b)
		if s.Allows(q, Topic("a"), true) || s.AllowsSome(q, b.Type) {
			t.Errorf("%v lets alice in", b)
		}
		if first, total := s.Unusable(1); total != 1 || first[0] != b {
			t.Errorf("%v: got %v as unusable", b, first)
		}
		if _, total := s.Without(b).Unusable(1); total != 0 || !s.Without(b).Allows(q, Topic("a"), true) {
			t.Errorf("%v cannot be removed", b)
		}
	}
}

func FuzzHost(f *testing.F) {
	for _, host := range []string{"10.0.0.0/8", "[::ffff:1.2.3.4]/100", "fe80::1%eth0"} {
		f.Add(host)
	}
	f.Fuzz(func(t *testing.T, host string) {
		network, _, _ := strings.Cut(host, "/")
		if CheckHost(host) == nil && IsAddress(network) && !strings.HasPrefix(clientKey(network), hostKey(host)) {
			t.Errorf("%q does not contain its own address", host)
		}
	})
}
