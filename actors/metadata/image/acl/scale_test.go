package acl

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// shapes make the ACLs of a large set differ in one field.
var shapes = map[string]func(b *Binding, i int){
	"topics":     func(b *Binding, i int) { b.Name = fmt.Sprint("team-", i) },
	"prefixes":   func(b *Binding, i int) { b.Name, b.Kind = fmt.Sprint("team-", i), prefixed },
	"principals": func(b *Binding, i int) { b.Principal = fmt.Sprint("Group:g", i) },
	"hosts":      func(b *Binding, i int) { b.Host = fmt.Sprintf("10.%d.%d.%d", i>>16, i>>8&255, i&255) },
}

func largeSet(shape func(*Binding, int), count int) (s Set) {
	for i := range count {
		b := on("team-777", literal, Write, allow)
		b.Principal = "Group:g7"
		shape(&b, i)
		s = s.With(b)
	}
	return s
}

func inManyGroups() Question {
	var groups []string
	for i := range 200 {
		groups = append(groups, fmt.Sprint("g", i))
	}
	return Question{"User:alice", "10.0.0.7", Write, NewGroups(groups...)}
}

func TestAddingACLsDoesNotCopyTheOthers(t *testing.T) {
	for name, shape := range shapes {
		perACL := func(count int) uint64 {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			largeSet(shape, count)
			runtime.ReadMemStats(&after)
			return (after.TotalAlloc - before.TotalAlloc) / uint64(count)
		}
		if few, many := perACL(500), perACL(5000); many > 2*few {
			t.Errorf("%s: an ACL allocates %d bytes in a small set and %d in a large one", name, few, many)
		}
	}
}

func TestARepeatedDecisionAllocatesNothing(t *testing.T) {
	s, q := largeSet(shapes["principals"], 1000), inManyGroups()
	if got := testing.AllocsPerRun(100, func() { s.Allows(q, Topic("team-777"), false) }); got != 0 {
		t.Errorf("got %v allocations", got)
	}
}

func TestTheCacheIsBounded(t *testing.T) {
	s, long, held := setOf(on("*", literal, Read, allow)), strings.Repeat("x", 32_000), 0
	for i := range 1500 {
		if !s.Allows(asks("User:alice", "::1", Read), Topic(long[i:]), false) {
			t.Fatal("denied")
		}
	}
	for key := range s.cache.matches.Range {
		held += len(key.(query).on.Name)
	}
	if held == 0 || held > maxCacheBytes {
		t.Errorf("the cache holds %d bytes", held)
	}
}

// BenchmarkLargeSets has 100,000 ACLs and a user whose token claims 200 groups.
func BenchmarkLargeSets(b *testing.B) {
	for name, shape := range shapes {
		s, q, topic := largeSet(shape, 100_000), inManyGroups(), Topic("team-777")
		for step, run := range map[string]func() bool{
			"load":          func() bool { return largeSet(shape, s.Len()).Len() == s.Len() },
			"cached":        func() bool { return s.Allows(q, topic, false) },
			"uncached":      func() bool { return s.match(s.cachedSubject(q), Write, Pattern{topic, literal}).rule != nil },
			"uncached-some": func() bool { return s.matchSome(s.cachedSubject(q), Write, topic.Type).rule != nil },
		} {
			b.Run(name+"/"+step, func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					if !run() {
						b.Fatal("wrong result")
					}
				}
			})
		}
	}
}
