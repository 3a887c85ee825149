package acl

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

const (
	literal  = kmsg.ACLResourcePatternTypeLiteral
	prefixed = kmsg.ACLResourcePatternTypePrefixed
	allow    = kmsg.ACLPermissionTypeAllow
	deny     = kmsg.ACLPermissionTypeDeny
	all      = kmsg.ACLOperationAll
)

// on returns an ACL of alice from everywhere.
func on(name string, kind kmsg.ACLResourcePatternType, o Operation, p kmsg.ACLPermissionType) Binding {
	return Binding{Pattern{Topic(name), kind}, Entry{"User:alice", wildcard, o, p}}
}

func asks(principal, host string, o Operation) Question {
	return Question{Principal: principal, Host: host, Operation: o}
}

func setOf(bindings ...Binding) Set {
	var s Set
	for _, b := range bindings {
		s = s.With(b)
	}
	return s
}

// The rules of Kafka's StandardAuthorizer, a question at a time.
func TestWhoMayDoWhat(t *testing.T) {
	everyone, here := on("*", literal, Read, allow), on("orders", literal, Read, allow)
	everyone.Principal, here.Host = everybody, "10.0.0.1"
	for _, one := range []struct {
		name    string
		acls    []Binding
		does    Operation
		topic   string
		allowed bool
	}{
		{"nothing is allowed without an ACL", nil, Read, "orders", false},
		{"its own name", []Binding{on("orders", literal, Read, allow)}, Read, "orders", true},
		{"another name", []Binding{on("orders", literal, Read, allow)}, Read, "orders-2", false},
		{"a literal name is no prefix", []Binding{on("ord", literal, Read, allow)}, Read, "orders", false},
		{"a prefix", []Binding{on("ord", prefixed, Read, allow)}, Read, "orders", true},
		{"the whole name as a prefix", []Binding{on("orders", prefixed, Read, allow)}, Read, "orders", true},
		{"every name", []Binding{on("*", literal, Read, allow)}, Read, "orders", true},
		{"everybody", []Binding{everyone}, Read, "orders", true},
		{"from another host", []Binding{here}, Read, "orders", false},
		{"another operation", []Binding{on("orders", literal, Read, allow)}, Write, "orders", false},
		{"all operations", []Binding{on("orders", literal, all, allow)}, Write, "orders", true},
		{"reading implies describing", []Binding{on("orders", literal, Read, allow)}, Describe, "orders", true},
		{"creating does not", []Binding{on("orders", literal, Create, allow)}, Describe, "orders", false},
		{"altering configs implies describing them",
			[]Binding{on("orders", literal, AlterConfigs, allow)}, DescribeConfigs, "orders", true},
		{"a denied reading leaves describing",
			[]Binding{on("orders", literal, Read, deny), on("*", literal, all, allow)}, Describe, "orders", true},
		{"deny outweighs allow",
			[]Binding{on("orders", literal, Read, allow), on("o", prefixed, Read, deny)}, Read, "orders", false},
	} {
		got := setOf(one.acls...).Allows(asks("User:alice", "10.0.0.2", one.does), Topic(one.topic), false)
		if got != one.allowed {
			t.Errorf("%s: got %v, want %v", one.name, got, one.allowed)
		}
	}
}

func TestUnruledResources(t *testing.T) {
	bob := asks("User:bob", "h", Read)
	s := setOf(on("orders", literal, Read, allow))
	if !s.Allows(bob, Topic("mail"), true) || s.Allows(bob, Topic("orders"), true) {
		t.Error("the default holds where no ACL is about the resource, and only there")
	}
	if !s.Allows(bob, Group("orders"), true) {
		t.Error("an ACL of a topic rules a group")
	}
}

// KIP-679, with the cases of Kafka's authorizeByResourceType.
func TestSomeResourceOfAType(t *testing.T) {
	for _, one := range []struct {
		name string
		acls []Binding
		want bool
	}{
		{"no ACL", nil, false},
		{"one name", []Binding{on("a", literal, Write, allow)}, true},
		{"one name, denied", []Binding{on("a", literal, Write, allow), on("a", literal, Write, deny)}, false},
		{"one name, another denied", []Binding{on("a", literal, Write, allow), on("b", literal, Write, deny)}, true},
		{"one name, its prefix denied", []Binding{on("ab", literal, Write, allow), on("a", prefixed, all, deny)}, false},
		{"a prefix, a name of it denied", []Binding{on("a", prefixed, Write, allow), on("a", literal, all, deny)}, true},
		{"a prefix, a shorter one denied", []Binding{on("ab", prefixed, Write, allow), on("a", prefixed, all, deny)}, false},
		{"a prefix, a longer one denied", []Binding{on("a", prefixed, Write, allow), on("ab", prefixed, all, deny)}, true},
		{"every name, a prefix denied", []Binding{on("*", literal, Write, allow), on("a", prefixed, all, deny)}, true},
		{"every name, denied", []Binding{on("*", literal, Write, allow), on("*", literal, all, deny)}, false},
		{"another operation", []Binding{on("a", literal, Read, allow)}, false},
	} {
		got := setOf(one.acls...).AllowsSome(asks("User:alice", "h", Write), kmsg.ACLResourceTypeTopic)
		if got != one.want {
			t.Errorf("%s: got %v, want %v", one.name, got, one.want)
		}
	}
}

