package acl

import (
	"sync"
	"sync/atomic"
)

const (
	// maxCacheBytes bounds a cache, which is emptied when it is full. That is room for about 100,000 queries.
	maxCacheBytes = 32 << 20
	// entryBytes and principalBytes estimate the memory of an entry and of a principal beside their texts.
	entryBytes, principalBytes = 256, 24
)

// cache remembers the results of one Set. It needs no invalidation, because a changed Set has another cache.
type cache struct {
	matches  sync.Map // From query to match.
	subjects sync.Map // From a Question without an operation to *subject.
	bytes    atomic.Int64
}

// query is a question about a resource, or about some resource of its type.
type query struct {
	Question
	on   Resource
	some bool
}

func (s Set) cachedMatch(q query) (m match) {
	if s.count == 0 && len(s.Tenants()) == 0 {
		return match{}
	}
	if known, found := s.cache.matches.Load(q); found {
		return known.(match)
	}
	who := s.cachedSubject(q.Question)
	if q.some {
		m = s.matchSome(who, q.Operation, q.on.Type)
	} else {
		m = s.matchResource(who, q.Operation, q.on)
	}
	m = s.matchTenant(m, who, q)
	s.cache.reserve(len(q.Principal) + len(q.Host) + len(q.on.Name))
	s.cache.matches.Store(q, m)
	return m
}

func (s Set) cachedSubject(q Question) *subject {
	if s.cache == nil {
		return s.newSubject(q)
	}
	q.Operation = 0
	if known, found := s.cache.subjects.Load(q); found {
		return known.(*subject)
	}
	who := s.newSubject(q)
	size := len(q.Host) + len(who.denyKey) + len(q.Groups.joined())
	for _, principal := range who.principals {
		size += principalBytes + len(principal)
	}
	s.cache.reserve(size)
	s.cache.subjects.Store(q, who)
	return who
}

// reserve makes room for an entry with texts of so many bytes.
func (c *cache) reserve(texts int) {
	if size := int64(entryBytes + texts); c.bytes.Add(size) > maxCacheBytes {
		c.bytes.Store(size)
		c.matches.Clear()
		c.subjects.Clear()
	}
}
