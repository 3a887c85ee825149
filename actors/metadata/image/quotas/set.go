package quotas

import (
	"iter"

	"github.com/benbjohnson/immutable"

	"github.com/chronik-go/chronik/internal/persistent"
)

// Set holds the quotas of a cluster. It is immutable, and any goroutine may read it. A nil Set is empty.
// Every change yields a new pointer, so a caller that caches lookups can compare pointers to invalidate its
// cache.
type Set struct {
	entries persistent.SortedMap[Entity, Values]
	count   [keys]int // how many entities have a limit of each key
	bytes   int64
}

// Values is the limits of one entity. The zero value has none.
type Values struct{ of [keys]float64 } // 0: none, since limits are greater

// Of returns the limit of a key, false if there is none.
func (v Values) Of(k Key) (float64, bool) {
	if k >= keys {
		return 0, false
	}
	return v.of[k], v.of[k] > 0
}

// All iterates over the limits in the order of their keys.
func (v Values) All() iter.Seq2[Key, float64] {
	return func(yield func(Key, float64) bool) {
		for k, value := range v.of {
			if value > 0 && !yield(Key(k), value) {
				return
			}
		}
	}
}

type byEntity struct{}

// Compare implements immutable.Comparer.
func (byEntity) Compare(a, b Entity) int { return a.compare(b) }

// Len returns the number of entities that have limits.
func (s *Set) Len() int {
	if s == nil {
		return 0
	}
	return s.entries.Len()
}

// Bytes returns the memory of the quotas.
func (s *Set) Bytes() int64 {
	if s == nil {
		return 0
	}
	return s.bytes
}

// Has reports whether any entity has a quota with that key.
func (s *Set) Has(k Key) bool { return s != nil && k < keys && s.count[k] > 0 }

// All iterates over the entities that have limits, in a fixed order.
func (s *Set) All() iter.Seq2[Entity, Values] {
	return func(yield func(Entity, Values) bool) {
		if s != nil {
			s.entries.All()(yield)
		}
	}
}

// Of returns the quotas that are set for exactly this entity, without applying defaults.
func (s *Set) Of(e Entity) Values {
	if s == nil {
		return Values{}
	}
	values, _ := s.entries.Get(e)
	return values
}

// With returns the set with a limit that Check has passed; the same set if it has it. A value of 0 or less
// is no limit and changes nothing.
func (s *Set) With(e Entity, k Key, value float64) *Set {
	if k >= keys || !(value > 0) {
		return s
	}
	return s.set(e, k, value)
}

// Without returns the set without a limit, the same set if it does not have it.
func (s *Set) Without(e Entity, k Key) *Set {
	if k >= keys {
		return s
	}
	return s.set(e, k, 0)
}

func (s *Set) set(e Entity, k Key, value float64) *Set {
	values := s.Of(e)
	before := values.of[k]
	if before == value {
		return s
	}
	next := Set{entries: persistent.Sorted(immutable.NewSortedMap[Entity, Values](byEntity{}))}
	if s != nil {
		next = *s
	}
	if before > 0 {
		next.count[k]--
	}
	if value > 0 {
		next.count[k]++
	}
	const entityBytes = 200
	bytes := int64(entityBytes + len(e.User.name) + len(e.ClientID.name) + len(e.IP.name))
	if values == (Values{}) {
		next.bytes += bytes
	}
	if values.of[k] = value; values == (Values{}) {
		next.entries, next.bytes = next.entries.Delete(e), next.bytes-bytes
	} else {
		next.entries = next.entries.Set(e, values)
	}
	if next.entries.Len() == 0 {
		return nil
	}
	return &next
}

// Limit is the effective quota of a client.
type Limit struct {
	Value float64
	Whose Entity // clients with the same entity here share the quota
}

// Limit returns the effective quota of a client for a key, or false if there is none. user is the
// principal's name without "User:".
func (s *Set) Limit(user, clientID string, k Key) (Limit, bool) {
	if !s.Has(k) {
		return Limit{}, false
	}
	who := Entity{User: Named(user), ClientID: Named(clientID)}
	for _, u := range []Name{who.User, Default, {}} {
		for _, c := range []Name{who.ClientID, Default, {}} {
			value, set := s.Of(Entity{User: u, ClientID: c}).Of(k)
			if !set {
				continue
			}
			if !u.Given() {
				who.User = Name{}
			}
			if !c.Given() {
				who.ClientID = Name{}
			}
			return Limit{value, who}, true
		}
	}
	return Limit{}, false
}

// LimitOfAddress returns the effective quota of an IP address for a key, or false if there is none.
func (s *Set) LimitOfAddress(host string, k Key) (Limit, bool) {
	address, valid := addressOf(host)
	if !valid || !s.Has(k) {
		return Limit{}, false
	}
	who := Entity{IP: Named(address)}
	for _, e := range []Entity{who, {IP: Default}} {
		if value, set := s.Of(e).Of(k); set {
			return Limit{value, who}, true
		}
	}
	return Limit{}, false
}
