package quotas

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/protocol"
)

func entity(t testing.TB, parts ...string) Entity {
	t.Helper()
	var all []Part
	for _, part := range parts {
		of, name, named := strings.Cut(part, "=")
		p := Part{Type: of}
		if named {
			p.Name = &name
		}
		all = append(all, p)
	}
	e, err := EntityOf(all...)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// The order that the doc comment of Kafka's ClientQuotaManager gives. The most specific limit is taken away
// again and again until none is left.
func TestTheMostSpecificLimitHolds(t *testing.T) {
	order := []struct {
		entity Entity
		whose  string
	}{
		{entity(t, "user=ann", "client-id=etl"), "user ann, client-id etl"},
		{entity(t, "user=ann", "client-id"), "user ann, client-id etl"},
		{entity(t, "user=ann"), "user ann"},
		{entity(t, "user", "client-id=etl"), "user ann, client-id etl"},
		{entity(t, "user", "client-id"), "user ann, client-id etl"},
		{entity(t, "user"), "user ann"},
		{entity(t, "client-id=etl"), "client-id etl"},
		{entity(t, "client-id"), "client-id etl"},
	}
	var s *Set
	for i, one := range order {
		s = s.With(one.entity, ProducerByteRate, float64(i+1))
		s = s.With(entity(t, "user=bob", "client-id=etl"), ProducerByteRate, 100)
		s = s.With(one.entity, ConsumerByteRate, 200)
	}
	for i, one := range order {
		limit, set := s.Limit("ann", "etl", ProducerByteRate)
		if !set || limit.Value != float64(i+1) || limit.Whose.String() != one.whose {
			t.Fatalf("with %d gone: got %v of %q (%v), want that of %s", i, limit.Value, limit.Whose, set, one.entity)
		}
		s = s.Without(one.entity, ProducerByteRate)
	}
	if limit, set := s.Limit("ann", "etl", ProducerByteRate); set {
		t.Errorf("got %v with all gone", limit)
	}
	if limit, set := s.Limit("ann", "etl", ConsumerByteRate); !set || limit.Value != 200 {
		t.Errorf("got %v, %v: another key has gone too", limit, set)
	}
}

func TestAnAddressHasOneLimitInAllItsSpellings(t *testing.T) {
	var s *Set
	s = s.With(entity(t, "ip"), ConnectionCreationRate, 5)
	s = s.With(entity(t, "ip=10.0.0.1"), ConnectionCreationRate, 1)
	for host, want := range map[string]float64{"10.0.0.1": 1, "::ffff:10.0.0.1": 1, "10.0.0.2": 5, "fe80::1%eth0": 5} {
		if limit, set := s.LimitOfAddress(host, ConnectionCreationRate); !set || limit.Value != want {
			t.Errorf("%s: got %v, %v; want %v", host, limit, set, want)
		}
	}
	if limit, set := s.LimitOfAddress("pipe", ConnectionCreationRate); set {
		t.Errorf("got %v for what is no address", limit)
	}
}

func TestASetNeverChanges(t *testing.T) {
	ann, bob := entity(t, "user=ann"), entity(t, "user=bob")
	var empty *Set
	first := empty.With(ann, ProducerByteRate, 1)
	second := first.With(bob, ProducerByteRate, 2).With(ann, ProducerByteRate, 3)
	if v, _ := first.Of(ann).Of(ProducerByteRate); v != 1 || first.Len() != 1 || second.Len() != 2 {
		t.Errorf("got %v, %d, %d", v, first.Len(), second.Len())
	}
	if first.With(ann, ProducerByteRate, 1) != first || first.Without(bob, ProducerByteRate) != first {
		t.Error("what changes nothing gives another set")
	}
	if last := first.Without(ann, ProducerByteRate); last != nil || last.Has(ProducerByteRate) || last.Len() != 0 {
		t.Error("a set without limits is not the empty one")
	}
	var visited []Entity
	for e := range second.All() {
		visited = append(visited, e)
	}
	if !slices.Equal(visited, []Entity{ann, bob}) {
		t.Errorf("got %v", visited)
	}
}

func TestWhatCannotHaveLimits(t *testing.T) {
	name, none, host, broken := "ann", "", "broker.example", "\xff"
	for want, parts := range map[string][]Part{
		"empty client quota entity": nil,
		"Unhandled":                 {{"group", &name}},
		"duplicate":                 {{User, &name}, {User, nil}},
		"Empty user":                {{User, &none}},
		"UTF-8":                     {{User, &broken}},
		"not a valid IP":            {{IP, &host}},
		"combination":               {{IP, nil}, {User, &name}},
	} {
		_, err := EntityOf(parts...)
		if protocol.CodeOf(err) != protocol.InvalidRequest || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", want, err)
		}
	}
}

