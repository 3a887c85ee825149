package validation

import (
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/protocol/batch"
)

// FastPath is the batch.Inspector that accepts one batch by the IDs in the local catalog.
type FastPath struct {
	catalog    *catalog.Catalog // nil while the registry is off or loading
	key, value idCache
	undecided  bool
}

// cachedIDs is the size of an idCache. A batch seldom has more than one ID for each part.
const cachedIDs = 4

// idCache remembers the accepted IDs of either the keys or the values of a batch.
type idCache struct {
	enabled  bool
	subject  string           // empty if an ID alone cannot decide
	accepted [cachedIDs]int64 // direct-mapped; 0 is an empty entry
	// lastInHeader is the identifier that was last accepted in a record header. It is zero if there is none.
	lastInHeader schema.Identifier
}

// NewFastPath returns the inspector for one batch. registry is nil if the registry is off.
func NewFastPath(registry Registry, rules *Rules) *FastPath {
	return &FastPath{
		catalog: currentOf(registry),
		key:     newIDCache(rules, rules.Key, keyPart), value: newIDCache(rules, rules.Value, valuePart),
	}
}

func newIDCache(rules *Rules, rule kafkaconfig.SchemaRule, part string) idCache {
	cache := idCache{enabled: rule.Level != kafkaconfig.ValidateOff}
	if !needsSchema(rule) && cache.enabled {
		cache.subject = rules.subject(rule.Strategy, part, "")
	}
	return cache
}

// Inspect implements batch.Inspector.
func (f *FastPath) Inspect(key, value []byte, headers batch.EncodedHeaders) {
	if len(headers) > 0 {
		f.inspectWithHeaders(&f.key, key, headers, schema.KeyRecordHeader)
		f.inspectWithHeaders(&f.value, value, headers, schema.ValueRecordHeader)
		return
	}
	if f.key.enabled && key != nil && !f.key.has(key) {
		f.lookUp(&f.key, key)
	}
	if f.value.enabled && value != nil && !f.value.has(value) {
		f.lookUp(&f.value, value)
	}
}

// Omit implements batch.Inspector.
func (f *FastPath) Omit() { f.undecided = true }

func (f *FastPath) inspectWithHeaders(cache *idCache, data []byte, all batch.EncodedHeaders, name string) {
	if !cache.enabled || data == nil || f.undecided {
		return
	}
	header := all.Last(name)
	if header == nil {
		if !cache.has(data) {
			f.lookUp(cache, data)
		}
		return
	}
	frame, err := schema.ParseFrame(header, data)
	if err != nil || f.catalog == nil || cache.subject == "" {
		f.undecided = true
	} else if frame.Identifier != cache.lastInHeader || frame.Identifier == (schema.Identifier{}) {
		cache.lastInHeader = frame.Identifier
		f.undecided = !isRegistered(f.catalog, cache.subject, frame.Identifier)
	}
}

// Accepted reports whether all inspected records are valid. Otherwise a Validator has to decide.
func (f *FastPath) Accepted() bool { return !f.undecided }

func (f *FastPath) lookUp(cache *idCache, data []byte) {
	id, _, ok := schema.SplitHeader(data)
	if !ok || f.undecided || f.catalog == nil || cache.subject == "" || !f.catalog.HasID(cache.subject, id) {
		f.undecided = true
		return
	}
	cache.accepted[uint32(id)%cachedIDs] = entryOf(id)
}

func (c *idCache) has(data []byte) bool {
	id, _, ok := schema.SplitHeader(data)
	return ok && c.accepted[uint32(id)%cachedIDs] == entryOf(id)
}

// entryOf returns the cache entry of an ID, which is never 0.
func entryOf(id schema.ID) int64 { return int64(uint32(id)) + 1 }