// KIP-290: MATCH picks everything that applies to a name.
func TestFilters(t *testing.T) {
	s := setOf(on("orders", literal, Read, allow), on("ord", prefixed, Read, allow), on("*", literal, Read, allow),
		on("mail", literal, Write, deny))
	any := Filter{Type: kmsg.ACLResourceTypeAny, Kind: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, Permission: kmsg.ACLPermissionTypeAny}
	named := func(name string, kind kmsg.ACLResourcePatternType) Filter {
		f := any
		f.Name, f.Kind = &name, kind
		return f
	}
	denied, bob := any, any
	denied.Permission, bob.Principal = deny, new("User:bob")
	for _, one := range []struct {
		name string
		f    Filter
		want string
	}{
		{"any", any, "* mail ord orders"},
		{"match", named("orders", kmsg.ACLResourcePatternTypeMatch), "* ord orders"},
		{"literal", named("orders", literal), "orders"},
		{"prefixed", named("orders", prefixed), ""},
		{"any kind of a name", named("ord", kmsg.ACLResourcePatternTypeAny), "ord"},
		{"denied", denied, "mail"},
		{"bob", bob, ""},
	} {
		var got []string
		for b := range s.Matching(one.f) {
			got = append(got, b.Name)
		}
		if strings.Join(got, " ") != one.want {
			t.Errorf("%s: got %v, want %s", one.name, got, one.want)
		}
		if err := one.f.Check(); err != nil {
			t.Errorf("%s: %v", one.name, err)
		}
	}
	if err := (Filter{}).Check(); protocol.CodeOf(err) != protocol.InvalidRequest {
		t.Errorf("a filter of unknown values: got %v", err)
	}
}

func TestWhatCannotBeAnACL(t *testing.T) {
	for name, change := range map[string]func(*Binding){
		"any type":                 func(b *Binding) { b.Type = kmsg.ACLResourceTypeAny },
		"a kind of filters":        func(b *Binding) { b.Kind = kmsg.ACLResourcePatternTypeMatch },
		"any operation":            func(b *Binding) { b.Operation = kmsg.ACLOperationAny },
		"no permission":            func(b *Binding) { b.Permission = 0 },
		"no name":                  func(b *Binding) { b.Name = "" },
		"another cluster":          func(b *Binding) { b.Resource = Resource{kmsg.ACLResourceTypeCluster, "c"} },
		"a name that is no text":   func(b *Binding) { b.Name = "\xff" },
		"a principal that is none": func(b *Binding) { b.Principal = "User:\xff" },
		"a host that is none":      func(b *Binding) { b.Host = "\xff" },
		"no host":                  func(b *Binding) { b.Host = "" },
		"principal without ':'":    func(b *Binding) { b.Principal = "alice" },
	} {
		b := on("orders", literal, Read, allow)
		if err := b.Check(); err != nil {
			t.Fatal(err)
		}
		change(&b)
		if err := b.Check(); protocol.CodeOf(err) != protocol.InvalidRequest {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// A set of random ACLs, changed at random, holds what a plain map holds, and answers as a walk over all of them.
func TestSetFollowsItsModel(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	r := rand.New(rand.NewPCG(seed, 0))
	names := []string{"*", "a", "ab", "abc", "b"}
	draw := func() Binding {
		return on(names[r.IntN(len(names))], literal+kmsg.ACLResourcePatternType(r.IntN(2)),
			all+Operation(r.IntN(3)), deny+kmsg.ACLPermissionType(r.IntN(2)))
	}
	var s Set
	model := map[Binding]bool{}
	for range 5000 {
		b := draw()
		before := s
		if r.IntN(2) == 0 {
			s, model[b] = s.With(b), true
		} else {
			s = s.Without(b)
			delete(model, b)
		}
		if got := slices.Collect(s.All()); len(got) != len(model) || s.Len() != len(model) || s.Has(b) != model[b] {
			t.Fatalf("%d ACLs, %d counted, want %d", len(got), s.Len(), len(model))
		}
		if before.Has(b) == s.Has(b) && before.Len() != s.Len() {
			t.Fatal("an older set has changed")
		}
		q, name := asks("User:alice", "h", Read), names[1+r.IntN(len(names)-1)]
		if got, want := s.Allows(q, Topic(name), false), walk(model, q, name); got != want {
			t.Fatalf("%v on %s: got %v, want %v of %v", q, name, got, want, model)
		}
	}
}

func walk(model map[Binding]bool, q Question, name string) (allowed bool) {
	for b := range model {
		if !b.covers(name) || !b.concerns(q.Operation) {
			continue
		}
		if b.Permission == deny {
			return false
		}
		allowed = true
	}
	return allowed
}