func TestWhichLimitsExist(t *testing.T) {
	user, address := entity(t, "user"), entity(t, "ip")
	for _, one := range []struct {
		e     Entity
		key   string
		value float64
		want  string
	}{
		{user, "producer_byte_rate", 1024, ""},
		{user, "consumer_byte_rate", math.MaxInt64, ""},
		{user, "request_percentage", 0.5, ""},
		{user, "controller_mutation_rate", 0.1, ""},
		{address, "connection_creation_rate", 10, ""},
		{address, "producer_byte_rate", 10, "ip can have connection_creation_rate"},
		{user, "connection_creation_rate", 10, "can have producer_byte_rate"},
		{user, "leader.replication.throttled.rate", 10, "Invalid configuration key"},
		{user, "producer_byte_rate", 0, "greater than 0"},
		{user, "producer_byte_rate", 1.5, "fractional"},
		{user, "producer_byte_rate", 1e30, "LONG"},
		{address, "connection_creation_rate", 1 << 31, "INT"},
		{user, "request_percentage", math.NaN(), "finite"},
		{user, "request_percentage", math.Inf(1), "finite"},
	} {
		k, err := Check(one.e, one.key, one.value)
		switch {
		case one.want == "" && (err != nil || k.String() != one.key):
			t.Errorf("%s=%v: got %v, %v", one.key, one.value, k, err)
		case one.want != "" && (protocol.CodeOf(err) != protocol.InvalidRequest || !strings.Contains(err.Error(), one.want)):
			t.Errorf("%s=%v: got %v, want %q", one.key, one.value, err, one.want)
		}
	}
}

func TestFilters(t *testing.T) {
	var s *Set
	for _, parts := range [][]string{
		{"user=ann"}, {"user"}, {"user=ann", "client-id=etl"}, {"user=ann", "client-id"}, {"client-id=etl"}, {"ip=::1"},
	} {
		e := entity(t, parts...)
		k := ProducerByteRate
		if e.IP.Given() {
			k = ConnectionCreationRate
		}
		s = s.With(e, k, 1)
	}
	ann, address := "ann", "0:0:0:0:0:0:0:1"
	for _, one := range []struct {
		name       string
		strict     bool
		components []Component
		want       string
	}{
		{"all", false, nil, "client-id etl|default user|ip ::1|user ann|user ann, client-id etl|user ann, default client-id"},
		{"strictly nothing", true, nil, ""},
		{"a name", false, []Component{{User, MatchExact, &ann}}, "user ann|user ann, client-id etl|user ann, default client-id"},
		{"a name alone", true, []Component{{User, MatchExact, &ann}}, "user ann"},
		{"the default", false, []Component{{User, MatchDefault, nil}}, "default user"},
		{"any", true, []Component{{User, MatchAny, nil}}, "default user|user ann"},
		{"two", false, []Component{{User, MatchAny, nil}, {ClientID, MatchDefault, nil}}, "user ann, default client-id"},
		{"an address", false, []Component{{IP, MatchExact, &address}}, "ip ::1"},
	} {
		f, err := NewFilter(one.strict, one.components...)
		if err != nil {
			t.Fatalf("%s: %v", one.name, err)
		}
		var got []string
		for e := range s.All() {
			if f.Passes(e) {
				got = append(got, e.String())
			}
		}
		if slices.Sort(got); strings.Join(got, "|") != one.want {
			t.Errorf("%s: got %q, want %q", one.name, got, one.want)
		}
	}
}

func TestFiltersThatCannotBe(t *testing.T) {
	ann := "ann"
	for name, components := range map[string][]Component{
		"no type":             {{"", MatchAny, nil}},
		"twice":               {{User, MatchAny, nil}, {User, MatchAny, nil}},
		"no name":             {{User, MatchExact, nil}},
		"a name for default":  {{User, MatchDefault, &ann}},
		"a match of tomorrow": {{User, 3, nil}},
		"an address and user": {{User, MatchAny, nil}, {IP, MatchAny, nil}},
	} {
		if _, err := NewFilter(false, components...); protocol.CodeOf(err) != protocol.InvalidRequest {
			t.Errorf("%s: got %v", name, err)
		}
	}
	if _, err := NewFilter(false, Component{Type: "group"}); protocol.CodeOf(err) != protocol.UnsupportedVersion {
		t.Errorf("an unknown type: got %v", err)
	}
}
