package users

import (
	"cmp"
	"iter"
	"strings"

	"github.com/benbjohnson/immutable"

	"github.com/chronik-go/chronik/internal/persistent"
)

// Set holds the SCRAM credentials of a cluster. It is immutable, and any goroutine may read it. The zero
// value is empty.
type Set struct {
	credentials persistent.SortedMap[Key, Credential] // nil: none
	bytes       int64
}

type byKey struct{}

// Compare implements immutable.Comparer.
func (byKey) Compare(a, b Key) int {
	return cmp.Or(strings.Compare(a.User, b.User), cmp.Compare(a.Mechanism, b.Mechanism))
}

// Len returns the number of credentials: a user may have one for each mechanism.
func (s Set) Len() int {
	if s.credentials == nil {
		return 0
	}
	return s.credentials.Len()
}

// Bytes returns the memory of the credentials.
func (s Set) Bytes() int64 { return s.bytes }

func (s Set) bytesOf(key Key) int64 {
	c, has := s.credentials.Get(key)
	if !has {
		return 0
	}
	return int64(len(key.User)) + c.bytes()
}

func (c Credential) bytes() int64 {
	return int64(200 + len(c.Salt) + len(c.StoredKey) + len(c.ServerKey))
}

// Find returns the credential of a user for a mechanism, if there is one.
func (s Set) Find(user string, m Mechanism) (Credential, bool) {
	if s.credentials == nil {
		return Credential{}, false
	}
	return s.credentials.Get(Key{user, m})
}

// All iterates over the credentials in the order of users and mechanisms.
func (s Set) All() iter.Seq2[Key, Credential] {
	return func(yield func(Key, Credential) bool) {
		if s.credentials != nil {
			s.credentials.All()(yield)
		}
	}
}

// With returns the set with a credential, in the place of the one before if there is one.
func (s Set) With(key Key, c Credential) Set {
	if s.credentials == nil {
		s.credentials = persistent.Sorted(immutable.NewSortedMap[Key, Credential](byKey{}))
	}
	s.bytes -= s.bytesOf(key)
	s.credentials = s.credentials.Set(key, c)
	s.bytes += s.bytesOf(key)
	return s
}

// Without returns the set without a credential, the same set if it does not have it.
func (s Set) Without(key Key) Set {
	if s.credentials != nil {
		s.bytes -= s.bytesOf(key)
		s.credentials = s.credentials.Delete(key)
	}
	return s
}

// Has reports whether a user has a credential for any mechanism.
func (s Set) Has(user string) bool {
	for _, m := range Mechanisms() {
		if _, has := s.Find(user, m); has {
			return true
		}
	}
	return false
}
